package cluster

import (
	"encoding/json"
	"log/slog"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
)

// missedWrites sends and stores the reports about writes that some replicas have missed (see package missed).
type missedWrites struct {
	*core
	reporter  *missed.Reporter
	unflushed chan struct{} // capacity 1
}

func newMissedWrites(n *core) *missedWrites {
	mw := &missedWrites{core: n, unflushed: make(chan struct{}, 1)}
	mw.reporter = missed.NewReporter(missed.Options{
		Table:     func(id schema.UUID) *schema.Table { return n.Schema().ByID.At(id) },
		Placement: n.placementOf, Now: func() time.Time { return n.clock.Trusted() }, Send: mw.send,
	})
	return mw
}

// send implements missed.Options.Send.
func (mw *missedWrites) send(to schema.UUID, r missed.Report) error {
	n := sliceutil.Find(mw.nodes(), func(n *ring.Node) bool { return n.ID == to })
	switch {
	case to == mw.self.ID:
		return mw.store(r)
	case n == nil:
		return nil
	case !mw.alive(n):
		return messaging.ErrUnreachable
	}
	body, _ := json.Marshal(r) // JSON can encode every field, so this cannot fail
	ended := make(chan error, 1)
	mw.net.Call(n.Internode, messaging.Message{Verb: messaging.Missed, To: to, Body: body, Timeout: time.Second}, func(_ []byte, err error) { ended <- err })
	if err := <-ended; !messaging.IsUnserved(err) {
		return err
	}
	return nil
}

// serve handles messaging.Missed.
func (mw *missedWrites) serve(q *messaging.Request, reply func([]byte, error)) {
	var r missed.Report
	if reply != nil && json.Unmarshal(q.Body, &r) == nil {
		mw.workers.Go(func() { reply(nil, mw.store(r)) })
	}
}

// store records a report. It does so for every table, because an operator may later shorten the table's grace.
func (mw *missedWrites) store(r missed.Report) error {
	t := mw.Schema().ByID.At(r.Table)
	if t == nil {
		return nil
	}
	p := mw.placementOf(t)
	if p == nil {
		return nil
	}
	for i := range r.Spans {
		r.Spans[i].At = mw.clock.Trusted().UnixMilli()
	}
	own := p.Ranges(mw.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, mw.self.ID) })
	err := mw.events.NoteMissed(t.ID, mw.events.RepairedAt(t.ID, own).Add(-autorepair.Slack(t)).UnixMilli(), r.Spans...)
	if (mw.opts.PurgeByTime || t.Options.GCGraceSeconds == 0) && slices.ContainsFunc(r.Spans, func(s missed.Span) bool { return s.Copies == 1 }) {
		wake.Up(mw.unflushed)
	}
	return err
}

// restored records that a restore of the commit log has applied writes up to a timestamp on this node alone.
func (mw *missedWrites) restored(until int64) error {
	for _, t := range mw.engine.Tables() {
		if mw.HasPeers() && !schema.IsSystem(t.Keyspace) {
			if err := mw.store(missed.Report{Table: t.ID, Spans: missed.Spans{{From: math.MinInt64, To: until, Copies: 1}}}); err != nil {
				return err
			}
		}
	}
	return nil
}

// keepFlushed flushes the reports on which the only copy of a row depends. Otherwise the loss of the commit log could take the report
// and leave the row.
func (mw *missedWrites) keepFlushed() {
	for {
		select {
		case <-mw.unflushed:
		case <-mw.life.Done():
			return
		}
		if err := mw.engine.Flush(mw.life, eventsID); err != nil && mw.life.Err() == nil {
			mw.opts.Log.Warn("The record of writes that other replicas have missed was not flushed", slog.Any("reason", err))
		}
		_ = backoff.Sleep(mw.life, missed.Ahead)
	}
}
