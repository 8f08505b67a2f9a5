package coordinator

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// ScanNode reads one node's partitions in the given ranges, and passes the partitions to the callback "take". The ranges must be in order
// and must not overlap. A wide partition is passed in several calls. The parameter "kind" must be AskData or AskAsIs.
func (c *Coordinator) ScanNode(ctx context.Context, n *ring.Node, t *schema.Table, ranges []request.KeyRange, kind byte, take func(*answer.Partition) error) error {
	rest := func() *request.Read {
		rd := &request.Read{Table: t, Range: request.KeyRange{Start: ranges[0].Start, End: ranges[len(ranges)-1].End}}
		if len(ranges) > 1 {
			rd.Within = ranges
		}
		return rd
	}
	ranges = slices.Clone(ranges)
	for rd := rest(); ; {
		rd.Now = c.time.Trusted().Unix()
		var a *answer.Answer
		err := waitUntil(ctx, func(done func(error)) {
			c.ask(ctx, 0, n, rd, kind, func(b []byte, err error) {
				if err == nil {
					a, err = answer.Decode(b, t)
				}
				done(err)
			})
		})
		if err != nil {
			return &ReplicaError{Node: n, Err: err}
		}
		var last *answer.Partition
		for i := range a.Partitions {
			last = &a.Partitions[i]
			if err := take(last); err != nil {
				return err
			}
			for len(ranges) > 1 && ranges[0].Behind(last.Token, last.Key) {
				ranges = ranges[1:]
			}
			ranges[0].Start = request.KeyBound{Token: last.Token, Key: last.Key}
		}
		switch {
		case last != nil && !last.Whole:
			rd = &request.Read{Table: t, Keys: [][]byte{last.Key}, After: &request.Position{Key: last.Key, Clustering: last.Last()}}
		case rd.Keys != nil || last != nil && a.More:
			rd = rest()
		default:
			return nil
		}
	}
}
