package transaction

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A write only counts if its timestamp beats those of the partition. Ballots beat earlier ballots. But rows from before the
// table's mode, or from a restore, may have any timestamp.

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
	return v.newest(t, []byte(e.key))
}

// newest returns the greatest timestamp in a partition. It reads all of the partition.
func (v *Voter) newest(t *schema.Table, key []byte) (most int64, err error) {
	see := func(r *row.Row) {
		most = max(most, r.Liveness.Timestamp, r.Deletion.Timestamp)
		for _, d := range r.Complex {
			most = max(most, d.Timestamp)
		}
		for i := range r.Cells {
			most = max(most, r.Cells[i].Timestamp)
		}
	}
	for rd := (&request.Read{Table: t, Keys: [][]byte{key}, Now: v.Now().Unix(), ForRepair: true}); ; {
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
}
