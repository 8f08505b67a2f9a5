package archive

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/row"
)

// An operator can break the history of a node without a restore, which would log a fork: by emptying its log, or by putting back a copy of
// its folder. This file finds both in an archive.

// replacesLog reports whether the log with an id began between the snapshot of a whole node and the point in time, and not with a restore.
func (r *restore) replacesLog(all chains, id uint32) bool {
	first, p := all[id].first, r.to.Snapshot
	beganWithRestore := id == r.to.OwnLog || slices.ContainsFunc(r.line.forks, func(f placed[Fork]) bool { return f.log == logID(id) })
	return p != nil && id != p.Log && id != 0 && !beganWithRestore && first.Created >= p.Time && first.Created <= r.goal.Time && !r.isDone(first)
}

// gapBefore returns the damage if the log with an id has replaced an emptied one, and the archive lacks writes in between. Otherwise it
// returns nil. A new log goes on with the sequence numbers of the emptied one.
func (r *restore) gapBefore(all chains, id uint32) *DamageError {
	if !r.replacesLog(all, id) {
		return nil
	}
	c := all[id]
	reached, restorable := r.to.Snapshot.Sequence+1, row.NoTimestamp
	for _, earlier := range all {
		if earlier.last.Created < c.first.Created {
			reached, restorable = max(reached, endOf(earlier.last)), max(restorable, earlier.restorable)
		}
	}
	if c.first.First <= reached {
		return nil
	}
	return &DamageError{Segment: c.firstName, Missing: true, Restorable: restorable}
}

// checkReplacedLog returns an error if the log with an id goes on from the middle of the log before it, and the archive has later writes of
// clients from that one. The node has given those up with its log, or has been set back to a copy of its data folder.
func (r *restore) checkReplacedLog(all chains, id uint32) error {
	if !r.replacesLog(all, id) || r.to.AcceptGaps {
		return nil
	}
	c, before := all[id], &chain{}
	for _, earlier := range all {
		if earlier.last.Created < c.first.Created && earlier.last.Created > before.last.Created {
			before = earlier
		}
	}
	later := sliceutil.Filter(before.segments, func(s commitlog.ArchivedSegment) bool { return s.First >= c.first.First })
	if c.first.First == 1 || !slices.ContainsFunc(later, func(s commitlog.ArchivedSegment) bool { return before.ofClients[s.ID] }) {
		return nil
	}
	return fmt.Errorf("%w. To restore those writes too, set restore_despite_gaps=true", abandonedError(later, c.first))
}

func abandonedError(abandoned []commitlog.ArchivedSegment, next commitlog.ArchivedSegment) error {
	names := sliceutil.Map(abandoned, func(s commitlog.ArchivedSegment) string { return commitlog.FileName(s.ID) })
	return fmt.Errorf("the node went on from an earlier state at %s, and the archive still has the writes that it abandoned then. No segment was "+
		"applied. Take these files out of the archive: %s", time.UnixMicro(next.Created).UTC().Format(time.RFC3339), strings.Join(slices.Compact(names), " "))
}

// checkOneHistory returns an error if a log has begun again from an earlier record before the restore's point in time, and the archive has
// writes that the node has abandoned then.
func (r *restore) checkOneHistory(all chains) error {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if id == 0 { // the numbers of an unnamed log may begin again
			continue
		}
		if err := r.checkReplacedLog(all, id); err != nil {
			return err
		}
		segments := slices.SortedFunc(slices.Values(all[id].segments), func(a, b commitlog.ArchivedSegment) int { return cmp.Compare(a.First, b.First) })
		for i := 1; i < len(segments); i++ {
			a, b := segments[i-1], segments[i]
			if a.ID == b.ID || endOf(a) <= b.First {
				continue
			}
			if a.Created > b.Created {
				b = a
			}
			if err := r.checkAbandoned(segments, b); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkAbandoned returns an error if the restore would apply segments whose sequence numbers a later segment has used again.
func (r *restore) checkAbandoned(segments []commitlog.ArchivedSegment, later commitlog.ArchivedSegment) error {
	var abandoned []commitlog.ArchivedSegment
	for _, s := range segments {
		p := r.to.Snapshot
		inSnapshot := p != nil && p.Log == s.Log && endOf(s) <= p.Sequence+1
		if s.Created < later.Created && endOf(s) > later.First && !inSnapshot && !r.isDone(s) {
			abandoned = append(abandoned, s)
		}
	}
	if len(abandoned) == 0 || later.Created > r.goal.Time {
		return nil
	}
	return abandonedError(abandoned, later)
}
