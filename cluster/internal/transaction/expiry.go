package transaction

import (
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Data that one transaction has found expired must not be alive for a later one, whatever the clocks of their coordinators say. So each
// voter keeps an expiry time for each partition, which never goes back. When a voter promises a ballot, it raises that time to the
// coordinator's time, and reads as of it.
//
// A transaction judges TTLs by the latest time among its votes. But only the earliest time among them is certain to be stored on a
// majority. So if any data that it has read expire between those two times, the transaction takes a new ballot, which stores the latest
// time on a majority.

// readAt returns a copy of a read that judges expiry by another time.
func readAt(rd *request.Read, now int64) *request.Read {
	at := *rd
	at.Now = now
	return &at
}

// advanceTime raises the time by which this request judges TTLs to the node's trusted time, and builds the request's reads for that time.
// If the client has named a time, the request uses exactly that time.
func (x *run) advanceTime() {
	if x.now = max(x.now, x.voter.Now().Unix()); x.request.FixedNow {
		x.now = x.request.Now
	}
	x.reads = lists.Map(x.wanted, func(rd *request.Read) *request.Read { return readAt(unfiltered(rd), x.now) })
}

// timeToAsk returns the time by which the voters are asked to judge TTLs in a read or a prepare. It is 0 if the voters are to keep their
// own times. That is so if the request only recovers another transaction, or if its client has named the time.
func (x *run) timeToAsk() int64 {
	if x.request == nil || x.request.FixedNow {
		return 0
	}
	return x.now
}

// timesOf returns the earliest and the latest of the times by which the voters of one partition have judged TTLs. A voter that runs an
// earlier version reports no time, and has used the time that the coordinator asked for.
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

// hear raises the time by which this request judges TTLs to the latest time that the voters have reported.
func (x *run) hear(p *poll) {
	for i := range p.replicaSets {
		_, latest := p.timesOf(i, x.now)
		x.now = max(x.now, latest)
	}
}

// holdsAt reports whether the rows would be the same if they were read at the given time. That is so if none of their data expire between
// the time of the read and the given time.
func (r *rowsRead) holdsAt(now int64) bool {
	for i, a := range r.answers {
		if since := r.reads[i].Now; since < now && lastExpiryIn(a, now) > since {
			return false
		}
	}
	return true
}

// lastExpiryIn returns the latest time, up to now, at which any data in an answer expire. It returns 0 if none have expired.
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

// lastExpiry returns the latest time, up to now, at which the row marker or a cell of a row expires. It returns 0 if none has expired, or
// if r is nil.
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

// expiryWatch is an iterator that passes rows on unchanged. It records the latest time at which any of their data expired, ignoring expiry
// times after the field now. A single node uses it in place of lastExpiryIn.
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
