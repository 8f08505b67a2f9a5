package repair

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/request"
)

// segment is a part of a token range, with the result of comparing the replicas' checksums of that part (see the type survey).
type segment struct {
	keys request.KeyRange
	// weight is roughly the size of the segment's data on one replica, in bytes. It is 0 if the segment could not be surveyed.
	weight int64
	// equal is set if the replicas have the same data in the segment, so that it needs no repair.
	equal bool
	// sources lists replicas that all have the same data in the segment. It is set only if this node has almost no data there. A repair
	// that only writes to this node can then copy the segment from any of these replicas.
	sources []*ring.Node
}

// witness holds a replica, and the checksums that the replica has sent for one range in reply to a Survey request.
type witness struct {
	node *ring.Node
	profile
}

// sparsePart applies to a repair that only writes to this node (a pull). Such a repair copies rows without comparing them if a source has
// more than sparsePart times as much data as this node.
const sparsePart = 8

// segments cuts a range into segments, and finds the segments that are equal on all replicas.
//
// Each replica has sent running checksums of the range, taken at several partition boundaries. These boundaries are called marks. The
// range is cut at the marks of one chosen replica. The data between two marks count as equal if all replicas have reported both marks, and
// have the same checksum for those data.
//
// A replica may have stopped reading early. The last segment then ends where that replica stopped, and the result "rest" is the remainder
// of the range.
//
// The parameter "pull" is true for a repair that only writes to this node. Such a repair ignores the replicas that have no data in the
// range.
func (c *node) segments(keys request.KeyRange, all []witness, pull bool) (out []segment, rest *request.KeyRange) {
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

// compareGuides orders the replicas that have sent checksums for a range. The first replica in this order decides where the range is cut
// into segments. The replica that stopped reading earliest comes first. If two stopped at the same position, the replica with more data
// comes first.
func (c *node) compareGuides(a, b witness) int {
	x, y := a.last(), b.last()
	switch {
	case bytes.Equal(x.key, y.key):
		return cmp.Compare(y.weight, x.weight)
	case x.key == nil || y.key == nil:
		return cmp.Compare(len(y.key), len(x.key))
	}
	return cmp.Or(c.token(x.key).Compare(c.token(y.key)), bytes.Compare(x.key, y.key))
}

// pullFrom chooses the replicas whose checksums are compared in a repair that only writes to this node. Other nodes are left out if they
// have no data in the range.
//
// The parameter "weight" is the approximate size of the range's data in bytes. If this node has only a small fraction of that size, this
// node is left out of the comparison too. It will copy the rows instead, from the replicas in the result "sources".
func (c *node) pullFrom(all []witness, weight int64) (compared []witness, sources []*ring.Node) {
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
