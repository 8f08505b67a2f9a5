package storage

import (
	"fmt"
	"path"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/vfs"
)

// manyTables is the number of tables above which a record of the run names only the changes.
const manyTables = 250

// TestLongRun changes a schema with many tables. Each record must be short and give the whole Run. An earlier release,
// which reads only the last record, must never take a table for dropped that only waits.
func TestLongRun(t *testing.T) {
	var tables []*schema.Table
	for i := range manyTables + 20 {
		tables = append(tables, kvTable(fmt.Sprint("t", i)))
	}
	o := Options{FS: vfs.NewMem()}
	e, _ := openAt(t, o, schemaAt(10, tables[:manyTables+10]...))
	defer func() { errorsOf(t, e.Close()) }()
	for _, step := range []struct {
		epoch         uint64
		listed, named int // the tables of the schema, and of the Run
		short         bool
	}{{11, 11, 11, true}, {12, 20, 20, true}, {13, 19, 20, true}, {14, 19, 19, true}, {5, 10, 10, false}, {6, 11, 11, true}} {
		e.SetSchema(schemaAt(step.epoch, tables[:manyTables+step.listed]...))
		run, err := manifest.LastRun(o.FS, "/d")
		errorsOf(t, err)
		if run.Epoch != step.epoch || run.Tables.Len() != manyTables+step.named || !run.Had(tables[manyTables+step.named-1].ID) {
			t.Errorf("%+v: epoch %d with %d tables", step, run.Epoch, run.Tables.Len())
		}
		records, err := commitlog.ReadJournal(o.FS, path.Join("/d", manifest.RunName))
		errorsOf(t, err)
		if size := len(records[len(records)-1]); size < 200 != step.short {
			t.Errorf("%+v: a record of %d bytes", step, size)
		}
	}
}

// TestTruncationInLongRun checks that a short record holds a truncation, and leaves the tables as they are.
func TestTruncationInLongRun(t *testing.T) {
	var tables []*schema.Table
	for i := range manyTables + 1 {
		tables = append(tables, kvTable(fmt.Sprint("t", i)))
	}
	o := Options{FS: vfs.NewMem()}
	e, _ := openAt(t, o, schemaAt(10, tables...))
	defer func() { errorsOf(t, e.Close()) }()
	for _, table := range tables[:3] {
		errorsOf(t, e.Truncate(table.ID, nil))
		run, err := manifest.LastRun(o.FS, "/d")
		errorsOf(t, err)
		want := manifest.Truncation{Table: table.ID, Seq: e.manifest.Entry(table.ID).Truncated}
		if run.Truncation != want || run.Tables.Len() != len(tables) || !run.Had(table.ID) {
			t.Errorf("%s: %+v with %d tables, want %+v", table.Name, run.Truncation, run.Tables.Len(), want)
		}
		records, err := commitlog.ReadJournal(o.FS, path.Join("/d", manifest.RunName))
		errorsOf(t, err)
		if size := len(records[len(records)-1]); size > 100 {
			t.Errorf("%s: a record of %d bytes", table.Name, size)
		}
	}
}
