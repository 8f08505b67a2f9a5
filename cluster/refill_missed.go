package cluster

import (
	"encoding/json"
	"errors"
	"log/slog"
	"math"
	"net/netip"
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
	reporter *missed.Reporter
	watch    *missed.Watch
	// reported wakes flushReports. Its capacity is 1.
	reported chan struct{}
}

func newMissedWrites(n *core) *missedWrites {
	mw := &missedWrites{core: n, reported: make(chan struct{}, 1)}
	mw.reporter = missed.NewReporter(missed.Options{
		Table:     func(id schema.UUID) *schema.Table { return n.Schema().ByID.At(id) },
		Placement: n.placementOf, Send: mw.send,
	})
	mw.watch = missed.NewWatch(missed.WatchOptions{
		Save: mw.saveUnconfirmed, Ask: mw.askConfirmation, Store: mw.store, Refusing: func() bool { return n.engine.WritesRefused() != nil },
	})
	return mw
}

// close must be called while the engine still takes writes. It may be called several times.
func (mw *missedWrites) close() {
	mw.watch.Close()
	mw.reporter.Close()
}

func (mw *missedWrites) call(to netip.AddrPort, m messaging.Message) (reply []byte, err error) {
	ended := make(chan struct{})
	mw.net.Call(to, m, func(b []byte, failed error) {
		reply, err = b, failed
		close(ended)
	})
	<-ended
	return reply, err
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
	if _, err := mw.call(n.Internode, messaging.Message{Verb: messaging.Missed, To: to, Body: body, Timeout: time.Second}); !messaging.IsUnserved(err) {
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
	return mw.storeAt(mw.clock.Trusted().UnixMilli(), r)
}

// storeAt records a report about writes that have arrived by a time, in Unix milliseconds.
func (mw *missedWrites) storeAt(millis int64, r missed.Report) error {
	t := mw.Schema().ByID.At(r.Table)
	if t == nil {
		return nil
	}
	p := mw.placementOf(t)
	if p == nil {
		return nil
	}
	for i := range r.Spans {
		r.Spans[i].At = millis
	}
	own := p.Ranges(mw.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, mw.self.ID) })
	err := mw.events.NoteMissed(t.ID, mw.events.RepairedAt(t.ID, own).Add(-autorepair.Slack(t)).UnixMilli(), r.Spans...)
	if mw.events.PurgesByAge(t) && slices.ContainsFunc(r.Spans, func(s missed.Span) bool { return s.Copies == 1 }) {
		wake.Up(mw.reported)
	}
	return err
}

// reportPause is the least time between two flushes that reports cause.
const reportPause = 5 * time.Second

// flushReports returns when the node stops. A report can come after the flush of its rows. If a loss of the commit log took the report,
// those rows would count as unconfirmed again, and the node would have to ask the operator about them.
func (mw *missedWrites) flushReports() {
	for ; ; _ = backoff.Sleep(mw.life, reportPause) {
		select {
		case <-mw.life.Done():
			return
		case <-mw.reported:
		}
		if err := mw.engine.FlushEssential(mw.life); err != nil && mw.life.Err() == nil {
			mw.opts.Log.Warn("The record of writes that other replicas may lack was not flushed", slog.Any("reason", err))
		}
	}
}

// restored records that a restore of the commit log has applied writes up to a timestamp on this node alone.
func (mw *missedWrites) restored(until int64) (err error) {
	if !mw.HasPeers() {
		return nil
	}
	for _, t := range mw.userTables() {
		err = errors.Join(err, mw.store(missed.Report{Table: t.ID, Spans: missed.Spans{{From: math.MinInt64, To: until, Copies: 1}}}))
	}
	return errors.Join(err, mw.engine.FlushEssential(mw.life))
}

func (mw *missedWrites) userTables() []*schema.Table {
	return sliceutil.Filter(mw.engine.Tables(), func(t *schema.Table) bool { return !schema.IsSystem(t.Keyspace) })
}
