package storage

import (
	"errors"
	"math/rand/v2"
	"path"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

func schemaAt(epoch uint64, tables ...*schema.Table) *schema.Snapshot {
	s := snapshotOf(tables...)
	s.Epoch = epoch
	return s
}

func openAt(t *testing.T, o Options, s *schema.Snapshot) (*Engine, Stats) {
	t.Helper()
	e, err := Open("/d", o)
	errorsOf(t, err)
	stats, err := e.Replay(s)
	errorsOf(t, err)
	return e, stats
}

// withTwoRows returns an engine at epoch 5 in which the second table has one row in an SSTable and one in the log.
func withTwoRows(t *testing.T, o Options, other, table *schema.Table) *Engine {
	e, _ := openAt(t, o, schemaAt(5, other, table))
	mustApply(t, e, kv(table, 1, 1, 7, 1))
	mustFlush(t, e)
	mustApply(t, e, kv(table, 1, 2, 7, 1))
	return e
}

// TestWaitingJournalIsCut checks that the node hears of the loss, and only then.
func TestWaitingJournalIsCut(t *testing.T) {
	other, table := kvTable("a"), kvTable("b")
	for _, harm := range []string{"none", "cut", "deleted"} {
		lost := false
		o := Options{FS: vfs.NewMem(), LogLost: func() error { lost = true; return nil }}
		errorsOf(t, withTwoRows(t, o, other, table).Close())
		e, _ := openAt(t, o, schemaAt(4, other))
		errorsOf(t, e.Close())
		name := waitingPath(e.dir, table.ID)
		whole, err := vfs.ReadFile(o.FS, name, 1<<20)
		switch errorsOf(t, err); harm {
		case "cut":
			errorsOf(t, vfs.WriteFile(o.FS, name, whole[:len(whole)-3]))
		case "deleted":
			errorsOf(t, o.FS.Remove(name))
		}
		e, _ = openAt(t, o, schemaAt(6, other, table))
		if errorsOf(t, e.Close()); lost != (harm != "none") {
			t.Errorf("harm %s: a loss is told: %t", harm, lost)
		}
	}
}

// TestOlderSchema starts with a schema that lacks a table although nobody has dropped it. Its rows must be there when
// the schema has it again, however much was written meanwhile.
func TestOlderSchema(t *testing.T) {
	other, table := kvTable("a"), withIndex(kvTable("b"))
	for _, v := range []struct {
		name              string
		generation, epoch uint64
		unrecorded        bool
	}{{"older", 0, 4, false}, {"recovered log", 1, 9, false}, {"folder of an earlier version", 0, 9, true}} {
		for _, restart := range []bool{false, true} {
			o := Options{FS: vfs.NewMem(), SegmentSize: minSegment}
			errorsOf(t, withTwoRows(t, o, other, table).Close())
			if v.unrecorded {
				errorsOf(t, o.FS.Remove(path.Join("/d", manifest.RunName)))
			}
			o.Generation = v.generation
			e, _ := openAt(t, o, schemaAt(v.epoch, other))
			for i := range 300 {
				mustApply(t, e, kv(other, i, 1, 1, 1))
			}
			errorsOf(t, errors.Join(e.Drain(t.Context()), e.Close()))
			e, stats := openAt(t, o, schemaAt(10, other))
			if len(stats.Waiting) != 2 {
				t.Errorf("%s: the start names %v", v.name, stats.Waiting)
			}
			if !restart {
				e.SetSchema(schemaAt(11, other, table))
			}
			for i := range 2 {
				if restart || i > 0 {
					errorsOf(t, e.Close())
					if e, stats = openAt(t, o, schemaAt(11, other, table)); len(stats.Waiting) > 0 {
						t.Errorf("%s: %v still wait", v.name, stats.Waiting)
					}
				}
				harness.Await(t, "the index is built", func() bool { return e.IndexBuilt(table.ID, table.Indexes[0].Name) })
				if all, indexed := values(t, e, table), withValue(t, e, table, 7); all != "1/1=7 1/2=7" || indexed != all {
					t.Errorf("%s, restart %v, look %d: rows %q, by the index %q", v.name, restart, i, all, indexed)
				}
			}
			errorsOf(t, e.Close())
		}
	}
}

// TestSchemaStepsBack gives a running engine a schema that lacks a table and does not follow from the previous one.
func TestSchemaStepsBack(t *testing.T) {
	other, table := kvTable("a"), kvTable("b")
	for generation, epoch := range []uint64{4, 9} {
		e := withTwoRows(t, Options{FS: vfs.NewMem()}, other, table)
		e.SetGeneration(uint64(generation))
		e.SetSchema(schemaAt(epoch, other))
		e.SetSchema(schemaAt(10, other))
		if slices.Contains(e.Tables(), table) { // moves would ask other nodes for it
			t.Errorf("generation %d: the engine lists a table that the schema lacks", generation)
		}
		e.SetSchema(schemaAt(11, other, table))
		if got := values(t, e, table); got != "1/1=7 1/2=7" {
			t.Errorf("generation %d: rows %q", generation, got)
		}
		errorsOf(t, e.Close())
	}
}

// TestDropWhileDown checks that a DROP which the engine has not seen removes the files, and that no row returns to a
// new table with the same id.
func TestDropWhileDown(t *testing.T) {
	other, table := kvTable("a"), withIndex(kvTable("b"))
	mem := vfs.NewMem()
	e := withTwoRows(t, Options{FS: mem, Sync: SyncBatch}, other, table)
	o := Options{FS: mem.CrashClone(rand.New(rand.NewPCG(1, 1)))}
	errorsOf(t, e.Close())
	e, stats := openAt(t, o, schemaAt(6, other))
	if left, _ := sstable.List(o.FS, folder.Dir("/d", table)); len(left) > 0 || len(stats.Waiting) > 0 {
		t.Errorf("%v are left, %v wait", left, stats.Waiting)
	}
	e.SetSchema(schemaAt(7, other, table))
	errorsOf(t, e.Close())
	e, _ = openAt(t, o, schemaAt(7, other, table))
	if got := values(t, e, table); got != "" {
		t.Errorf("%q are back", got)
	}
	errorsOf(t, e.Close())
}
