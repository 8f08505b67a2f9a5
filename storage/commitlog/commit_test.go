package commitlog

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

const syncTime = 8 * time.Millisecond

// startSlowLog returns a log in the mode Batch whose syncs take syncTime, and the count of its syncs.
func startSlowLog(t *testing.T) (*Log, *atomic.Int64) {
	syncs := new(atomic.Int64)
	l, _, _ := open(t, &vfs.Faulty{FS: newMem(t), Hook: func(op vfs.Op, _ string) error {
		if op == vfs.OpSync {
			syncs.Add(1)
			time.Sleep(syncTime)
		}
		return nil
	}}, Options{Mode: Batch})
	l.Start()
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	return l, syncs
}

func appendOne(t *testing.T, l *Log) Commit {
	_, c, err := l.Append([]byte("record"))
	if err != nil {
		t.Error(err)
	}
	return c
}

func TestSyncBeginsWhenSomebodyWaits(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		l, syncs := startSlowLog(t)
		first := appendOne(t, l)
		if time.Sleep(DefaultPeriod / 2); first.Done() || l.Tail() != first {
			t.Error("a record is synced although nobody waits")
		}
		if time.Sleep(DefaultPeriod); !first.Done() || !l.Tail().Done() {
			t.Error("a record is not synced after the period")
		}
		// A callback may append and wait, which the syncer itself could not.
		before, ended := syncs.Load(), make(chan error)
		appendOne(t, l).Then(func(error) { ended <- appendOne(t, l).Wait() })
		if err := <-ended; err != nil || l.Tail().Wait() != nil || syncs.Load() != before+2 {
			t.Errorf("two records take %d syncs: %v", syncs.Load()-before, err)
		}
	})
}

// TestWritersShareSyncs lets writers come back one after another, as they do over a network.
func TestWritersShareSyncs(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const writers, rounds = 16, 20
		l, syncs := startSlowLog(t)
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				for range rounds {
					time.Sleep(time.Duration(i) * syncTime / 8 / writers)
					if err := appendOne(t, l).Wait(); err != nil {
						t.Error(err)
					}
				}
			})
		}
		if all.Wait(); syncs.Load() > rounds+3 {
			t.Errorf("%d rounds take %d syncs", rounds, syncs.Load())
		}
	})
}

func TestAppendWaitsForNoSync(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		l, _ := startSlowLog(t)
		appendOne(t, l).Then(func(error) {})
		time.Sleep(syncTime / 2)
		begun, record := time.Now(), make([]byte, maxBuffered/8)
		for range 10 {
			if _, _, err := l.Append(record); err != nil || time.Since(begun) > 0 {
				t.Fatalf("an append has taken %v: %v", time.Since(begun), err)
			}
		}
	})
}
