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

// gate counts work that is under way, such as writes and SERIAL reads, so that a hold or a truncation can wait for its end.
type gate struct {
	mu      sync.Mutex // guards the rest
	flying  int
	changed chan struct{} // nil while nobody waits
}

// change runs f under the lock, and wakes all that wait.
func (g *gate) change(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f(); g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// unless runs ok under the lock. If that fails, it returns a channel that is closed at the next change.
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

// awaitRequests reports whether all requests have ended before ctx has.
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

// longestWait is how long a request waits for the end of a hold, or for the node's start.
const longestWait = 3 * time.Second

// purpose says why a request enters the gate.
type purpose uint8

const (
	toAnswer purpose = iota // another node's question, which passes a hold
	toRead
	toChange
)

// waits reports whether a request must wait for the end of a hold. A read need not, until this node has agreed to go back. Other nodes may
// learn of that step earlier, and then acknowledge writes that only the origin has.
func (r *run) waits(m *metadata.Migration, why purpose) bool {
	return m.Held && (why == toChange || why == toRead && r.leaving.Load() == m.Version)
}

// enter admits a request, which must then leave the gate. It returns nil if the migration has ended.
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
