package transaction

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
)

// tickets is the clock by which requests are older or younger in the voters' turns. By the nodes' own clocks, the requests of a
// slow node would always go first. So this clock jumps ahead to each later ticket that the node sees, and all nodes that compete
// for a partition agree to within the delay of a message. A ticket is never a timestamp, so it may be far from the true time.
type tickets struct {
	clock coordinator.Clock
	// lead is how far the tickets are ahead of clock, in microseconds. It only goes up.
	lead atomic.Int64
}

// now returns the ticket of a request that arrives now.
func (t *tickets) now() int64 { return t.clock.Now().UnixMicro() + t.lead.Load() }

// follow makes later tickets at least as high as one that another node has drawn.
func (t *tickets) follow(ticket int64) {
	lead := ticket - t.clock.Now().UnixMicro()
	for old := t.lead.Load(); lead > old && !t.lead.CompareAndSwap(old, lead); old = t.lead.Load() {
	}
}
