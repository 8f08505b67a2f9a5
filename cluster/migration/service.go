// Package migration moves keyspaces into this cluster from a running cluster, called the origin, while clients continue to read and write.
// DESIGN.md explains why no write is lost.
//
// The package reaches its node through the interfaces in sides.go, and the origin through cluster/migration/origin.
package migration

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options hold what a Service needs of its node.
type Options struct {
	Node node
	Port interface {
		port
		Serve(func(ctx context.Context, body []byte) ([]byte, error))
	}
	Clock clock
	// FS and Dir locate the node's folder. Dir is "" for a node that keeps its data only in memory.
	FS  vfs.FS
	Dir string
	// MaxOpenBytes limits the memory for open keys, which name the rows that must be compared again.
	MaxOpenBytes int64
	Log          *slog.Logger
}

// Service is one node's part in migrations. It is safe for concurrent use.
type Service struct {
	o     Options
	node  node
	port  port
	clock clock
	// dial opens a session with the origin, and random returns a random number.
	dial   func(hosts []string, login operations.OriginLogin) (source, error)
	random func() uint64
	dialer origin.Dialer
	logins logins
	// process is a random number other than 0, by which other nodes notice that this node has restarted.
	process uint64
	// The field "sent" counts the requests of this process's closed sessions with an origin. Only takePart uses it.
	sent origin.Sent
	// The field "current" is this node's state in the running migration. It is nil until the node has reached the origin and confirmed
	// that it knows the newest phase. Until then, the field "starting" holds the last error.
	current  atomic.Pointer[run]
	starting trouble
	// The field "gate" counts the running requests of clients. The field "copiers" counts the running reconciliations and copies, which
	// write the origin's rows to this cluster.
	gate, copiers gate
	// The two backlogs belong to the Service, because they must outlast a change of the login.
	windows      backlog[*window]
	pendingFlaws backlog[pendingFlaw]
	// pastWindows holds the windows of all conditional writes through this node. latecomers holds the late writes of which the other nodes
	// have not been told, and the semaphore "telling" is held while they are told.
	pastWindows, latecomers periods
	telling                 chan struct{}
}

// This type is this node's state in one migration. None of that state survives a restart.
type run struct {
	*Service
	origin      source
	originClock originClock
	open        openKeys
	guesses     guesses
	// sentBefore counts the requests of this process's earlier sessions, so that a new login leaves no gap in the count of writes.
	sentBefore origin.Sent
	// The field "leaving" records that this node has agreed to switch back to the origin. The node agrees while clients' writes are
	// paused, and stores here the version of the migration record at that moment.
	leaving atomic.Uint64
	// This channel wakes any work that has stopped on an error which only the operator can remove.
	retry chan struct{}
	// The field "verified" is the number (Migration.Pass) of the latest comparison of all rows in which this node has finished its ranges.
	verified atomic.Uint64
	// The field "doubts" counts the events on this node that make a new comparison of all rows necessary. The field "announced" says how
	// many of those events have already led to a new comparison in the metadata log. While the two numbers differ, the node does not
	// report its ranges as verified.
	doubts, announced atomic.Uint64
	reconciled        atomic.Int64
	progress          progress
	working           trouble
}

// trouble holds the last error of some background work, or nil. It is safe for concurrent use.
type trouble struct{ last atomic.Pointer[error] }

func (t *trouble) set(err error) { t.last.Store(&err) }

func (t *trouble) get() error {
	if p := t.last.Load(); p != nil {
		return *p
	}
	return nil
}

// New returns a Service that already answers other nodes. It does nothing else until Run is called.
func New(o Options) *Service {
	s := &Service{o: o, node: o.Node, port: o.Port, clock: o.Clock, random: rand.Uint64, logins: logins{fs: o.FS, dir: o.Dir}}
	s.process, s.telling = rand.Uint64()|1, make(chan struct{}, 1)
	s.dial = func(hosts []string, login operations.OriginLogin) (source, error) { return s.connect(hosts, login) }
	o.Port.Serve(s.serve)
	return s
}

// This method returns the migration record from this node's copy of the metadata log. The caller must not change the record.
func (s *Service) record() *metadata.Migration {
	state, _ := s.port.State()
	return &state.Migration
}

// await waits until the metadata satisfy a condition. It returns an error if ctx has ended.
func (s *Service) await(ctx context.Context, holds func(*metadata.State) bool) error {
	for state, newer := s.port.State(); !holds(state); state, newer = s.port.State() {
		select {
		case <-newer:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return ctx.Err()
}

// This method runs the tasks for as long as the cluster's metadata satisfy the condition "holds". When the condition becomes false, the
// method cancels the tasks and waits for them to end. It does not return earlier, even if all tasks have finished.
func (s *Service) while(ctx context.Context, holds func(*metadata.State) bool, tasks ...func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, task := range tasks {
		wg.Go(func() { task(ctx) })
	}
	// The error is ignored, because the caller checks ctx itself.
	_ = s.await(ctx, func(s *metadata.State) bool { return !holds(s) })
	cancel()
	wg.Wait()
}

var errChanged = errors.New("the migration has changed meanwhile")

// This method changes the migration record with the callback "edit", commits the new record to the metadata log, and returns that record.
// If another change is committed first, the callback is called again. The callback must replace the record's maps and slices instead of
// modifying them, because they are shared.
func (s *Service) update(ctx context.Context, id schema.UUID, edit func(*metadata.Migration) error) (metadata.Migration, error) {
	for {
		next := *s.record()
		version := next.Version
		if next.ID != id {
			return next, errChanged
		}
		if err := edit(&next); err != nil {
			return next, err
		}
		next.Version = version + 1
		if ok, err := s.port.Propose(ctx, next); ok || err != nil {
			return next, err
		}
	}
}

// persist calls f until it succeeds, and returns false if ctx ends first. While it retries, t holds the last error.
func persist(ctx context.Context, t *trouble, f func() error) bool {
	defer t.set(nil)
	for pause := (backoff.Pause{First: 50 * time.Millisecond, Most: 2 * time.Second}); ctx.Err() == nil; {
		err := f()
		if err == nil {
			return true
		}
		t.set(err)
		// The error is ignored, because the loop checks ctx.
		_ = backoff.Sleep(ctx, pause.Next())
	}
	return false
}

// Run watches the metadata log, and does this node's work in each migration, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	if m := s.record(); m.Version > 0 && !s.Active() {
		// forgetLogin logs its own error.
		_ = s.forgetLogin()
	}
	for s.await(ctx, func(s *metadata.State) bool { return s.Migration.Phase != metadata.NotMigrating }) == nil {
		m := s.record()
		s.while(ctx, func(s *metadata.State) bool {
			return s.Migration.Login == m.Login && s.Migration.Phase != metadata.NotMigrating
		},
			func(ctx context.Context) { s.takePart(ctx, m) }, s.forgetLoginOnLeaving)
		if !s.Active() {
			s.windows.clear()
			s.pendingFlaws.clear()
			s.pastWindows.take()
			s.latecomers.take()
			// forgetLogin logs its own error.
			_ = s.forgetLogin()
		}
	}
}

// takePart does this node's work in a migration.
func (s *Service) takePart(ctx context.Context, m *metadata.Migration) {
	// The node may have lost writes while it was down, and the origin may then have the only copy of those writes. So the operator's
	// permission to overwrite the origin's lists and counters (--keep helenus) is withdrawn.
	if !persist(ctx, &s.starting, func() error { return s.stopOverwriting(ctx) }) {
		return
	}
	r := &run{Service: s, open: openKeys{limit: s.o.MaxOpenBytes, random: s.random, wake: make(chan struct{}, 1)}, retry: make(chan struct{}, 1)}
	if !persist(ctx, &s.starting, func() error {
		login, err := s.login(ctx, m.Login)
		if err != nil {
			return err
		}
		if r.origin, err = s.dial(m.Origin, login); err != nil && len(m.Peers) > 1 {
			r.origin, err = s.dial(m.Peers, login)
		}
		return err
	}) {
		return
	}
	defer r.origin.Close()
	r.sentBefore = s.sent
	defer func() { s.sent = s.sent.Plus(r.origin.Sent()) }()
	// The first conditional write needs the origin's time. After an error, watchClocks tries again.
	brief, cancel := context.WithTimeout(ctx, time.Second)
	_ = r.measureClocks(brief)
	cancel()
	// After a restart the node has forgotten which rows may differ, so it requests a new comparison of all rows in the metadata log. A
	// successful commit also proves that the node knows the newest phase.
	if !persist(ctx, &s.starting, func() error { return r.newPass(ctx, m.ID) }) {
		return
	}
	s.gate.change(func() { s.current.Store(r) })
	s.while(ctx, func(*metadata.State) bool { return true }, r.followPhases, r.closeKeys, r.watch, r.watchClocks, r.watchBacklogs, r.endLongHolds)
	s.gate.change(func() { s.current.Store(nil) })
	s.gate.awaitRequests(context.WithoutCancel(ctx))
}

// newPass makes all nodes compare their ranges again. It also aborts a switch that is under way, and clears the operator's choice of
// --keep.
func (r *run) newPass(ctx context.Context, id schema.UUID) error {
	doubts := r.doubts.Load()
	_, err := r.update(ctx, id, func(m *metadata.Migration) error {
		state, _ := r.port.State()
		if now := ringHash(state); m.Ring != now {
			m.Ring, m.Copied = now, nil
		}
		m.Pass, m.Held, m.Keep = m.Pass+1, false, ""
		return nil
	})
	if err == nil {
		r.announced.Store(doubts)
	}
	return err
}

// This function reports whether the migration is in a phase in which rows are compared and kept equal. In the earlier phases the nodes
// need not track differing rows, because the first comparison of all rows is still to come.
func compares(m *metadata.Migration) bool {
	return m.Phase == metadata.Verifying || m.Phase == metadata.Deciding
}

// followPhases does the work that the migration record asks for: truncating tables, copying rows, or comparing all rows.
func (r *run) followPhases(ctx context.Context) {
	for ctx.Err() == nil {
		state, _ := r.port.State()
		m := &state.Migration
		r.o.Log.Info("Live migration", slog.String("phase", string(m.Phase)), slog.Uint64("pass", m.Pass))
		r.while(ctx, func(s *metadata.State) bool {
			n := &s.Migration
			samePass := n.Pass == m.Pass || !compares(m) && m.Emptying == nil && n.Emptying == nil
			return n.Phase == m.Phase && n.Ring == m.Ring && samePass && (n.Snapshots == nil) == (m.Snapshots == nil) && ringHash(s) == ringHash(state)
		}, func(ctx context.Context) {
			switch {
			case m.Ring != ringHash(state):
				r.doubts.Add(1)
			case !state.AtRest():
			case m.Emptying != nil:
				r.emptyTables(ctx, state)
			case m.Phase == metadata.Copying && m.Snapshots == nil:
				r.copy(ctx, state)
			case compares(m) && r.verified.Load() != m.Pass:
				r.verify(ctx, state)
			}
		})
	}
}

// This method checks once a second whether an event on this node has called for a new comparison of all rows, and starts one if so. On the
// first node of the ring, it also looks for clients that talk to the origin directly.
func (r *run) watch(ctx context.Context) {
	for backoff.Sleep(ctx, time.Second) == nil {
		state, _ := r.port.State()
		m := &state.Migration
		r.announceGuesses(ctx)
		if compares(m) && (r.isFirst(state) || r.doubts.Load() != r.announced.Load()) {
			if others, err := r.otherClients(ctx, m); err == nil && len(others) > 0 {
				// The new comparison must not begin until the clients that talk to the origin directly have disconnected.
				continue
			}
		}
		if r.doubts.Load() != r.announced.Load() {
			// After an error the next iteration tries again. The node does not count as verified meanwhile.
			_ = r.newPass(ctx, m.ID)
		}
	}
}

// isFirst reports whether this node is the first member of the ring. The first member does the work that only one node may do.
func (s *Service) isFirst(state *metadata.State) bool {
	return members(state)[0].ID == s.port.Self().ID
}

// now returns the node's time in Unix seconds.
func (s *Service) now() int64 { return s.clock.Wall().Unix() }
