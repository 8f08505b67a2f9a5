package coordinator

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/request"
)

// segment is a part of a surveyed range.
type segment struct {
	keys request.KeyRange
	// weight is that of its data on one replica, or 0 if it was not surveyed.
	weight int64
	equal  bool
	// sources, if any, have the same data, of which this node has next to nothing.
	sources []*ring.Node
}

// witness is a replica with its profile of a range.
type witness struct {
	node *ring.Node
	profile
}

// sparsePart is how many times more a source must have than this node, for a pull to copy without comparing.
const sparsePart = 8

// segments cuts a range at the marks of one replica, and tells which parts are equal on all. Those are the parts between
// marks that all have, if the sums agree. If a replica has stopped early, the last segment ends there, and rest is what
// follows. For a pull it does not count that a source has nothing.
func (c *Coordinator) segments(keys request.KeyRange, all []witness, pull bool) (out []segment, rest *request.KeyRange) {
	if slices.ContainsFunc(all, func(w witness) bool { return len(w.marks) == 0 }) {
		return []segment{{keys: keys}}, nil
	}
	guide := slices.MinFunc(all, c.compareGuides)
	var sources []*ring.Node
	if pull {
		all, sources = c.pullFrom(all, guide.last().weight)
	}
	marks, since := make([]map[string]mark, len(all)), make([]mark, len(all))
	for i, w := range all {
		marks[i] = make(map[string]mark, len(w.marks))
		for _, m := range w.marks {
			marks[i][string(m.key)] = m
		}
	}
	start, weight, open := keys.Start, int64(0), 0
	for _, m := range guide.marks {
		s := segment{keys: request.KeyRange{Start: start, End: keys.End}, weight: max(m.weight-weight, 1)}
		if m.key != nil {
			start = request.KeyBound{Token: c.token(m.key), Key: m.key}
			s.keys.End = request.KeyBound{Token: start.Token, Key: m.key, Inclusive: true}
		}
		out, weight = append(out, s), m.weight
		if slices.ContainsFunc(marks, func(of map[string]mark) bool { _, has := of[string(m.key)]; return !has }) {
			continue
		}
		equal, sum := true, uint64(0)
		for i := range all {
			at := marks[i][string(m.key)]
			equal = equal && at.skipped == since[i].skipped && (i == 0 || at.sum-since[i].sum == sum)
			sum, since[i] = at.sum-since[i].sum, at
		}
		for ; open < len(out); open++ {
			if equal {
				out[open].equal, out[open].sources = sources == nil, sources
			}
		}
	}
	if guide.last().key == nil {
		return out, nil
	}
	return out, &request.KeyRange{Start: start, End: keys.End}
}

// compareGuides puts the replica first that has stopped earliest, or else has the most data.
func (c *Coordinator) compareGuides(a, b witness) int {
	x, y := a.last(), b.last()
	switch {
	case bytes.Equal(x.key, y.key):
		return cmp.Compare(y.weight, x.weight)
	case x.key == nil || y.key == nil:
		return cmp.Compare(len(y.key), len(x.key))
	}
	return cmp.Or(c.token(x.key).Compare(c.token(y.key)), bytes.Compare(x.key, y.key))
}

// pullFrom returns the replicas that a pull compares. If this node has little beside the guide's weight, it is left out,
// and the others are returned as sources too.
func (c *Coordinator) pullFrom(all []witness, weight int64) (compared []witness, sources []*ring.Node) {
	sparse := false
	for _, w := range all {
		last := w.last()
		switch {
		case c.isSelf(w.node) && last.key == nil && last.weight*sparsePart < weight:
			sparse = true
		case c.isSelf(w.node) || last.weight > 0:
			compared, sources = append(compared, w), append(sources, w.node)
		}
	}
	if !sparse {
		return compared, nil
	}
	return compared, sources
}
