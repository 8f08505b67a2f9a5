package repair

import (
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// PullFrom returns a function that selects the participants of a repair (see Repair.Among and Part.Among). The function always selects the
// given sources and this node, regardless of which nodes replicate the range. This node can thus pull data from the sources.
func PullFrom(c Coordinator, sources []*ring.Node) func([]*ring.Node) ([]*ring.Node, error) {
	if self := c.Locals().Self; !ring.Has(sources, self.ID) {
		sources = append(slices.Clip(sources), self)
	}
	return func([]*ring.Node) ([]*ring.Node, error) { return sources, nil }
}

// This method fetches all rows of the range from r.source in one round trip, and writes them to this node without comparing.
func (r *repair) copy() error {
	var all *answer.Answer
	r.nodes = []*ring.Node{r.source}
	err := r.all(askAll, nil, &request.Read{Table: r.Table, Range: r.Range, Now: r.c.Time.Trusted().Unix(), ForRepair: true}, func(_ int, b []byte) (err error) {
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
	if err := r.c.RefuseCopy(r.Table.ID, r.begun); errors.Is(err, coordinator.ErrTruncating) {
		return err
	}
	r.Tally.Differing.Add(1)
	r.Tally.Elements.Add(int64(len(all.Elements())))
	r.nodes = []*ring.Node{r.c.Self}
	return r.send([][]request.Mutation{ms})
}
