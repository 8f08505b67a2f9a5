package archive

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
)

// An archive holds more than the writes that led to the state at a point in time. It also holds the writes that a TRUNCATE has removed,
// those that an earlier restore has left out, and those that the restored snapshot already has. A timeline tells them apart.

// Point is a point in time.
type Point struct {
	// Until is the greatest timestamp of a write that belongs to the point, in the unit of the clients. Time is the same point in Unix
	// microseconds. Both are math.MaxInt64 for the end of the archive.
	Until int64 `json:"until"`
	Time  int64 `json:"time"`
}

// Emptying says that a table was truncated or dropped at the time At, in Unix microseconds.
type Emptying struct {
	Table schema.UUID
	At    int64
}

// Fork says that a restore at the time At, in Unix microseconds, has returned a node to an earlier point. The writes between the two
// times are an abandoned branch, as when PostgreSQL begins a new timeline.
type Fork struct {
	At int64 `json:"at"`
	To Point `json:"to"`
	// Kept lists the tables that held later writes at that time, because the operator had not returned them to a snapshot.
	Kept []schema.UUID `json:"kept,omitempty"`
}

// Events is the node's own record of what has happened to its tables. The node keeps it in a table, so it is in the archive too.
type Events interface {
	// Find returns the events that a mutation records.
	Find(*request.Mutation) ([]Emptying, []Fork)
	// Knows reports whether the node's present data date from after an emptying, as far as its record tells.
	Knows(Emptying) bool
	NoteEmptying(Emptying) error
	NoteFork(Fork) error
}

// Position says where in its node's commit log a snapshot was taken. The snapshot has the effect of all records up to Sequence.
type Position struct {
	Log      uint32 `json:"log"`
	Sequence uint64 `json:"sequence"`
	Time     int64  `json:"time"` // Unix microseconds
	// Newest holds the greatest timestamp in each table. If a restored table falls short of it, its files are from another snapshot.
	Newest map[schema.UUID]int64 `json:"newest"`
}

// logID tells the commit logs in an archive apart. Versions before 0.2.0 do not name their logs, which get negative numbers here.
type logID int64

// place locates a record in an archive. The id of the segment is set only in a log without a name, whose sequence numbers may begin again.
type place struct {
	log               logID
	segment, sequence uint64
}

// placed is an event with the place of its record.
type placed[E any] struct {
	event E
	place
}

// segmentEvents holds the events in one segment. Their places have only the sequence number.
type segmentEvents struct {
	emptyings []placed[Emptying]
	forks     []placed[Fork]
}

func (s *segmentEvents) collect(events Events, ms []request.Mutation, sequence uint64) {
	for i := range ms {
		if events == nil || ms[i].Table == nil {
			continue
		}
		emptyings, forks := events.Find(&ms[i])
		for _, e := range emptyings {
			s.emptyings = append(s.emptyings, placed[Emptying]{e, place{sequence: sequence}})
		}
		for _, f := range forks {
			s.forks = append(s.forks, placed[Fork]{f, place{sequence: sequence}})
		}
	}
}

// timeline decides which records of an archive lead to the state at a point in time. It is filled by one pass over the archive.
type timeline struct {
	goal Point
	// lives holds the creation times of the first and the last segment of each log.
	lives     map[logID][2]int64
	emptyings map[schema.UUID][]placed[Emptying]
	// forks is ordered from the latest to the earliest, once finish was called.
	forks []placed[Fork]
	// starts holds the place up to which the restored snapshot has the records of a table. It lacks the tables for which that is unknown.
	starts map[schema.UUID]place
}

func newTimeline(goal Point) *timeline {
	return &timeline{goal: goal, lives: map[logID][2]int64{}, emptyings: map[schema.UUID][]placed[Emptying]{}, starts: map[schema.UUID]place{}}
}

// add enters a segment and the events in its records. The result is the place of the segment's first record.
func (t *timeline) add(s commitlog.ArchivedSegment, unnamed logID, found segmentEvents) place {
	first := place{log: logID(s.Log), sequence: s.First}
	if s.Log == 0 {
		first.log, first.segment = unnamed, s.ID
	}
	life, known := t.lives[first.log]
	if !known {
		life[0] = s.Created
	}
	t.lives[first.log] = [2]int64{min(life[0], s.Created), max(life[1], s.Created)}
	for _, e := range found.emptyings {
		e.log, e.segment = first.log, first.segment
		t.emptyings[e.event.Table] = append(t.emptyings[e.event.Table], e)
	}
	for _, f := range found.forks {
		f.log, f.segment = first.log, first.segment
		t.forks = append(t.forks, f)
	}
	return first
}

// before reports whether a record precedes another one in the life of a node. A log precedes the logs that began after its end. Logs that
// were written side by side belong to different nodes, so neither says anything about the other.
func (t *timeline) before(a, b place) bool {
	if a.log == b.log {
		return cmp.Or(cmp.Compare(a.segment, b.segment), cmp.Compare(a.sequence, b.sequence)) < 0
	}
	earlier, known := t.lives[a.log]
	return known && earlier[1] < t.lives[b.log][0]
}

// finish must be called after the last call of add. It drops the events that do not lead to the goal.
func (t *timeline) finish() {
	t.forks = originals(t, t.forks, func(f Fork) int64 { return f.At })
	slices.SortFunc(t.forks, func(a, b placed[Fork]) int { return cmp.Compare(b.event.At, a.event.At) })
	for id, list := range t.emptyings {
		t.emptyings[id] = slices.DeleteFunc(originals(t, list, func(e Emptying) int64 { return e.At }), func(e placed[Emptying]) bool {
			limit, leads := t.limit(e.place, id)
			return !leads || e.event.At > limit.Time
		})
	}
}

// originals returns a list without the copies of its events. A restore makes such copies, because it logs the records that it applies.
func originals[E any](t *timeline, list []placed[E], timeOf func(E) int64) (out []placed[E]) {
	byTime := map[int64][]place{}
	for _, e := range list {
		byTime[timeOf(e.event)] = append(byTime[timeOf(e.event)], e.place)
	}
	for _, e := range list {
		if !slices.ContainsFunc(byTime[timeOf(e.event)], func(other place) bool { return t.before(other, e.place) }) {
			out = append(out, e)
		}
	}
	return out
}

// limit returns the point up to which a table's writes at some place lead to the goal. It walks back from the goal, and each fork on the
// way moves the limit to the point of its restore. The result "leads" is false on a branch that began only after the limit.
func (t *timeline) limit(at place, table schema.UUID) (limit Point, leads bool) {
	limit = t.goal
	for i := range t.forks {
		switch f := &t.forks[i]; {
		case t.before(at, f.place):
			if f.event.At <= limit.Time && f.event.To.Time < limit.Time && !slices.Contains(f.event.Kept, table) {
				limit = f.event.To
			}
		case t.before(f.place, at):
			return limit, f.event.At <= limit.Time
		}
	}
	return limit, true
}

// abandoned reports whether earlier restores have left out, in all tables, the writes at some place that are later than a timestamp.
func (t *timeline) abandoned(at place, timestamp int64) bool {
	tables := []schema.UUID{{}} // the zero id stands for the tables that no fork has kept
	for _, f := range t.forks {
		tables = append(tables, f.event.Kept...)
	}
	return !slices.ContainsFunc(tables, func(id schema.UUID) bool {
		limit, _ := t.limit(at, id)
		return limit.Until > timestamp
	})
}

// inSnapshot reports whether the restored snapshot is known to have the effect of a record on a table.
func (t *timeline) inSnapshot(at place, table schema.UUID) bool {
	start, known := t.starts[table]
	return known && (at == start || t.before(at, start))
}

// emptied reports whether a table was emptied between a record and the goal.
func (t *timeline) emptied(at place, table schema.UUID) bool {
	for _, e := range slices.Backward(t.emptyings[table]) {
		if t.before(at, e.place) {
			return true
		}
	}
	return false
}
