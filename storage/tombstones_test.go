package storage

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestTombstoneLimits reads a partition with many deleted rows, and one with a deleted range: as rows and as an answer
// to another node, from memory and from disk.
func TestTombstoneLimits(t *testing.T) {
	table := kvTable("a")
	table.Options.GCGraceSeconds = 1000
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Tombstones: reading.TombstoneLimits{Warn: 3, Fail: 8}}, table)
	defer e.Close()
	deletion := func(c int, local int64) request.Mutation {
		return put(table, int32Value(1), [][]byte{int32Value(c)}, row.Cell{Column: 3, Timestamp: int64(c), Local: local})
	}
	for c := range 10 {
		mustApply(t, e, deletion(c, 5000), deletion(c+20, 2000)) // the later ones can be purged
	}
	for c := range 40 {
		mustApply(t, e, kv(table, 1, 100+c, c, 1))
	}
	var b request.Builder
	b.Reset(table, int32Value(1), token.Murmur3{}.Token(int32Value(1)))
	b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{int32Value(100)}, Inclusive: true}, End: row.Bound{Values: [][]byte{int32Value(130)}}},
		row.Deletion{Timestamp: 9, Local: 5000})
	mustApply(t, e, b.Mutation())
	const some = "Read 0 live rows and 5 tombstone cells for query SELECT * FROM ks.a WHERE p = 1 AND c >= 0 AND c < 5 ALLOW FILTERING; " +
		"token -4069959284402364209 (see tombstone_warn_threshold)"
	for range 2 {
		for _, v := range []struct {
			from, to  int
			note, err string
		}{
			{0, 3, "", ""}, {0, 5, some, ""}, {20, 30, "", ""}, {100, 140, "", ""},
			{0, 10, "Read 0 live rows and 9 tombstone", "Scanned over 9 tombstones during query 'SELECT * FROM ks.a WHERE p = 1 AND c >= 0 AND c < 10 ALLOW " +
				"FILTERING' (last scanned row token was -4069959284402364209 and partion key was ((1), 8)); query aborted"},
		} {
			for _, way := range []string{"rows", "answer"} {
				r := &request.Read{
					Table: table, Keys: [][]byte{int32Value(1)}, Now: 5100, Notes: new(request.Notes).Open(),
					Slices: []row.Slice{{Start: row.Bound{Values: [][]byte{int32Value(v.from)}, Inclusive: true}, End: row.Bound{Values: [][]byte{int32Value(v.to)}}}},
				}
				var err error
				if way == "answer" {
					_, err = e.Answer(context.Background(), nil, r)
				} else {
					err = walk(t, e, r)
				}
				notes := strings.Join(r.Notes.Take(), "\n")
				if v.note == "" && notes != "" || !strings.HasPrefix(notes, v.note) {
					t.Errorf("%s %d to %d: %q, want %q", way, v.from, v.to, notes, v.note)
				}
				known, ok := errors.AsType[*reading.TombstonesError](err)
				if v.err == "" && err != nil || v.err != "" && (!ok || known.Error() != v.err || known.Reason() != cql.ReasonTooManyTombstones) {
					t.Errorf("%s %d to %d: %v, want %q", way, v.from, v.to, err, v.err)
				}
			}
		}
		mustFlush(t, e)
	}
}

// walk reads all rows.
func walk(t *testing.T, e *Engine, r *request.Read) error {
	t.Helper()
	it, err := e.Read(context.Background(), r)
	if err != nil {
		return err
	}
	defer it.Close()
	for it.NextPartition() {
		for it.NextRow() != nil {
		}
	}
	return it.Err()
}
