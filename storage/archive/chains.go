package archive

import (
	"iter"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// chain describes the segments that an archive has of one commit log.
type chain struct {
	first, last commitlog.ArchivedSegment
	// firstName is the file of the first segment. segments lists all that have records.
	firstName string
	segments  []commitlog.ArchivedSegment
	// ofClients has the ids of the segments with a write of a client.
	ofClients map[uint64]bool
	// ends holds the sequence number that follows each segment.
	ends map[uint64]bool
	// restorable is the point in time just before the last write of a client, or row.NoTimestamp.
	restorable int64
}

// chains follows each commit log on its own, because several nodes may share an archive. The key is commitlog.ArchivedSegment.Log. The
// segments of older versions share the key 0.
type chains map[uint32]*chain

// of returns the chain to which a segment belongs.
func (all chains) of(s commitlog.ArchivedSegment) *chain {
	c := all[s.Log]
	if c == nil {
		c = &chain{ends: map[uint64]bool{}, ofClients: map[uint64]bool{}, restorable: row.NoTimestamp}
		all[s.Log] = c
	}
	return c
}

// add appends a segment with records to its chain, and reports whether writes are missing before it.
func (all chains) add(s commitlog.ArchivedSegment) (gap bool) {
	c := all.of(s)
	if c.last.Records == 0 {
		c.first = s
	}
	gap = c.last.Records > 0 && s.First > c.last.First+uint64(c.last.Records) && !all.continues(s)
	c.last, c.ends[endOf(s)] = s, true
	c.segments = append(c.segments, s)
	return gap
}

// endOf returns the sequence number that follows a segment.
func endOf(s commitlog.ArchivedSegment) uint64 { return s.First + uint64(s.Records) }

// continues reports whether a segment begins where another one of its log ends. An older version may have written either of them.
func (all chains) continues(s commitlog.ArchivedSegment) bool {
	for log, c := range all {
		if (log == s.Log || log == 0 || s.Log == 0) && c.ends[s.First] {
			return true
		}
	}
	return false
}

// warnOfEnds reports each end of a chain beyond which a restore may need writes. That is no error, because only the operator knows when
// the node has stopped, and when a snapshot without a Position was taken. The parameter "snapshot" may be nil.
func (all chains) warnOfEnds(log *slog.Logger, goal Point, snapshot *Position, ownLog uint32) {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		c := all[id]
		// A node that is restored from a snapshot begins a new log, and may have archived a segment of it during this start.
		if snapshot != nil && id == ownLog && id != snapshot.Log && c.first.Created > goal.Time {
			continue
		}
		if c.first.First > 1 && !all.continues(c.first) && (snapshot == nil || !snapshot.reaches(c.first)) {
			log.Warn("The archive lacks the beginning of a commit log. Writes are missing if the snapshot is older than the first segment",
				slog.Time("first_segment", time.UnixMicro(c.first.Created).UTC()))
		}
		// A segment that was begun after the goal follows all writes that the goal needs. The restoring node may just have archived one.
		if c.last.Records > 0 && c.restorable < goal.Until && c.last.Created <= goal.Time {
			log.Warn("The archive has no write after the point in time. Writes are missing if the node took any after the last segment",
				slog.Time("last_segment", time.UnixMicro(c.last.Created).UTC()))
		}
	}
}

// forgetUnnamed ends the chain of the segments that older versions have written.
func (all chains) forgetUnnamed(log *slog.Logger, goal Point) {
	chains{0: all[0]}.warnOfEnds(log, goal, nil, 0)
	delete(all, 0)
}

// reaches reports whether a segment is of the snapshot's log, and no record lies between the snapshot and the segment.
func (p *Position) reaches(s commitlog.ArchivedSegment) bool {
	return s.Log == p.Log && s.First <= p.Sequence+1
}

// BeginsLate reports whether the archive's segments of a snapshot's log all begin later than the snapshot ends. The writes in between are
// then in neither. It leaves it to Restore to report segments that cannot be read.
func BeginsLate(fsys vfs.FS, snapshot *Position, segments iter.Seq2[string, error]) (late bool) {
	for name, err := range segments {
		var s commitlog.ArchivedSegment
		if err == nil {
			s, err = commitlog.ReadSegment(fsys, name, func(commitlog.Record) error { return nil })
		}
		if err != nil || snapshot.reaches(s) {
			return false
		}
		late = late || s.Log == snapshot.Log
	}
	return late
}
