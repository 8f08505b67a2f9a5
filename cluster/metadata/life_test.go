package metadata

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestCopyWithClockBehind runs a folder and its older copy through the same times. The copy must lack the folder's beats.
func TestCopyWithClockBehind(t *testing.T) {
	random, start := rand.New(rand.NewPCG(1, 1)), time.Unix(1e9, 0)
	run := func(disk *vfs.Mem, from time.Time, beats int) *life {
		l, err := openLife(disk, ".", schema.UUID{1}, from)
		for i := 0; i < beats && err == nil; i++ {
			l.beat(from.Add(time.Duration(i)*beatEvery), random)
			err = l.save()
		}
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	disk := vfs.NewMem()
	shared := run(disk, start, 3).Beat
	older := disk.KillClone()
	seen := run(disk, start.Add(time.Minute), 10).Beat
	if l := run(disk, start.Add(-time.Hour), 3); l.lacks(seen) {
		t.Error("a folder whose clock has gone back passes for a copy")
	}
	l := run(older, start.Add(time.Minute), 20)
	if !l.lacks(seen) || l.lacks(shared) {
		t.Errorf("the copy lacks the folder's beat: %t, and its own: %t", l.lacks(seen), l.lacks(shared))
	}
	if err := l.lose(seen); err != nil || l.lacks(seen) {
		t.Errorf("the beat is still news after the copy has taken note: %v", err)
	}
}

func TestCopyOnSlowMachineIsLater(t *testing.T) {
	running, copied := &card{Began: 2000, Up: time.Minute}, &card{Began: 1000, Up: time.Millisecond}
	if !running.precedes(copied) || copied.precedes(running) {
		t.Error("the clocks decide which run is the copy")
	}
}
