package session

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestScansTakeTurns checks the limit of concurrent reads, that long ones let others run, and that cancelled ones stop
// waiting.
func TestScansTakeTurns(t *testing.T) { synctest.Test(t, scansTakeTurns) }

func scansTakeTurns(t *testing.T) {
	s := newScans(0)
	var running, most atomic.Int32
	run := func(d time.Duration) time.Duration {
		began := time.Now()
		turn, err := s.enter(t.Context(), time.Hour, nil)
		if err != nil {
			t.Error(err)
			return 0
		}
		defer turn.leave()
		for used := time.Duration(0); used < d; {
			if turn.over {
				t.Error("runs out of turn")
			}
			n := running.Add(1)
			for old := most.Load(); n > old && !most.CompareAndSwap(old, n); old = most.Load() {
			}
			time.Sleep(100 * time.Microsecond)
			used += 100 * time.Microsecond
			running.Add(-1)
			if err := turn.Err(); err != nil {
				t.Error(err)
			}
		}
		return time.Since(began)
	}
	var wg sync.WaitGroup
	for range 2 * cap(s.slots) {
		wg.Go(func() { run(100 * time.Millisecond) })
	}
	time.Sleep(5 * time.Millisecond)
	short := run(time.Millisecond)
	began := time.Now()
	wg.Wait()
	if long := time.Since(began); short > long/2 {
		t.Errorf("a short read took %s while long ones took %s more", short, long)
	}
	if most.Load() > int32(cap(s.slots)) {
		t.Errorf("%d ran at once, the limit is %d", most.Load(), cap(s.slots))
	}

	var all []*turn
	for range cap(s.slots) {
		turn, err := s.enter(t.Context(), time.Hour, nil)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, turn)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	turn, err := s.enter(ctx, time.Hour, nil)
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v", err)
	}
	turn.leave()
	for _, turn := range all {
		turn.leave()
	}
	if len(s.slots) != cap(s.slots) || s.waiting.Load() != 0 {
		t.Errorf("%d of %d slots, %d wait", len(s.slots), cap(s.slots), s.waiting.Load())
	}
}

// TestLoans checks that a scan borrows only idle processors, and the last one only on a quiet node.
func TestLoans(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	s := newScans(0)
	borrow := func(l *loan, most, want int) {
		t.Helper()
		if got := l.Borrow(most); got != want {
			t.Errorf("borrowed %d of %d, want %d", got, most, want)
		}
	}
	a, b, turnless := &loan{s: s}, &loan{s: s}, &loan{s: s, turnless: true}
	borrow(turnless, 9, 3)
	turnless.Return()
	if _, err := s.enter(t.Context(), time.Hour, nil); err != nil {
		t.Fatal(err)
	}
	borrow(a, 1, 1)
	borrow(b, 9, 2)
	borrow(turnless, 9, 0)
	a.Return()
	b.Return()
	s.noteShort(time.Now().Add(time.Hour))
	borrow(a, 9, 2)
}

// TestNoTurn checks that a read which waits behind others ends at its timeout, and stays ended.
func TestNoTurn(t *testing.T) {
	s := newScans(0)
	for range cap(s.slots) {
		if _, err := s.enter(t.Context(), time.Hour, nil); err != nil {
			t.Fatal(err)
		}
	}
	if late, err := s.enter(t.Context(), time.Millisecond, nil); !errors.Is(err, errNoTurn) || !errors.Is(late.Err(), errNoTurn) {
		t.Errorf("%v, then %v", err, late.Err())
	}
}
