package coordinator

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/storage/request"
)

// fewGroups is the most groups of rows in a piece that are compared again partition by partition.
const fewGroups = 32

// recheck handles a piece whose repaired or unrepaired data differ. That alone proves nothing: one replica can have a
// row in a repaired SSTable and another in an unrepaired one. So it compares all data of the partitions concerned.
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

func (r *repair) inFull(keys request.KeyRange) error {
	all := *r.Repair
	all.Range, all.Only = keys, request.AllData
	begun := r.c.clock.Now()
	err := r.c.Repair(r.ctx, &all)
	r.waited += r.c.clock.Now().Sub(begun) // that repair has rested for its own work
	return err
}
