package transaction

import (
	"cmp"
	"context"
	"math"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A write takes effect only if its timestamp is above the timestamps of the partition's rows. No transaction has a timestamp above its
// ballot, and each ballot is above the earlier ones. So the time of the ballot is normally a good timestamp. There are two exceptions.
//
// First, rows from before the table became transactional, or from a restore, may have any timestamp. So a voter demands a ballot above the
// timestamps of such rows.
//
// Second, a ballot's time may lie in the future. Such a time spreads to other partitions, because a transaction's ballot must exceed the
// ballots of all its partitions. A write with that time as its timestamp would hide plain writes until the time is reached. So a
// coordinator with such a ballot asks the voters for the highest timestamp in the partitions. The timestamp of its writes only has to
// exceed that one.

// Two clocks count as equal if they differ by at most clockSlack. A time counts as being in the future if its lead exceeds farAhead. Both
// constants are in microseconds.
const (
	clockSlack = 1e6
	farAhead   = 2 * clockSlack
)

// This method returns the present time in microseconds. Unlike Options.Micros, it does not follow a wall clock that has jumped ahead.
func (v *Voter) timestamp() int64 {
	micros, now := v.Micros(), v.Now().UnixMicro()
	if micros > now+clockSlack {
		return now
	}
	return micros
}

// chooseTimestamp finds the timestamp for the writes of a ballot that majorities have promised, and passes the timestamp to the callback
// "then". If too few voters answer, the method frees the rows that were read and pauses the request.
func (x *run) chooseTimestamp(replicaSets []replicaSet, r *rowsRead, then func(int64)) {
	now := x.voter.timestamp()
	if x.ballot.Time <= now+farAhead || len(x.request.Writes) == 0 {
		then(x.ballot.Time)
		return
	}
	// Ask for the partitions' highest timestamps in a separate round trip. Timestamps that came with the promises could be outdated.
	// Suppose that one voter promises before it applies a commit, while another voter already reports that commit as finished. The promise
	// of the former would lack that commit's timestamp.
	written := sliceutil.Filter(replicaSets, func(s replicaSet) bool { return s.written })
	for i := range written {
		s := &written[i]
		s.voters, s.quotas = s.readers, s.quotas[len(s.quotas)-1:]
	}
	x.ask(newPoll(written, func(p *poll) {
		switch {
		case p.met():
			for _, c := range sliceutil.Filter(p.calls, (*call).agreed) {
				now = max(now, min(c.reply.beat, x.ballot.Time-1)+1)
			}
			then(now)
		default:
			r.release()
			x.pause(cmp.Or(p.failure(), errSilent))
		}
	}), messaging.TransactionNewest, step{now: now/1e6 + 1})
}

// searchedBlocks limits the search for a partition's greatest timestamp. For each transaction, a voter reads at most this many blocks of
// rows.
const searchedBlocks = 4

// tellNewest answers the verb TransactionNewest with an upper bound on the timestamps in the step's partitions. The greatest timestamp of
// the whole table is good enough if it lies before s.now. If it does not, the partition is read.
func (v *Voter) tellNewest(s *step) (*reply, error) {
	r := &reply{}
	for _, p := range s.parts {
		t := v.Table(p.table)
		if t == nil {
			return nil, errUnknownTable
		}
		newest := v.Engine.MaxTimestamp(t.ID)
		// Also read the partition if this node has lost its rows. The table's greatest timestamp does not cover lost rows, so the step
		// must fail, and the read makes it fail.
		if newest >= s.now*1e6 || v.Gaps.HasKey(t, []byte(p.key)) {
			var err error
			if newest, err = v.newest(t, []byte(p.key), searchedBlocks); err != nil {
				return nil, err
			}
		}
		r.beat = max(r.beat, newest)
	}
	return r, nil
}

// Left returns the timestamp that a conditional write must exceed in a table whose transactional_mode was turned off. That is the greatest
// timestamp that transactions may have left in the partition. If that timestamp is below the given ballot, Left may return any lower
// number.
func (v *Voter) Left(t *schema.Table, key []byte, ballot int64) (int64, error) {
	if !v.used.Load() || v.Engine.MaxTimestamp(t.ID) < ballot {
		return 0, nil
	}
	e, err := v.store.read(partition{t.ID, string(key)})
	if err != nil || e.promised.Time < ballot {
		return 0, err
	}
	newest, err := v.newest(t, key, searchedBlocks)
	return min(newest, e.promised.Time), err
}

// lastTimestamp, in the year 5138, is the latest one that a transaction may have. Positions in lists cannot hold much later ones.
const lastTimestamp = 1e17

var errFarFuture = cql.Invalidf("A partition has data with a timestamp after the year 5138, which no transaction can overwrite. " +
	"Turn the table's transactional_mode off, and copy its rows to a table with sound timestamps")

// Distrust tells the voter that rows may have arrived outside of transactions, such as by an import. The voter then checks the timestamps
// of each partition again.
func (v *Voter) Distrust() { v.distrusted.Store(v.Count()) }

// check returns a timestamp that the next ballot in a partition must exceed. This is needed because rows that were not written by
// transactions may have any timestamp. The result is 0 if the partition was already checked after such rows last arrived. It is also 0 if
// the promised ballot is above all timestamps of the table.
func (v *Voter) check(e *entry) (newest int64, err error) {
	t := v.Table(e.table)
	if t == nil || e.checkedAt > v.distrusted.Load() && e.checkedAt/1000 > v.TruncatedAt(e.table) && t.TakesTransactions() {
		return 0, nil
	}
	e.checkedAt = v.Count()
	if v.Engine.MaxTimestamp(e.table) < e.promised.Time {
		return 0, nil
	}
	return v.newest(t, []byte(e.key), math.MaxInt)
}

// This method returns the greatest timestamp in a partition. The parameter "blocks" limits how many blocks of rows are read. If the
// partition is larger, the method returns the greatest timestamp of the whole table instead.
func (v *Voter) newest(t *schema.Table, key []byte, blocks int) (most int64, err error) {
	see := func(r *row.Row) {
		most = max(most, r.Liveness.Timestamp, r.Deletion.Timestamp)
		for _, d := range r.Complex {
			most = max(most, d.Timestamp)
		}
		for i := range r.Cells {
			most = max(most, r.Cells[i].Timestamp)
		}
	}
	// The read has the time 0, so that no tombstone counts as too old and is left out.
	rd := &request.Read{Table: t, Keys: [][]byte{key}, ForRepair: true}
	for range blocks {
		b, err := v.Replica.Answer(context.Background(), nil, rd)
		if err != nil {
			return 0, err
		}
		a, err := answer.Decode(b, t)
		if err != nil || len(a.Partitions) == 0 {
			return most, err
		}
		p := &a.Partitions[0]
		if most = max(most, p.Deletion.Timestamp); p.Static != nil {
			see(p.Static)
		}
		for _, u := range p.Items {
			if u.Row != nil {
				see(u.Row)
			} else {
				most = max(most, u.Marker.Opened.Timestamp)
			}
		}
		if p.Whole {
			return most, nil
		}
		rd.After = &request.Position{Key: key, Clustering: p.Last()}
	}
	return v.Engine.MaxTimestamp(t.ID), nil
}
