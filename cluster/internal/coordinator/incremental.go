package coordinator

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/storage/request"
)

// fewGroups is a threshold for an incremental repair that has found a difference in the unrepaired data. Rows are compared in groups that
// share a checksum. If no more than about this many groups differ, the repair goes on to compare all data of the affected partitions only.
// If more groups differ, it compares all data of the range that it is working on.
const fewGroups = 32

// recheck handles a part of a range in which the replicas' repaired or unrepaired data differ. That alone proves nothing, because the same
// row can be in a repaired SSTable on one replica and in an unrepaired SSTable on another. So recheck compares all data of the affected
// partitions.
func (r *repair) recheck(rd *request.Read, count int) error {
	keys := rd.Keys
	if keys == nil {
		differing, err := r.groups(rd, count)
		if err != nil || len(differing) < 2 {
			return err
		}
		if len(differing) > fewGroups && r.Only == request.Unrepaired {
			return r.inFull(rd.Range)
		}
		_, parts, err := r.differences(rd, differing)
		if err != nil {
			return err
		}
		for _, a := range parts {
			for i := range a.Partitions {
				keys = append(keys, a.Partitions[i].Key)
			}
		}
		slices.SortFunc(keys, bytes.Compare)
	}
	for _, key := range keys {
		if r.rechecked != nil && bytes.Equal(key, r.rechecked) {
			continue
		}
		at := request.KeyBound{Token: r.c.token(key), Key: key, Inclusive: true}
		if err := r.inFull(request.KeyRange{Start: at, End: at}); err != nil {
			return err
		}
		r.rechecked = key
	}
	return nil
}

// inFull repairs a range by comparing all its data, both repaired and unrepaired.
func (r *repair) inFull(keys request.KeyRange) error {
	all := *r.Repair
	all.Range, all.Only = keys, request.AllData
	begun := r.c.clock.Now()
	err := r.c.Repair(r.ctx, &all)
	// A throttled repair pauses in proportion to its working time. The nested repair has already paused for its own work, so its time is
	// counted as waiting here.
	r.waited += r.c.clock.Now().Sub(begun)
	return err
}
