package fair

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
)

// ErrCancelled ends a statement that an operator has cancelled. Drivers do not retry a request that fails with this code.
var ErrCancelled = cql.Invalidf("The statement was cancelled by an operator")

// dropped remembers the latest cancellations, because a request may reach a replica after its cancellation. A forgotten request merely runs
// until its timeout.
type dropped struct {
	count atomic.Uint32
	ids   [256]atomic.Uint64
}

func (d *dropped) has(t Tag) bool {
	for i := range min(d.count.Load(), uint32(len(d.ids))) {
		if id := ID(d.ids[i].Load()); id != 0 && (id == t.ID() || id == t.All()) {
			return true
		}
	}
	return false
}

// Drop ends the tasks with the given ID on this node, at their next turn.
func (s *Scheduler) Drop(id ID) {
	d := &s.dropped
	d.ids[(d.count.Add(1)-1)%uint32(len(d.ids))].Store(uint64(id))
}

// Cancel ends the tasks with the given ID on all nodes.
func (s *Scheduler) Cancel(id ID) {
	if s.Drop(id); s.o.TellReplicas != nil {
		s.o.TellReplicas(id)
	}
}
