package storage

import (
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestBusyStores checks that the maintenance loop looks at a table only while it has something to flush, or a period.
func TestBusyStores(t *testing.T) {
	quiet, written, timed := kvTable("a"), kvTable("b"), kvTable("c")
	timed.Options.MemtableFlushPeriodMs = 3_600_000
	e, _ := openAt(t, Options{FS: vfs.NewMem()}, schemaAt(1, quiet, written, timed))
	defer func() { errorsOf(t, e.Close()) }()
	want := func(n int) {
		t.Helper()
		if got := len(e.tables.Busy()); got != n {
			t.Fatalf("%d busy stores, want %d", got, n)
		}
	}
	for range 2 {
		want(1)
		mustApply(t, e, kv(written, 1, 1, 1, 1))
		want(2)
		mustFlush(t, e)
	}
	e.SetSchema(schemaAt(2, quiet, written))
	want(0)
}
