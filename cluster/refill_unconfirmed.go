package cluster

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/storage/request"
)

// This file handles the writes of which no coordinator has said whether the other replicas have them (see missed.Watch).

// lone implements replica.Options.Lone. A node without a folder has no files to lose.
func (mw *missedWrites) lone(coordinator netip.AddrPort, ms []request.Mutation) {
	if mw.opts.Dir != "" {
		mw.watch.Add(coordinator, ms)
	}
}

// uncoordinated must be called before the node applies a restored write or a hint, which no coordinator can confirm. The hint of a write at
// ANY can outlive its coordinator's report.
func (mw *missedWrites) uncoordinated(ms []request.Mutation) {
	if mw.HasPeers() {
		mw.lone(netip.AddrPort{}, ms)
	}
}

// saveUnconfirmed implements missed.WatchOptions.Save.
func (mw *missedWrites) saveUnconfirmed(coordinator netip.AddrPort, spans missed.Spans) error {
	return mw.events.SaveUnconfirmed(coordinator, spans)
}

// askConfirmation implements missed.WatchOptions.Ask.
func (mw *missedWrites) askConfirmation(coordinator netip.AddrPort, round uint64) (c missed.Confirmation, err error) {
	if !coordinator.IsValid() {
		return c, missed.ErrNeverConfirms
	}
	if coordinator == mw.self.Internode {
		return mw.reporter.Confirm(mw.self.ID, round), nil
	}
	body, err := mw.call(coordinator, messaging.Message{Verb: messaging.Confirm, Body: binary.BigEndian.AppendUint64(nil, round), Timeout: time.Second})
	switch {
	case messaging.IsUnserved(err):
		err = missed.ErrNeverConfirms
	case err == nil:
		err = json.Unmarshal(body, &c)
	}
	return c, err
}

// serveConfirm handles messaging.Confirm.
func (mw *missedWrites) serveConfirm(q *messaging.Request, reply func([]byte, error)) {
	if reply != nil && len(q.Body) == 8 {
		reply(json.Marshal(mw.reporter.Confirm(mw.hostAt(q.From), binary.BigEndian.Uint64(q.Body))))
	}
}

// takeOver records which writes of the previous run will never be confirmed. It must be called before the node takes writes.
func (mw *missedWrites) takeOver(upgraded bool) (err error) {
	spans := mw.events.Records().Unconfirmed()
	if upgraded { // an older version has recorded neither lone nor backdated writes
		spans = missed.Spans{{From: math.MinInt64, To: math.MaxInt64}}
	}
	if len(spans) == 0 || !mw.HasPeers() {
		return mw.events.ForgetUnconfirmed()
	}
	// The folder may be an old copy, whose rows later repairs have spread.
	ended := min(mw.clock.Previous().End(), mw.clock.Latest().UnixMicro()) / 1000
	for _, t := range mw.userTables() {
		if err = errors.Join(err, mw.storeAt(ended, missed.Report{Table: t.ID, Spans: spans})); upgraded && t.Options.GCGraceSeconds > 0 {
			err = errors.Join(err, mw.events.Note(tableevents.Untraced, ended, t.ID))
		}
	}
	if err != nil {
		return err
	}
	// The rows may be in SSTables, so their records must outlive the commit log too.
	return errors.Join(mw.events.ForgetUnconfirmed(), mw.engine.FlushEssential(mw.life))
}
