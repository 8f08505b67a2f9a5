package stall

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// slowFile returns a watched file whose reads and syncs take the given time.
func slowFile(t *testing.T, name string, delay time.Duration) (*Watch, vfs.File) {
	w := New(slog.New(slog.DiscardHandler))
	t.Cleanup(w.Close)
	f, err := w.Wrap(&vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, _ string) error {
		if op == vfs.OpSync || op == vfs.OpRead {
			time.Sleep(delay)
		}
		return nil
	}}).Create(name)
	if err != nil {
		t.Fatal(err)
	}
	return w, f
}

// TestRelapses checks that each relapse is reported for longer, and that a sound and idle disk is no longer checked.
func TestRelapses(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		w, f := slowFile(t, "commit.log", 2*time.Second)
		for _, hold := range []time.Duration{firstHold, 2 * firstHold} {
			_ = f.Sync()
			if time.Sleep(hold - time.Second); !strings.Contains(w.Status().Fault, "syncs of the log") {
				t.Fatalf("within the hold of %v: %+v", hold, w.Status())
			}
			if time.Sleep(2 * time.Second); w.Status() != (Status{Doubted: true}) {
				t.Fatalf("after the hold of %v: %+v", hold, w.Status())
			}
		}
		if time.Sleep(doubtTime); w.Status() != (Status{}) || w.ticking.Load() {
			t.Errorf("in the end: %+v, ticking: %v", w.Status(), w.ticking.Load())
		}
	})
}

// TestBusyIsNotStalled checks that neither the long sync of an SSTable nor reads that always overlap count as a stall.
func TestBusyIsNotStalled(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		w, f := slowFile(t, "Data.db", 10*time.Second)
		if _ = f.Sync(); w.Status() != (Status{}) {
			t.Errorf("after a long sync: %+v", w.Status())
		}
		w, f = slowFile(t, "Data.db", 200*time.Millisecond)
		var readers sync.WaitGroup
		for range 100 {
			readers.Go(func() { _, _ = f.ReadAt(nil, 0) })
			time.Sleep(70 * time.Millisecond)
		}
		if readers.Wait(); w.Status() != (Status{}) {
			t.Errorf("after many reads: %+v", w.Status())
		}
	})
}
