package transaction

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A write only counts if its timestamp beats those of the partition. No timestamp of a transaction is above its ballot, and ballots
// beat earlier ballots. So the time of the ballot will do, with two exceptions:
//
//   - Rows from before the table's mode, or from a restore, may have any timestamp. A voter demands a ballot above them.
//   - A ballot from the future spreads to each partition that shares a transaction with its own. As a timestamp it would
//     hide plain writes for as long as it is ahead. So the coordinator then asks for the timestamps that it really has to beat.

// clockSlack, in microseconds, is how far two clocks may differ and count as equal. A time that is further ahead than farAhead is
// from the future.
const (
	clockSlack = 1e6
	farAhead   = 2 * clockSlack
)

// timestamp returns the present time in microseconds. Unlike Options.Micros it does not follow a wall clock that has jumped ahead.
func (v *Voter) timestamp() int64 {
	micros, now := v.Micros(), v.Now().UnixMicro()
	if micros > now+clockSlack {
		return now
	}
	return micros
}

// chooseTimestamp calls then with the timestamp for the writes of a ballot that has its promises. If too few voters answer, it
// gives up the rows and resumes.
func (x *run) chooseTimestamp(replicaSets []replicaSet, r *rowsRead, then func(int64)) {
	now := x.voter.timestamp()
	if x.ballot.Time <= now+farAhead || len(x.request.Writes) == 0 {
		then(x.ballot.Time)
		return
	}
	// The promises cannot tell the timestamps, because a voter may have answered before the commit that another reports as over.
	written := lists.Filter(replicaSets, func(s replicaSet) bool { return s.written })
	for i := range written {
		s := &written[i]
		s.voters, s.quotas = s.readers, s.quotas[len(s.quotas)-1:]
	}
	x.ask(newPoll(written, func(p *poll) {
		switch {
		case p.met():
			for _, c := range lists.Filter(p.calls, (*call).agreed) {
				now = max(now, min(c.reply.beat, x.ballot.Time-1)+1)
			}
			then(now)
		case slices.ContainsFunc(p.calls, func(c *call) bool { return messaging.IsUnserved(c.err) }): // an earlier version
			then(x.ballot.Time)
		default:
			r.release()
			x.pause(cmp.Or(p.failure(), errSilent))
		}
	}), messaging.TransactionNewest, step{now: now/1e6 + 1})
}

// searchedBlocks bounds the answers that a voter reads of a partition for each transaction, to find its greatest timestamp.
const searchedBlocks = 4

// tellNewest answers with a timestamp that none in the step's partitions exceeds. It is exact only if it is after the step's time.
func (v *Voter) tellNewest(s *step) (*reply, error) {
	r := &reply{}
	for _, p := range s.parts {
		t := v.Table(p.table)
		if t == nil {
			return nil, errUnknownTable
		}
		newest := v.Engine.MaxTimestamp(t.ID)
		if newest >= s.now*1e6 || v.Gaps.HasKey(t, []byte(p.key)) { // the read of a gap fails
			var err error
			if newest, err = v.newest(t, []byte(p.key), searchedBlocks); err != nil {
				return nil, err
			}
		}
		r.beat = max(r.beat, newest)
	}
	return r, nil
}

// Left returns the greatest timestamp that transactions may have left in a partition, if it is not below a ballot. Otherwise it
// returns less than the ballot. It is for a table that has lost its mode.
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

// Distrust tells the voter that rows may have come by another way than transactions.
func (v *Voter) Distrust() { v.distrusted.Store(v.Count()) }

// check returns a timestamp that the promised ballot of a partition must beat.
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

// newest returns the greatest timestamp in a partition. It reads all of the partition, but no more than some answers.
// If there are more, it returns the greatest timestamp in the table.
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
	rd := &request.Read{Table: t, Keys: [][]byte{key}, ForRepair: true} // as of 1970, so that no tombstone is left out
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
