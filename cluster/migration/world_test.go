package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// world runs real Services against models of the metadata log, of this cluster's data and of the origin. The Services run in a synctest
// bubble. Each call that one makes to a model waits there until the simulator delivers it, so the simulator decides their order, their
// delays and their losses. Only its events touch the models.
type world struct {
	*testing.T
	sim   *simulator.World
	seed  uint64
	began time.Time // in the bubble
	// logged says that SIMULATOR_LOG is set, which prints each call.
	logged bool
	tasks  sync.WaitGroup

	mu      sync.Mutex // guards waiting
	waiting []*call

	// log is the newest metadata, and committed is told of each change before that.
	log       atomic.Pointer[metadata.State]
	committed func(was, next *metadata.Migration)
	hosts     []*host
	byID      sync.Map // the same hosts, for any goroutine
	// loss is the share of calls that fail, and lag the longest that a host's metadata are behind.
	loss float64
	lag  time.Duration
	// punctual says that no call is slow by chance.
	punctual bool

	here, there *store
	// tallies and truncations are what the origin tells of itself.
	tallies     origin.Counts
	truncations map[schema.UUID]int64
	// unsupported describes the objects of the origin's schema that Helenus does not support.
	unsupported []string
	// answering is called when the origin has run a read, before the reader gets the answer.
	answering func(*life, *request.Read)
	// dialTime is how long a connection to the origin takes.
	dialTime time.Duration
}

// tick is the step of the simulator's clock.
const tick = 5 * time.Millisecond

// host is a node of this cluster, through all its restarts.
type host struct {
	self *ring.Node
	disk vfs.FS
	// life is nil while the host is down.
	life     atomic.Pointer[life]
	metadata atomic.Pointer[seenState]
	// skew is by how much its clock is ahead.
	skew atomic.Int64
	// cut[link] says that its calls over that link fail.
	cut [2]bool
}

type seenState struct {
	state *metadata.State
	newer chan struct{}
}

// The links of a host.
const (
	toPeers = iota
	toOrigin
)

// life is one run of a host's process. It implements node, port and clock.
type life struct {
	node // nil: a step of the simulation never changes the schema
	*host
	w       *world
	ctx     context.Context //nolint:containedctx // it is the life
	end     context.CancelFunc
	service *Service
}

// call is a request that waits for the simulator.
type call struct {
	from  *life
	link  int
	label string
	run   func() error
	done  chan error
}

var errLost = errors.New("no answer")

// do lets an event of the simulator run f. After errLost, f may have run, or may run within a second.
func (l *life) do(ctx context.Context, link int, label string, f func() error) error {
	if err := cmp.Or(l.ctx.Err(), ctx.Err()); err != nil {
		return err
	}
	c := &call{l, link, fmt.Sprint(l.self.ID[0], label), f, make(chan error, 1)}
	l.w.mu.Lock()
	l.w.waiting = append(l.w.waiting, c)
	l.w.mu.Unlock()
	select {
	case err := <-c.done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-l.ctx.Done():
		return l.ctx.Err()
	}
}

// delay is mostly short.
func (w *world) delay() time.Duration {
	if w.punctual {
		return 0
	}
	if w.sim.Rand().IntN(50) == 0 {
		return w.upTo(200 * time.Millisecond)
	}
	return w.upTo(tick)
}

func (w *world) upTo(d time.Duration) time.Duration {
	return time.Duration(w.sim.Rand().Int64N(int64(d) + 1))
}

func (w *world) schedule(c *call) {
	answer := func(after time.Duration, err error) {
		w.sim.After(after, func() {
			if w.logged {
				w.sim.Note("%s: %v", c.label, err)
			}
			c.done <- err
			synctest.Wait()
		})
	}
	if random := w.sim.Rand(); c.from.cut[c.link] || random.Float64() < w.loss {
		if !c.from.cut[c.link] && random.IntN(2) == 0 {
			w.sim.After(w.upTo(900*time.Millisecond), func() { _ = c.run() }) // nobody waits for it
		}
		answer(w.upTo(time.Second), errLost)
		return
	}
	w.sim.After(w.delay(), func() { answer(w.delay(), c.run()) })
}

// runUntil advances the simulator's clock and the bubble's together, and reports whether done has come true within limit.
func (w *world) runUntil(limit time.Duration, done func() bool) bool {
	for range limit / tick {
		time.Sleep(tick)
		synctest.Wait()
		w.mu.Lock()
		calls := w.waiting
		w.waiting = nil
		w.mu.Unlock()
		slices.SortStableFunc(calls, func(a, b *call) int { return cmp.Compare(a.label, b.label) })
		for _, c := range calls {
			w.schedule(c)
		}
		if w.sim.Run(tick); done() || w.Failed() {
			return true
		}
	}
	return false
}

// now returns the true time, which is that of the origin's clock.
func (w *world) now() time.Time { return simulator.Start.Add(time.Since(w.began)) }

func (w *world) record() *metadata.Migration { return &w.log.Load().Migration }

// commit changes the metadata. Each host learns of that in its own time.
func (w *world) commit(edit func(*metadata.State)) {
	was := w.log.Load()
	next := *was
	next.Epoch++
	edit(&next)
	w.committed(&was.Migration, &next.Migration)
	w.log.Store(&next)
	for _, h := range w.hosts {
		lag := w.delay()
		if w.sim.Rand().IntN(4) == 0 {
			lag = w.upTo(w.lag)
		}
		w.sim.After(lag, func() { h.learn(&next) })
	}
}

func (h *host) learn(s *metadata.State) {
	if was := h.metadata.Load(); !h.cut[toPeers] && h.life.Load() != nil && s.Epoch > was.state.Epoch {
		h.metadata.Store(&seenState{s, make(chan struct{})})
		close(was.newer)
		synctest.Wait()
	}
}

// addHost makes a host that is down, and not in the ring.
func (w *world) addHost() *host {
	id := byte(len(w.hosts) + 1)
	h := &host{disk: vfs.NewMem(), self: &ring.Node{
		ID: schema.UUID{id}, Internode: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, id}), 7000), DC: "dc",
		Tokens: []token.Token{token.Murmur3{}.Random(w.sim.Rand()), token.Murmur3{}.Random(w.sim.Rand())},
	}}
	if err := h.disk.MkdirAll("data"); err != nil {
		w.Fatal(err)
	}
	w.hosts = append(w.hosts, h)
	w.byID.Store(h.self.ID, h)
	return h
}

func (w *world) hostOf(n *ring.Node) *host {
	h, _ := w.byID.Load(n.ID)
	return h.(*host)
}

// start begins a life of a host, with the metadata that it had.
func (w *world) start(h *host) *life {
	l := &life{host: h, w: w}
	l.ctx, l.end = context.WithCancel(context.Background())
	s := &Service{o: Options{MaxOpenBytes: 1 << 20, Log: slog.New(slog.DiscardHandler)}, node: l, port: l, clock: l, logins: logins{fs: h.disk, dir: "data"}}
	s.telling = make(chan struct{}, 1)
	if w.seed%5 == 0 {
		s.o.MaxOpenBytes = 14 * sizeOf(string(make([]byte, 24))) // for fewer keys than the clients write
	}
	s.random = func() uint64 {
		return rand.NewPCG(w.seed<<8+uint64(h.self.ID[0]), uint64(time.Since(w.began))).Uint64()
	}
	s.process = s.random() | 1
	s.dial = func([]string, operations.OriginLogin) (source, error) {
		err := cmp.Or(backoff.Sleep(l.ctx, w.dialTime), l.do(l.ctx, toOrigin, "dial", func() error { return nil }))
		return &session{l: l, sent: origin.Sent{Writes: map[string]int64{}}}, err
	}
	if h.metadata.CompareAndSwap(nil, &seenState{w.log.Load(), make(chan struct{})}) && h.self.ID[0] <= 3 {
		s.logins.offered.Store(&savedLogin{ID: w.record().Login})
	}
	l.service = s
	h.life.Store(l)
	w.sim.After(w.upTo(w.lag), func() { h.learn(w.log.Load()) })
	w.tasks.Go(func() { s.Run(l.ctx) })
	return l
}

func (h *host) crash() {
	if l := h.life.Swap(nil); l != nil {
		l.end()
	}
}

// Wall implements clock.
func (l *life) Wall() time.Time { return l.w.now().Add(time.Duration(l.skew.Load())) }

func (l *life) Timestamp() int64                        { return l.Wall().UnixMicro() }
func (l *life) Schema() *schema.Snapshot                { return l.w.log.Load().Schema }
func (l *life) Partitioner() token.Partitioner          { return token.Murmur3{} }
func (l *life) Timeouts() cql.Timeouts                  { return cql.Timeouts{}.WithDefaults() }
func (l *life) LatestExpiry() int64                     { return row.LastExpiry }
func (l *life) PendingHints() []operations.PendingHints { return nil }
func (l *life) Self() *ring.Node                        { return l.self }
func (l *life) CheckBatchLog(time.Duration) error       { return nil }
func (l *life) Leaves() bool                            { return false }

func (l *life) Bar(context.Context, []string, time.Duration) error { return nil }

func (l *life) State() (*metadata.State, <-chan struct{}) {
	s := l.metadata.Load()
	return s.state, s.newer
}

// fetch is do for a function with a result.
func fetch[T any](ctx context.Context, l *life, link int, label string, f func() T) (T, error) {
	results := make(chan T, 1)
	if err := l.do(ctx, link, label, func() error { results <- f(); return nil }); err != nil {
		return *new(T), err
	}
	return <-results, nil
}

func labelOf(verb string, rd *request.Read) string {
	return fmt.Sprintf(" %s %s %x %x", verb, rd.Table.Name, rd.Keys, rd.Range.End.Token.Prefix)
}

func (l *life) Read(ctx context.Context, rd *request.Read, _ cql.Consistency) (row.Iterator, error) {
	return fetch(ctx, l, toPeers, labelOf("read", rd), func() row.Iterator { return l.w.here.live(rd) })
}

func (l *life) Stored(ctx context.Context, rd *request.Read) (row.Source, error) {
	return fetch(ctx, l, toPeers, labelOf("stored", rd), func() row.Source { return l.w.here.stored(rd) })
}

// write runs a change of this cluster's table. A truncation first waits for the writes that are under way, so none of them outlasts it.
func (l *life) write(ctx context.Context, label string, t *schema.Table, f func()) error {
	emptied := l.w.here.emptied(t).Load()
	return l.do(ctx, toPeers, label, func() error {
		if l.w.here.emptied(t).Load() == emptied {
			f()
		}
		return nil
	})
}

func (l *life) Write(ctx context.Context, ms []request.Mutation, _ cql.WriteType, _ cql.Consistency) error {
	return l.write(ctx, fmt.Sprintf(" mend %s %x", ms[0].Table.Name, ms[0].Key), ms[0].Table, func() {
		for i := range ms {
			var r row.Row
			if err := ms[i].EachRow(&r, func([]byte) { l.w.here.merge(ms[i].Table, ms[i].Key, &r) }); err != nil {
				l.w.Error(err)
			}
		}
	})
}

func (l *life) Empty(t *schema.Table) error {
	return l.do(l.ctx, toPeers, " empty", func() error {
		if !slices.Contains(l.w.record().Emptying, t.ID) {
			return errChanged
		}
		l.w.here.truncate(t)
		return nil
	})
}

func (l *life) Propose(ctx context.Context, next metadata.Migration) (bool, error) {
	ok, err := fetch(ctx, l, toPeers, fmt.Sprint(" propose ", next.Version, next.Phase, next.Pass, next.Held), func() bool {
		ok := next.Version == l.w.record().Version+1
		if ok {
			l.w.commit(func(s *metadata.State) { s.Migration = next })
		}
		return ok
	})
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	return ok, l.service.await(ctx, func(s *metadata.State) bool { return s.Migration.Version >= next.Version })
}

func (l *life) Call(to *ring.Node, body []byte, timeout time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(l.ctx, timeout)
	defer cancel()
	mine, _ := l.State()
	label := fmt.Sprintf(" call %d %s", to.ID[0], body)
	peer, err := fetch(ctx, l, toPeers, label, func() *life {
		if h := l.w.hostOf(to); !h.cut[toPeers] {
			return h.life.Load()
		}
		return nil
	})
	if peer == nil {
		return nil, cmp.Or(err, errLost)
	}
	defer context.AfterFunc(peer.ctx, cancel)()
	if err := peer.service.await(ctx, func(s *metadata.State) bool { return s.Epoch >= mine.Epoch }); err != nil {
		return nil, err
	}
	answer, err := peer.service.serve(ctx, body)
	return answer, cmp.Or(err, peer.do(ctx, toPeers, " answer"+label, func() error { return nil }))
}

// session is a life's connection to the model of the origin. It implements source.
type session struct {
	source // nil: no roles are copied
	l      *life
	mu     sync.Mutex // guards sent
	sent   origin.Sent
}

func (s *session) Close()            {}
func (s *session) ExactExpiry() bool { return true }

func (s *session) UnstampedColumns(context.Context, *schema.Table) (map[schema.ColumnID]bool, error) {
	return nil, nil
}

func (s *session) LeaveWitness(context.Context, string) error { return nil }

func (s *session) Unwritten(context.Context, schema.UUID) (map[string]bool, error) { return nil, nil }

func (s *session) Nodes() []*ring.Node {
	return []*ring.Node{{ID: schema.UUID{99}, DC: "dc", Tokens: []token.Token{token.FromInt64(0)}}}
}

func (s *session) WholeSchema(context.Context, []string) (*schema.Snapshot, []string, error) {
	return s.l.Schema(), s.l.w.unsupported, nil
}

// Clients lists none: the model's other client stays only for a moment.
func (s *session) Clients(context.Context) ([]origin.Client, error) { return nil, nil }

func (s *session) Clocks(ctx context.Context) (earliest, latest time.Time, err error) {
	at, err := fetch(ctx, s.l, toOrigin, " clocks", s.l.w.now)
	return at, at.Add(time.Millisecond), err
}

func (s *session) Truncations(ctx context.Context) (map[schema.UUID]int64, error) {
	return fetch(ctx, s.l, toOrigin, " truncations", func() map[schema.UUID]int64 { return maps.Clone(s.l.w.truncations) })
}

func (s *session) Counts(ctx context.Context) (origin.Counts, error) {
	return fetch(ctx, s.l, toOrigin, " counts", func() origin.Counts {
		c := s.l.w.tallies
		c.Writes, c.Truncated = maps.Clone(c.Writes), maps.Clone(s.l.w.truncations)
		return c
	})
}

func (s *session) Sent() (out origin.Sent) {
	s.tally(func() { out, out.Writes = s.sent, maps.Clone(s.sent.Writes) })
	return out
}

func (s *session) tally(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *session) Read(ctx context.Context, rd *request.Read, _ cql.Consistency) (row.Iterator, error) {
	defer s.l.w.answering(s.l, rd)
	return fetch(ctx, s.l, toOrigin, labelOf("select", rd), func() row.Iterator { return s.l.w.there.byCQL(rd) })
}

func (s *session) Scan(ctx context.Context, rd *request.Read, cl cql.Consistency, _ func(int, time.Duration)) (row.Iterator, error) {
	return s.Read(ctx, rd, cl)
}

func (s *session) Write(ctx context.Context, m *exec.Mirrored) error {
	if len(m.Statements) == 0 {
		return nil
	}
	w, first := s.l.w, m.Statements[0]
	s.tally(func() { s.sent.Begun++ })
	err := s.l.do(ctx, toOrigin, fmt.Sprintf(" write %s %x %d", first.Table.Name, first.Key, first.Timestamp), func() error {
		w.tallies.Writes[nameOf(first.Table)]++
		for i := range m.Statements {
			w.there.apply(&m.Statements[i], w.now().UnixMicro())
		}
		return nil
	})
	s.tally(func() {
		if s.sent.Ended++; err == nil {
			s.sent.Writes[nameOf(first.Table)]++
		}
	})
	return err
}

func (s *session) Decide(ctx context.Context, m *exec.Mirrored) ([]string, [][][]byte, error) {
	x := m.Statements[0]
	s.tally(func() { s.sent.Rounds++ })
	applied, err := fetch(ctx, s.l, toOrigin, fmt.Sprintf(" decide %x", x.Key), func() bool {
		s.l.w.tallies.Paxos++
		return s.l.w.there.decide(&x, s.l.w.now().UnixMicro())
	})
	return nil, [][][]byte{{types.AppendBool(nil, applied)}}, err
}
