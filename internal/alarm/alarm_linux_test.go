package alarm

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// running returns an Alarm that runs until "end" is called.
func running(t *testing.T) (a *Alarm, end func()) {
	a = new(Alarm)
	ctx, cancel := context.WithCancel(t.Context())
	var run sync.WaitGroup
	run.Go(func() { a.Run(ctx) })
	end = func() {
		cancel()
		run.Wait()
	}
	t.Cleanup(end)
	harness.Await(t, "the alarm runs", a.free.Load)
	return a, end
}

// TestFires lets each call follow one that was stopped just when it became due. No call may be lost or early.
func TestFires(t *testing.T) {
	a, _ := running(t)
	for i := range 200 {
		stopOld := a.Set(time.Duration(1+i*50), func() {})
		stopOld()
		wait, begun, fired := time.Duration(1+i)*time.Microsecond, time.Now(), make(chan time.Duration)
		if a.Set(wait, func() { fired <- time.Since(begun) }) == nil {
			t.Fatal("the alarm is not free")
		}
		stopOld()
		select {
		case took := <-fired:
			if took < wait {
				t.Fatalf("fired after %v of %v", took, wait)
			}
		case <-time.After(harness.Patience):
			t.Fatalf("call %d is lost", i)
		}
	}
}

func TestServesOneCaller(t *testing.T) {
	never := func() { t.Error("a call has fired") }
	if new(Alarm).Set(1, never) != nil {
		t.Error("an alarm that does not run took a call")
	}
	a, _ := running(t)
	if a.Set(0, never) != nil {
		t.Error("a wait of 0 would stop the timerfd")
	}
	stop := a.Set(time.Hour, never)
	if a.Set(1, never) != nil {
		t.Error("an alarm in use took a call")
	}
	stop()
	if a.Set(time.Hour, never) == nil {
		t.Error("a stopped alarm took no call")
	}
}

func TestCallOutlivesRun(t *testing.T) {
	a, end := running(t)
	var fired atomic.Bool
	a.Set(50*time.Millisecond, func() { fired.Store(true) })
	end()
	harness.Await(t, "the call fires", fired.Load)
	if a.Set(1, func() {}) != nil {
		t.Error("an alarm that has ended took a call")
	}
}
