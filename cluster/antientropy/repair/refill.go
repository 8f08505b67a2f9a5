package repair

import (
	"context"
	"errors"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Surplus describes the live data that this node has and all sources of a Refill lack.
type Surplus struct {
	// Any is set if there are such data, and Oldest is then their lowest write timestamp.
	Any    bool
	Oldest int64
}

func (s *Surplus) add(timestamp int64) {
	if !s.Any || timestamp < s.Oldest {
		*s = Surplus{true, timestamp}
	}
}

// Refill fetches all rows and tombstones of a range that one of the sources has and this node lacks, even the tombstones that could be
// purged. The parameter "lacking" lists the sources that have answered ErrLacking. They are asked for the rows that they still have.
func Refill(ctx context.Context, c Coordinator, t *schema.Table, r request.KeyRange, sources, lacking []*ring.Node) (Surplus, error) {
	var s Surplus
	what := &Repair{Table: t, Range: r, Pull: true, lacking: lacking, surplus: &s, Among: PullFrom(c, sources)}
	err := what.Run(ctx, c)
	return s, err
}

// noteSurplus compares the merge of all replicas' differing rows with the merge of the sources' rows alone.
func (r *repair) noteSurplus(merged *answer.Answer, has []map[answer.Element]bool, parts []*answer.Answer) error {
	theirs, err := r.mergeOf(parts, func(e answer.Element) bool {
		for i, n := range r.nodes {
			if has[i][e] && !r.c.isSelf(n) {
				return true
			}
		}
		return false
	})
	if err != nil {
		return err
	}
	var x row.Row
	now := r.c.Time.Trusted().Unix()
	for _, m := range answer.Diff(r.layout, merged, theirs, nil, false) {
		err = errors.Join(err, m.EachRow(&x, func([]byte) {
			if x.Liveness.IsLive(now) {
				r.surplus.add(x.Liveness.Timestamp)
			}
			for i := range x.Cells {
				if c := &x.Cells[i]; c.IsLive(now) {
					r.surplus.add(c.Timestamp)
				}
			}
		}))
	}
	return err
}
