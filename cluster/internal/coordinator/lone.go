package coordinator

import (
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/storage/request"
)

// A write is lone if it has several replicas, but the answer of one is enough for the client. That replica may then have the only copy
// (see package missed).

// classify decides whether a write is lone, and says so in its message. Call it before any replica is asked.
func (w *writing) classify(m *messaging.Message, replicas int) {
	if m.NotLone = !isLone(w.acks.Need, replicas); !m.NotLone {
		w.round = w.c.misses.BeginLone()
	}
}

func isLone(need, replicas int) bool { return need <= 1 && replicas > 1 }

// watchHere must be called before the local replica applies the write.
func (w *writing) watchHere(ms []request.Mutation) {
	if w.round != 0 {
		w.c.lone(w.c.self.Internode, ms)
	}
}

// report is called once the write has ended on all replicas.
func (w *writing) report() {
	if len(w.absent) > 0 {
		w.c.misses.Write(w.body, w.absent)
	}
	if w.round != 0 {
		w.c.misses.EndLone(w.round)
	}
}
