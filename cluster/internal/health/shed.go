package health

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
)

const (
	// stuckBytes limits the memory of the requests of one verb that wait for a hung disk.
	stuckBytes = 4 << 20
	// goroutineBytes estimates the stack of a request that waits.
	goroutineBytes = 16 << 10
)

var errHung = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the node's disk hangs"}

// Shed limits the requests that a handler may hold while the disk hangs. Each such request keeps a goroutine, which no timeout can end, so a
// busy node would soon run out of memory. Requests that do not need the disk end at once, and stay below the limit.
func Shed(hung func() bool, handle messaging.Handler) messaging.Handler {
	// Each hang gets a new counter, because a handler need not answer a request that has expired.
	var stuck atomic.Pointer[atomic.Int64]
	return func(q *messaging.Request, reply func([]byte, error)) {
		held := stuck.Load()
		if !hung() {
			if held != nil {
				stuck.Store(nil)
			}
			handle(q, reply)
			return
		}
		if held == nil {
			held = new(atomic.Int64)
			stuck.Store(held)
		}
		answer := func(body []byte, err error) {
			if reply != nil {
				reply(body, err)
			}
		}
		if held.Load() >= stuckBytes {
			answer(nil, errHung)
			return
		}
		cost := int64(len(q.Body) + goroutineBytes)
		held.Add(cost)
		handle(q, func(body []byte, err error) {
			held.Add(-cost)
			answer(body, err)
		})
	}
}
