package stall

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/event"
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

// eventLog is a log handler that passes on the events of its records.
type eventLog struct {
	slog.Handler
	events chan event.Event
}

func (eventLog) Enabled(context.Context, slog.Level) bool { return true }

func (l eventLog) Handle(ctx context.Context, _ slog.Record) error {
	l.events <- event.Of(ctx)
	return nil
}

// TestHitches checks that a series of failed or slow operations gets one event with an end, and does not make the node sick.
func TestHitches(t *testing.T) {
	for _, c := range []struct {
		err   error
		delay time.Duration
		cause string
	}{
		{err: syscall.EIO, cause: syscall.EIO.Error()},
		{delay: time.Second, cause: "syncs of the log take more than 600ms"},
		{err: syscall.ENOENT},
		{delay: 300 * time.Millisecond},
	} {
		harness.Bubble(t, func(t *testing.T) {
			log := eventLog{events: make(chan event.Event, 20)}
			w := New(slog.New(log))
			defer w.Close()
			disk := w.Wrap(&vfs.Faulty{FS: vfs.NewMem(), Hook: func(vfs.Op, string) error {
				time.Sleep(c.delay)
				return c.err
			}})
			for range 5 {
				_ = disk.SyncDir(".")
				time.Sleep(time.Second)
			}
			if time.Sleep(hitchGap); c.cause != "" {
				if began, ended := <-log.events, <-log.events; began.Cause != c.cause || ended.Kind != event.Well {
					t.Errorf("%+v: the events are %+v and %+v", c, began, ended)
				}
			}
			if len(log.events) > 0 || w.Status() != (Status{}) || w.ticking.Load() {
				t.Errorf("%+v: %d further events, %+v, ticking: %v", c, len(log.events), w.Status(), w.ticking.Load())
			}
		})
	}
}
