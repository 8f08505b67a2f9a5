package migration

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
)

// gate counts the operations that are under way, such as writes and SERIAL reads. The migration uses it to wait for those operations when
// it pauses clients' writes or truncates a table.
type gate struct {
	mu sync.Mutex // guards the rest
	// This field is the number of operations that have entered the gate and not yet left it.
	flying int
	// This channel is closed to wake the waiters whenever the gate's state changes. It is nil while nobody waits.
	changed chan struct{}
}

// This method runs f under the lock, and then wakes all waiting goroutines.
func (g *gate) change(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f(); g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// This method lets a caller wait for a condition. The callback "ok" tests the condition under the lock. If the condition holds, the result
// is nil. Otherwise the result is a channel that is closed at the gate's next change, and the caller should then check again.
func (g *gate) unless(ok func() bool) <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if ok() {
		return nil
	}
	if g.changed == nil {
		g.changed = make(chan struct{})
	}
	return g.changed
}

func (g *gate) leave() { g.change(func() { g.flying-- }) }

// awaitRequests waits until all operations have left the gate. It returns false if ctx ends first.
func (g *gate) awaitRequests(ctx context.Context) bool {
	for {
		changed := g.unless(func() bool { return g.flying == 0 })
		if changed == nil {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// longestWait limits how long a request waits for the migration. A request waits while clients' writes are paused, and while a node that
// has just started is not ready yet.
const longestWait = 3 * time.Second

// purpose says why a request enters the gate.
type purpose uint8

const (
	// toAnswer is for a request from another node, which goes ahead even while clients' writes are paused.
	toAnswer purpose = iota
	toRead
	toChange
)

// This method reports whether a request must wait because the migration has paused clients' writes. During such a pause, writes and SERIAL
// reads always wait. A plain read waits only after this node has agreed to switch back to the origin. Other nodes may complete that switch
// before this node does, and then acknowledge writes that only the origin has. A read from this cluster would miss those writes.
func (r *run) waits(m *metadata.Migration, why purpose) bool {
	return m.Held && (why == toChange || why == toRead && r.leaving.Load() == m.Version)
}

// This method counts a request as under way. If the migration has paused such requests, it first waits for the pause to end. The caller
// must call s.gate.leave when the request is done. If the migration has ended, the method counts nothing and returns nil.
func (s *Service) enter(ctx context.Context, why purpose) (*passage, error) {
	var late <-chan time.Time
	for {
		var state *metadata.State
		var newer <-chan struct{}
		var r *run
		changed := s.gate.unless(func() bool {
			state, newer = s.port.State()
			m := &state.Migration
			if r = s.current.Load(); r == nil || r.waits(m, why) || m.Phase == metadata.NotMigrating || m.Phase == metadata.Aborting {
				return false
			}
			s.gate.flying++
			return true
		})
		switch phase := state.Migration.Phase; {
		case changed == nil:
			return &passage{r, phase != metadata.Deciding}, nil
		case phase == metadata.NotMigrating:
			return nil, nil
		case phase == metadata.Aborting:
			return nil, cql.Invalidf("The migration of this keyspace is being aborted: use the origin")
		case late == nil:
			late = time.After(longestWait)
		}
		select {
		case <-changed:
		case <-newer:
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-late:
			cause := cmp.Or(s.starting.get(), errors.New("it waits for the other nodes"))
			return nil, &cql.Error{Code: cql.CodeOverloaded, Message: "This node cannot serve a keyspace that is being migrated now: " + cause.Error()}
		}
	}
}
