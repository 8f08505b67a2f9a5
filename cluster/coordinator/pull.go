package coordinator

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// Pull gives this node the rows and deletions in a range that any of the sources has and it lacks.
func (c *Coordinator) Pull(ctx context.Context, t *schema.Table, r request.KeyRange, sources []*ring.Node) error {
	return c.PullAsIs(ctx, t, r, sources, nil)
}

// PullAsIs is Pull where some of the sources have answered ErrLacking. They give what they have.
func (c *Coordinator) PullAsIs(ctx context.Context, t *schema.Table, r request.KeyRange, sources, lacking []*ring.Node) error {
	if !c.holds(sources) {
		sources = append(slices.Clip(sources), c.self)
	}
	return c.Repair(ctx, &Repair{Table: t, Range: r, Pull: true, lacking: lacking, Among: func([]*ring.Node) ([]*ring.Node, error) { return sources, nil }})
}

// ScanNode calls take with the partitions that one node has in a range. A wide partition comes in several parts.
// kind is AskData or AskAsIs.
func (c *Coordinator) ScanNode(ctx context.Context, n *ring.Node, t *schema.Table, r request.KeyRange, kind byte, take func(*answer.Partition) error) error {
	rd := &request.Read{Table: t, Range: r}
	for {
		rd.Now = c.trusted().Unix()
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
			r.Start = request.KeyBound{Token: last.Token, Key: last.Key}
		}
		switch {
		case last != nil && !last.Whole:
			rd = &request.Read{Table: t, Keys: [][]byte{last.Key}, After: &request.Position{Key: last.Key, Clustering: last.Last()}}
		case rd.Keys != nil || last != nil && a.More:
			rd = &request.Read{Table: t, Range: r}
		default:
			return nil
		}
	}
}

// waitUntil is wait for an operation that the caller may give up.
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
