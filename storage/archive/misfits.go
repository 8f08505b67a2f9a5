package archive

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// An archive holds no schema. So a node that was restored from a snapshot lacks the tables and columns that were created since.

// SchemaError says that a restore needs writes for which the node has no table or no column.
type SchemaError struct {
	// Lacks describes what the node lacks.
	Lacks []string
	// Restorable is the latest point in time that lies before those writes, as a timestamp of writes.
	Restorable int64
}

// Error implements error.
func (e *SchemaError) Error() string {
	return "the archive has writes to what the node's schema lacks: " + strings.Join(e.Lacks, ", ")
}

// misfit stands for the writes in one segment that are for a table which the node lacks, or for columns which the table lacks.
type misfit struct {
	table schema.UUID
	// oldest is the lowest timestamp of the writes, and last is the place of the last one.
	oldest int64
	last   place
}

// segmentMisfits holds the misfits of one segment, by table. Their places have only the sequence number.
type segmentMisfits map[schema.UUID]misfit

// collect notes the misfits among the mutations of a record, except those after the goal. The list "ids" has the ids of their tables.
func (all segmentMisfits) collect(ms []request.Mutation, ids []schema.UUID, sequence uint64, goal Point) {
	for i := range ms {
		t := ms[i].Table
		if t != nil && schema.IsSystem(t.Keyspace) {
			continue
		}
		timestamp, column := newestOf(&ms[i])
		if t != nil && column < t.NextColumn || timestamp > goal.Until {
			continue
		}
		if earlier, found := all[ids[i]]; found {
			timestamp = min(timestamp, earlier.oldest)
		}
		all[ids[i]] = misfit{ids[i], timestamp, place{sequence: sequence}}
	}
}

// appendTo appends the misfits to a list. The parameter "first" is the place of the segment's first record.
func (all segmentMisfits) appendTo(list []misfit, first place) []misfit {
	for _, m := range all {
		m.last.log, m.last.segment = first.log, first.segment
		list = append(list, m)
	}
	return list
}

// checkSchema returns a *SchemaError if one of the misfits belongs to the state at the goal. It lets a repeated restore pass, so that a
// node whose settings still name the archive can always start.
func (r *restore) checkSchema(all []misfit) error {
	if r.repeated || r.to.AcceptGaps {
		return nil
	}
	e := &SchemaError{Restorable: r.goal.Until}
	for _, m := range all {
		limit, leads := r.line.limit(m.last, m.table)
		if !leads || m.oldest > limit.Until || r.line.emptied(m.last, m.table) || r.precedesSnapshot(m.last) {
			continue
		}
		what := fmt.Sprintf("the table with the id %s", m.table)
		if t := r.to.Table(m.table); t != nil {
			what = fmt.Sprintf("a column of %s.%s", t.Keyspace, t.Name)
		}
		e.Lacks, e.Restorable = append(e.Lacks, what), min(e.Restorable, m.oldest-1)
	}
	if slices.Sort(e.Lacks); len(e.Lacks) == 0 {
		return nil
	}
	e.Lacks = slices.Compact(e.Lacks)
	return e
}

// precedesSnapshot reports whether a record is known to be older than the restored snapshot. If the snapshot lacks the record's table, that
// table had been dropped.
func (r *restore) precedesSnapshot(at place) bool {
	p := r.to.Snapshot
	if p == nil {
		return false
	}
	start := place{log: logID(p.Log), sequence: p.Sequence}
	return at == start || r.line.before(at, start)
}
