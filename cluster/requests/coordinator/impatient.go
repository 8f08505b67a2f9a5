package coordinator

import (
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
)

// DeliveryTime returns how long replicas get for a write whose client waits for the given time. A timeout that the client has chosen does
// not shorten it, because each write to a distant replica would then become a hint.
func (c *Coordinator) DeliveryTime(wait time.Duration) time.Duration {
	if c.timeouts == &c.configured {
		return wait
	}
	return max(wait, c.configured.Load().Write)
}

// limitWait answers the client after the given time, if the replicas get longer than that. The write goes on.
func (w *writing) limitWait(wait time.Duration, replicas []*ring.Node) {
	if w.c.DeliveryTime(wait) == wait || !w.awaited() {
		return
	}
	w.c.clock.AfterFunc(wait, func() {
		hinted := false
		for _, n := range replicas {
			if w.acks.Consistency == cql.Any && w.kind != cql.WriteBatch && !w.c.isSelf(n) && w.awaited() {
				hinted = w.c.hints.Keep(n, w.body, w.made) || hinted
			}
		}
		w.mu.Lock()
		done := w.done
		if done == nil || w.acks.Status() != Waiting {
			w.mu.Unlock()
			return
		}
		w.done, w.hinted = nil, w.hinted || hinted
		out := w.outcome(Waiting, nil, nil)
		w.acks.status = Failed // later answers must not change the counts that "done" may read
		w.mu.Unlock()
		w.report(Waiting, out, done)
	})
}
