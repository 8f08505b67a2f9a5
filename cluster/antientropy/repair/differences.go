package repair

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// This method finds out which rows the replicas lack. It looks only at the groups of rows whose checksums differ, which the parameter
// "differing" lists. The result "has" holds, for each replica, the set of its row hashes in those groups. The result "parts" holds the
// data that at least one replica lacks.
//
// A client may write to a row between two steps of the comparison. That changes the row's hash, and could hide an older difference in the
// same row. So each step is checked against the step before. If a replica's data have changed, the method falls back to asking for the
// hashes of all groups, or for all rows.
func (r *repair) differences(rd *request.Read, differing []uint64) (has []map[answer.Element]bool, parts []*answer.Answer, err error) {
	has, sums, err := r.elements(rd, differing)
	if err == nil && differing[0] > 1 && !slices.Equal(sums, r.sums) {
		has, _, err = r.elements(rd, []uint64{1, 0})
	}
	if err != nil {
		return nil, nil, err
	}
	from := r.sources(has)
	parts, changed, err := r.fetch(rd, from)
	if err == nil && changed {
		has, parts, err = r.whole(rd)
	}
	if err == nil && r.Only == request.AllData {
		r.Tally.Elements.Add(int64(len(slices.Concat(from...))))
	}
	return has, parts, err
}

// This method asks each replica for the hashes of its rows in the given groups. For each replica, it returns the set of these hashes and
// their sum.
func (r *repair) elements(rd *request.Read, groups []uint64) (has []map[answer.Element]bool, sums []uint64, err error) {
	has, sums = make([]map[answer.Element]bool, len(r.nodes)), make([]uint64, len(r.nodes))
	err = r.all(askElements, groups, rd, func(i int, b []byte) error {
		if len(b)%8 != 1 {
			return errGrown
		}
		has[i] = make(map[answer.Element]bool, len(b)/8)
		for b = b[1:]; len(b) > 0; b = b[8:] {
			e := binary.LittleEndian.Uint64(b)
			has[i][answer.Element(e)] = true
			sums[i] += e
		}
		return nil
	})
	return has, sums, err
}

// This method finds out which rows the replicas lack, by asking each replica for all rows of the given read. That takes only one step, so
// no write can come between two steps. The results mean the same as in the method "differences".
func (r *repair) whole(rd *request.Read) (has []map[answer.Element]bool, parts []*answer.Answer, err error) {
	has, all := make([]map[answer.Element]bool, len(r.nodes)), make([]*answer.Answer, len(r.nodes))
	err = r.all(askAll, nil, rd, func(i int, b []byte) (err error) {
		if len(b) == 0 {
			return errGrown
		}
		if all[i], err = answer.Decode(b, r.Table); err != nil {
			return err
		}
		has[i] = map[answer.Element]bool{}
		for _, e := range all[i].Elements() {
			has[i][e] = true
		}
		return nil
	})
	if err != nil {
		// A node may have refused because of the size of its answer. The error is therefore marked as errGrown. That makes
		// the repair try again with fewer rows at a time, and the new attempt may not need askAll.
		if !coordinator.IsSilent(err) {
			err = errors.Join(err, errGrown)
		}
		return nil, nil, err
	}
	for i, names := range r.sources(has) {
		if len(names) > 0 {
			parts = append(parts, all[i].Pick(func(e answer.Element) bool {
				_, found := slices.BinarySearch(names, uint64(e))
				return found
			}))
		}
	}
	return has, parts, nil
}

// This method divides the hashes of the rows into groups, and compares the replicas' checksums of each group. The parameter "count" is the
// approximate number of hashes. The result begins with the total number of groups. It continues with the indexes of the groups in which
// the replicas differ.
func (r *repair) groups(rd *request.Read, count int) ([]uint64, error) {
	n := uint64(min(max(count/groupElements, 1), maxGroups))
	r.sums = make([]uint64, len(r.nodes))
	if n == 1 {
		return []uint64{1, 0}, nil
	}
	sums := make([][]byte, len(r.nodes))
	err := r.all(askSums, []uint64{n}, rd, func(i int, b []byte) error {
		if len(b) != int(n)*8 {
			return errGrown
		}
		sums[i] = b
		return nil
	})
	if err != nil {
		return nil, err
	}
	differing := []uint64{n}
	for g := range n {
		at := func(b []byte) []byte { return b[g*8:][:8] }
		if slices.ContainsFunc(sums, func(b []byte) bool { return !bytes.Equal(at(b), at(sums[0])) }) {
			differing = append(differing, g)
			for i := range sums {
				r.sums[i] += binary.LittleEndian.Uint64(at(sums[i]))
			}
		}
	}
	return differing, nil
}

// This method decides from which replica to fetch each row that some replica lacks. Among the replicas that have the row, it prefers this
// node, and then the nodes in this node's data center.
func (r *repair) sources(has []map[answer.Element]bool) [][]uint64 {
	order := make([]int, len(has))
	for i := range order {
		order[i] = i
	}
	rank := func(n *ring.Node) int { return slices.Index([]bool{r.c.isSelf(n), n.DC == r.c.Self.DC, true}, true) }
	slices.SortStableFunc(order, func(i, j int) int { return rank(r.nodes[i]) - rank(r.nodes[j]) })
	from := make([][]uint64, len(has))
	seen := map[answer.Element]bool{}
	for _, i := range order {
		for e := range has[i] {
			if !seen[e] && slices.ContainsFunc(has, func(m map[answer.Element]bool) bool { return !m[e] }) {
				from[i] = append(from[i], uint64(e))
			}
			seen[e] = true
		}
		slices.Sort(from[i])
	}
	return from
}

// This method reads rows from the replicas by their hashes. The parameter "from" has one list of hashes for each replica. The result
// "changed" is true if a replica no longer has some of these rows.
func (r *repair) fetch(rd *request.Read, from [][]uint64) (out []*answer.Answer, changed bool, err error) {
	var nodes []*ring.Node
	var names [][]uint64
	for i, list := range from {
		if len(list) > 0 {
			nodes, names = append(nodes, r.nodes[i]), append(names, list)
		}
	}
	out = make([]*answer.Answer, len(nodes))
	err = r.each(nodes, func(i int, done func([]byte, error)) { r.ask(nodes[i], askParts, names[i], rd, done) }, func(i int, b []byte) (err error) {
		if len(b) == 0 {
			return errGrown
		}
		if out[i], err = answer.Decode(b, r.Table); err == nil && len(out[i].Elements()) < len(names[i]) {
			changed = true
		}
		return err
	})
	return out, changed, err
}
