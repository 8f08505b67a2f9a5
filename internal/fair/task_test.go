package fair

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

var someone = Tag{Party: Party{Role: 1, Conn: 1}, Request: 1}

// jammed returns a scheduler with one processor, which has just served a light client and grants no turn.
func jammed() *Scheduler {
	s := New(Options{})
	s.processors, s.cpu.free = 1, 0
	s.meets(Party{Role: 2, Conn: 2}, s.now())
	s.NoteShort(time.Now())
	return s
}

// work lets a task work for some virtual time.
func work(ctx context.Context, task *Task, length time.Duration) (err error) {
	for ; length > 0 && err == nil; length -= quantum {
		time.Sleep(quantum)
		err = task.Check(ctx)
	}
	return err
}

func begin(t *testing.T, s *Scheduler, tag Tag) *Task {
	task := new(Task)
	task.Open(s, tag)
	if err := task.Begin(t.Context(), Unknown, time.Second); err != nil {
		t.Error(err)
	}
	return task
}

func TestNoTurn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := jammed()
		task := begin(t, s, someone)
		if err := work(t.Context(), task, stint); !errors.Is(err, ErrNoTurn) || task.Step(t.Context()) == nil || s.cpu.root.waiters > 0 {
			t.Errorf("the task ends with %v, and %d wait", err, s.cpu.root.waiters)
		}
	})
}

func TestWaitLonger(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		began, task := time.Now(), begin(t, jammed(), someone)
		task.WaitLonger(time.Minute)
		if err := work(t.Context(), task, stint); !errors.Is(err, ErrNoTurn) || time.Since(began).Round(time.Second) != time.Minute+time.Second {
			t.Errorf("the task ends with %v after %v", err, time.Since(began))
		}
		task.patience = math.MaxInt64
		if task.WaitLonger(time.Minute); task.patience != math.MaxInt64 {
			t.Errorf("endless patience has become %v", task.patience)
		}
	})
}

func TestDrop(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		for id, ends := range map[ID]bool{someone.ID(): true, someone.All(): true, someone.ID() + 1: false} {
			s := New(Options{})
			s.Drop(id)
			if err := work(t.Context(), begin(t, s, someone), stint); errors.Is(err, ErrCancelled) != ends {
				t.Errorf("after the drop of %x: %v", id, err)
			}
		}
	})
}

func TestBackgroundGivesWayButGoesOn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		began := time.Now()
		err := work(t.Context(), jammed().Background(), 30*time.Millisecond)
		if took := time.Since(began); err != nil || took < 60*time.Millisecond || took > 100*time.Millisecond {
			t.Errorf("30 ms of work take %v: %v", took, err)
		}
	})
}

// TestDisk lets a flood fill the slots of the disk. Another client gets the next one, and nobody waits for a disk that hangs.
func TestDisk(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := jammed()
		s.o.Cold, s.disk.free = func() bool { return true }, 4
		read := func(tag Tag, length time.Duration) (waited time.Duration) {
			task, began := begin(t, s, tag), time.Now()
			defer task.End()
			if err := task.Step(t.Context()); err != nil {
				t.Error(err)
			}
			defer time.Sleep(length)
			return time.Since(began)
		}
		for length, most := range map[time.Duration]time.Duration{time.Millisecond: time.Millisecond, time.Hour: diskStall} {
			var flood sync.WaitGroup
			s.mixed.set(s.now())
			for range 200 {
				flood.Go(func() { read(someone, length) })
			}
			synctest.Wait()
			if waited := read(Tag{Party: Party{Role: 2, Conn: 2}}, 0); waited != most {
				t.Errorf("beside reads of %v, a client waits %v", length, waited)
			}
			flood.Wait()
		}
	})
}

func TestBorrow(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := New(Options{})
		s.processors, s.o.ScanCores = 4, 4
		a, b := begin(t, s, someone), begin(t, s, someone)
		got := []int{a.Borrow(9), b.Borrow(9)}
		a.Return()
		a.End()
		s.NoteShort(time.Now())
		if got = append(got, b.Borrow(9)); !slices.Equal(got, []int{3, 0, 2}) {
			t.Errorf("alone, beside a scan, and beside a light client, a scan borrows %v", got)
		}
	})
}

func TestCrowded(t *testing.T) {
	s := jammed()
	for range crowd {
		s.cpu.join(someone, quantum, last)
	}
	if !s.Crowded(someone.Party) || s.Crowded(Party{Role: 2}) {
		t.Error("the refusal does not meet the client that has caused the crowd")
	}
}

// TestMeter checks that a flood of short requests waits for turns only beside a rival.
func TestMeter(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		for _, rival := range []bool{false, true} {
			s := New(Options{})
			s.processors, s.cpu.free = 1, 0
			var flood, light Meter
			flood.Open(s, someone.Party)
			if light.Open(s, Party{Role: 1, Conn: 2}); rival {
				light.Arrive(time.Now(), false)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			flood.Arrive(time.Now(), true)
			flood.Charge(time.Second)
			if flood.Settle(ctx); (ctx.Err() != nil) != rival {
				t.Errorf("with a rival (%v), the wait ends with %v", rival, ctx.Err())
			}
			cancel()
		}
	})
}

// TestLightIsFree holds all locks while two clients send light requests to an idle node.
func TestLightIsFree(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s, task, meters := New(Options{}), new(Task), make([]Meter, 2)
		s.cpu.mu.Lock()
		s.disk.mu.Lock()
		allocations := testing.AllocsPerRun(1000, func() {
			time.Sleep(time.Millisecond)
			for i := range meters {
				m := &meters[i]
				m.Open(s, Party{Role: uint32(i + 1), Conn: 1})
				if m.Arrive(time.Now(), false); m.Owes() {
					m.Settle(t.Context())
				}
				task.Open(s, Tag{Party: m.Party()})
				if err := cmp.Or(task.Begin(t.Context(), Unknown, time.Second), task.Step(t.Context())); err != nil {
					t.Error(err)
				}
				m.Charge(task.End() + 30*time.Microsecond)
			}
		})
		if allocations > 0 {
			t.Errorf("%v allocations", allocations)
		}
	})
}
