package snapshot_test

import (
	"errors"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/storage/internal/tabletest"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// TestTake takes a snapshot, lists it, and refuses its tag a second time.
func TestTake(t *testing.T) {
	x := tabletest.New(t, false)
	x.Flushed(1, 1)
	k := &snapshot.Keeper{Root: x.Root, Tables: x.Set, Links: throttle.New(0)}
	o := snapshot.Options{SkipFlush: true, Now: time.Unix(1000, 0)}
	x.Must(k.Take(t.Context(), "s", o, x.Store.ID))
	if all, err := k.List(); err != nil || len(all) != 1 || !all[0].Created.Equal(o.Now) || all[0].TablesFreed != 0 {
		t.Errorf("%+v, %v", all, err)
	}
	if err := k.Take(t.Context(), "s", o, x.Store.ID); !errors.Is(err, snapshot.ErrExists) {
		t.Errorf("the same tag again: %v", err)
	}
}
