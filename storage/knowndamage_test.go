package storage

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

func TestKnownDamage(t *testing.T) {
	table, mem := kvTable("a"), vfs.NewMem()
	record := smallfile.DamagedSSTables.Path("/d")
	e, _ := mustOpen(t, "/d", Options{FS: mem}, table)
	restart := func(wantDamaged int) {
		t.Helper()
		errorsOf(t, e.Close())
		e, _ = mustOpen(t, "/d", Options{FS: mem}, table)
		e.RecallDamage()
		if got := len(e.Damaged()); got != wantDamaged {
			t.Errorf("%d tables are known to be damaged, want %d", got, wantDamaged)
		}
	}
	mark := func() {
		e.compactions.MarkDamaged(table.ID, "nb-1-big")
		errorsOf(t, e.SaveDamage())
	}
	mustApply(t, e, kv(table, 1, 1, 1, 1))
	mustFlush(t, e)
	restart(0)
	mark()
	restart(1)
	errorsOf(t, vfs.WriteFile(mem, record, []byte("spoilt")))
	restart(0)
	mark()
	errorsOf(t, errors.Join(e.Salvage(t.Context(), table.ID), e.SaveDamage()))
	if _, err := mem.Stat(record); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the record outlasts the damage: %v", err)
	}
	restart(0)
}
