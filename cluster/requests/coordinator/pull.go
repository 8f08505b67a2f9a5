package coordinator

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// PullFrom returns a function that selects the participants of a repair (see Repair.Among and Part.Among). The function always selects the
// given sources and this node, regardless of which nodes replicate the range. This node can thus pull data from the sources.
func (c *Coordinator) PullFrom(sources []*ring.Node) func([]*ring.Node) ([]*ring.Node, error) {
	if !c.holds(sources) {
		sources = append(slices.Clip(sources), c.self)
	}
	return func([]*ring.Node) ([]*ring.Node, error) { return sources, nil }
}

// This method fetches all rows of the range from r.source in one round trip, and writes them to this node without comparing.
func (r *repair) copy() error {
	var all *answer.Answer
	r.nodes = []*ring.Node{r.source}
	err := r.all(askAll, nil, &request.Read{Table: r.Table, Range: r.Range, Now: r.c.time.Trusted().Unix(), ForRepair: true}, func(_ int, b []byte) (err error) {
		if len(b) == 0 {
			return errGrown
		}
		all, err = answer.Decode(b, r.Table)
		return err
	})
	if err == nil {
		all, err = answer.Merge(r.layout, []*answer.Answer{all}, false)
	}
	if err != nil {
		return err
	}
	ms := answer.Diff(r.layout, all, &answer.Answer{}, nil, false)
	defer r.c.Depart().Add(-1)
	if r.c.truncating(r.Table.ID, r.begun) {
		return ErrTruncating
	}
	r.Tally.Differing.Add(1)
	r.Tally.Elements.Add(int64(len(all.Elements())))
	r.nodes = []*ring.Node{r.c.self}
	return r.send([][]request.Mutation{ms})
}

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

// waitUntil runs an asynchronous operation and waits for its result, or until ctx is done.
func waitUntil(ctx context.Context, start func(done func(error))) error {
	ended := make(chan error, 1)
	start(func(err error) { ended <- err })
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
