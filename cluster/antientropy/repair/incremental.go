package repair

import (
	"bytes"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// fewGroups decides how an incremental repair goes on after it has found a difference in the unrepaired data. Rows are compared in groups,
// with one checksum for each group. If at most about fewGroups groups differ, the repair compares all data of the affected rows
// only. If more groups differ, the repair compares all data of its current token range.
const fewGroups = 32

// This method handles a subrange in which the replicas differ in their repaired data, or in their unrepaired data. Such a difference does
// not prove that a replica lacks anything. The same row can be in a repaired SSTable on one replica, and in an unrepaired SSTable on
// another. So the method compares all data of the affected rows or partitions.
func (r *repair) recheck(rd *request.Read, count int) error {
	if rd.Keys != nil && (r.Only != request.Unrepaired || bytes.Equal(rd.Keys[0], r.rechecked)) {
		return r.recheckPartition(rd.Keys[0])
	}
	differing, err := r.groups(rd, count)
	if err != nil || len(differing) < 2 {
		return err
	}
	if len(differing) > fewGroups && r.Only == request.Unrepaired {
		if rd.Keys != nil {
			return r.recheckPartition(rd.Keys[0])
		}
		return r.inFull(rd.Range)
	}
	_, parts, err := r.differences(rd, differing)
	if err != nil {
		return err
	}
	versions := map[string][]*answer.Partition{}
	for _, a := range parts {
		for i := range a.Partitions {
			p := &a.Partitions[i]
			versions[string(p.Key)] = append(versions[string(p.Key)], p)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(versions)) {
		done := false
		if rows := r.rowsOf(versions[key]); rows != nil {
			done, err = r.recheckRows(*rd, []byte(key), rows)
		}
		if err == nil && !done {
			err = r.recheckPartition([]byte(key))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rowsOf returns a slice for each row that differs in a partition. It returns nil if the whole partition must be compared, as when a
// deletion of many rows differs. A static row needs no slice, because every read has it.
func (r *repair) rowsOf(versions []*answer.Partition) []row.Slice {
	if r.Only != request.Unrepaired || len(r.Table.Clustering) == 0 {
		return nil
	}
	rows := []row.Slice{}
	for _, p := range versions {
		if !p.Deletion.IsLive() {
			return nil
		}
		for _, item := range p.Items {
			if item.Row == nil {
				return nil
			}
			at := row.Bound{Values: item.Row.Clustering, Inclusive: true}
			rows = append(rows, row.Slice{Start: at, End: at})
		}
	}
	order := func(a, b row.Slice) int { return row.CompareClustering(r.Table, a.Start.Values, b.Start.Values) }
	slices.SortFunc(rows, order)
	return slices.CompactFunc(rows, func(a, b row.Slice) bool { return order(a, b) == 0 })
}

// recheckRows repairs some rows of a partition by comparing all their data. It returns false if they do not fit into one answer.
func (r *repair) recheckRows(rd request.Read, key []byte, rows []row.Slice) (done bool, err error) {
	all, nested := *r.Repair, *r
	all.Only, nested.Repair, nested.old = request.AllData, &all, nil
	rd.Only, rd.Range, rd.Keys, rd.After, rd.Slices = request.AllData, request.KeyRange{}, [][]byte{key}, nil, rows
	defer func() { r.waited = nested.waited }()
	outlines, err := nested.outlines(&rd)
	if err != nil || slices.ContainsFunc(outlines, func(o *outline) bool { return o.key != nil }) {
		return false, err
	}
	if !slices.ContainsFunc(outlines, func(o *outline) bool { return o.digest != outlines[0].digest }) {
		return true, nil
	}
	r.Tally.Differing.Add(1)
	if err := nested.reconcile(&rd, len(rows)); err != nil {
		return false, err
	}
	return true, nested.unshadow()
}

// recheckPartition repairs a partition by comparing all its data, unless that was done for an earlier piece.
func (r *repair) recheckPartition(key []byte) error {
	if r.rechecked != nil && bytes.Equal(key, r.rechecked) {
		return nil
	}
	at := request.KeyBound{Token: r.c.token(key), Key: key, Inclusive: true}
	err := r.inFull(request.KeyRange{Start: at, End: at})
	if err == nil {
		r.rechecked = key
	}
	return err
}

// inFull repairs a range by comparing all its data, both repaired and unrepaired.
func (r *repair) inFull(keys request.KeyRange) error {
	all := *r.Repair
	all.Range, all.Only = keys, request.AllData
	begun := r.c.Clock.Now()
	err := all.Run(r.ctx, r.c.Coordinator)
	// A throttled repair pauses in proportion to its working time. The nested repair above has already paused for its own work. So the
	// nested repair's duration counts as waiting time, which causes no second pause.
	r.waited += r.c.Clock.Now().Sub(begun)
	return err
}
