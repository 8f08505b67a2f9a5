package transaction

import (
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// What one transaction has found expired, no later one may find alive, whatever their coordinators' clocks say. So each voter
// keeps an expiry time for each partition. A promise raises it to the coordinator's time, and the voter reads as of it. A
// transaction judges by the latest time that it hears of. That counts only if the result is the same as of the earliest time of
// its votes, because no more than that is stored on a majority. Otherwise it takes a ballot with the latest time.

// readAt returns a copy of a read that judges expiry by another time.
func readAt(rd *request.Read, now int64) *request.Read {
	at := *rd
	at.Now = now
	return &at
}

// advanceTime brings the run's time and reads up to the node's trusted time. A client that has named the time gets that one.
func (x *run) advanceTime() {
	if x.now = max(x.now, x.voter.Now().Unix()); x.request.FixedNow {
		x.now = x.request.Now
	}
	x.reads = lists.Map(x.wanted, func(rd *request.Read) *request.Read { return readAt(unfiltered(rd), x.now) })
}

// timeToAsk returns step.now for the run's own looks and prepares.
func (x *run) timeToAsk() int64 {
	if x.request == nil || x.request.FixedNow {
		return 0
	}
	return x.now
}

// timesOf returns the earliest and the latest expiry time of the votes for a site. A voter that tells none has read as of asked.
func (p *poll) timesOf(replicaSet int, asked int64) (earliest, latest int64) {
	earliest, latest = math.MaxInt64, math.MinInt64
	for _, c := range p.calls {
		if j := slices.Index(c.replicaSets, replicaSet); j >= 0 && c.agreed() {
			told := asked
			if j < len(c.reply.times) {
				told = c.reply.times[j]
			}
			earliest, latest = min(earliest, told), max(latest, told)
		}
	}
	return earliest, latest
}

// hear raises the run's time to the latest one of a poll's votes.
func (x *run) hear(p *poll) {
	for i := range p.replicaSets {
		_, latest := p.timesOf(i, x.now)
		x.now = max(x.now, latest)
	}
}

// holdsAt reports whether no data of the rows expire after the time as of which they were read, and up to now.
func (r *rowsRead) holdsAt(now int64) bool {
	for i, a := range r.answers {
		if since := r.reads[i].Now; since < now && lastExpiryIn(a, now) > since {
			return false
		}
	}
	return true
}

// lastExpiryIn returns the last second up to now at which a part of an answer expires, or 0.
func lastExpiryIn(a *answer.Answer, now int64) (last int64) {
	for i := range a.Partitions {
		p := &a.Partitions[i]
		last = max(last, lastExpiry(p.Static, now))
		for _, u := range p.Items {
			last = max(last, lastExpiry(u.Row, now))
		}
	}
	return last
}

// lastExpiry returns the last second up to now at which the marker or a cell of a row expires, or 0. r may be nil.
func lastExpiry(r *row.Row, now int64) (last int64) {
	if r == nil {
		return 0
	}
	if l := r.Liveness; l.TTL > 0 && l.Expiry <= now {
		last = l.Expiry
	}
	for i := range r.Cells {
		if c := &r.Cells[i]; c.TTL > 0 && c.Local <= now {
			last = max(last, c.Local)
		}
	}
	return last
}

// expiryWatch passes on the rows of a single node, and notes the last expiry up to now among them.
type expiryWatch struct {
	row.Iterator
	now, last int64
}

// Static implements row.Iterator.
func (w *expiryWatch) Static() *row.Row { return w.see(w.Iterator.Static()) }

// NextRow implements row.Iterator.
func (w *expiryWatch) NextRow() *row.Row { return w.see(w.Iterator.NextRow()) }

func (w *expiryWatch) see(r *row.Row) *row.Row {
	w.last = max(w.last, lastExpiry(r, w.now))
	return r
}
