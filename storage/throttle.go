package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/request"
)

// writeThrottle delays or refuses writes while memory or disk space is low. The maintenance loop decides how strongly it throttles.
type writeThrottle struct {
	bg       *background.Group
	space    int64         // Options.MemtableSpace
	wake     chan struct{} // capacity 1; wakes the maintenance loop
	pacer    pacer         // paces the writes at pressure.rate
	pressure atomic.Pointer[pressure]
	unseen   atomic.Int64 // bytes written since the last check
	left     atomic.Int64 // free bytes on the disk at the last check, without the reserve
	backlogs backPressure
	// diskDelay is the sum of the delays for a crowded disk, in nanoseconds.
	diskDelay atomic.Int64
}

// pressure says how writes are throttled; nil means not at all. It is replaced, never changed.
type pressure struct {
	// refuse, if set, is the error with which every write is refused.
	refuse error
	// relieved, if set, is a channel on which writers must wait. It is closed when memory is free again.
	relieved chan struct{}
	// rate, if set, is the number of mutation bytes accepted per second.
	rate float64
	// disk, if set, paces the writes so that compaction can keep room on a crowded disk.
	disk *brake
}

// diskFull reports whether writes are refused for lack of disk space. The receiver may be nil.
func (p *pressure) diskFull() bool { return p != nil && errors.Is(p.refuse, errDiskFull) }

// slows reports whether p only delays writes.
func (p *pressure) slows() bool { return p.rate > 0 || p.disk != nil }

// maxStall is how long a write waits for memory before it fails.
const maxStall = 10 * time.Second

// Writes are throttled when more than the fraction slowFrom of the memtable space is used. The allowed rate starts at fastRate bytes per
// second, and falls to slowRate when all of the space is used. At some rate in between, memory fills as fast as flushes free it. A
// throttled write sleeps for at least minSleep, which is about the shortest sleep possible, and for at most maxSleep.
const (
	slowFrom = 0.75
	fastRate = 400 << 20
	slowRate = 2 << 20
	minSleep = time.Millisecond
	maxSleep = 100 * time.Millisecond
)

// pace delays a write of the given size, so that all writes together stay below the given rate in bytes per second.
func (t *writeThrottle) pace(rate float64, bytes int) {
	if wait := t.pacer.reserve(bytes, rate, math.MaxInt64); wait >= minSleep {
		select {
		case <-time.After(min(wait, maxSleep)):
		case <-t.bg.Done():
		}
	}
}

// admit delays a write as p demands, or returns the error that refuses it.
func (t *writeThrottle) admit(p *pressure, ms []request.Mutation) error {
	if p.slows() {
		bytes := 0
		for i := range ms {
			bytes += len(ms[i].Data)
		}
		if p.rate > 0 {
			t.pace(p.rate, bytes)
		}
		if p.disk != nil {
			t.backlogs.sleep(p.disk.take(bytes), &t.diskDelay)
		}
		return nil
	}
	var timeout <-chan time.Time
	for ; p != nil; p = t.pressure.Load() {
		switch {
		case p.refuse != nil:
			return p.refuse
		case p.relieved == nil:
			return nil
		}
		if timeout == nil {
			timer := time.NewTimer(maxStall)
			defer timer.Stop()
			timeout = timer.C
		}
		select {
		case <-p.relieved:
		case <-timeout:
			return overloaded("memtables are full, and flushes are too slow")
		case <-t.bg.Done():
			return ErrClosed
		}
	}
	return nil
}

// overloaded returns an error for a write that cannot be accepted now.
func overloaded(format string, args ...any) error {
	return &cql.Error{Code: cql.CodeOverloaded, Message: fmt.Sprintf(format, args...)}
}

// maxUnseen limits how far writes run ahead of the maintenance loop. Once 1/maxUnseen of the memtable space has been written since the
// loop's last check, writers wait for the next check. They also wait once the bytes written since that check exceed half of the free disk
// space. It is half because each byte needs room twice, in the commit log and in the flushed SSTable.
const maxUnseen = 8

// wrote is called by the log after it has written some bytes.
func (t *writeThrottle) wrote(bytes int64) {
	if t.unseen.Add(bytes) > min(t.space/maxUnseen, t.left.Load()/2) {
		if p := t.pressure.Load(); p == nil || p.slows() { // a rate alone sets no bound on memory
			t.pressure.CompareAndSwap(p, &pressure{relieved: make(chan struct{})})
		}
	}
	wake.Up(t.wake)
}

// logRefusal logs when writes start or stop being refused.
func (t *writeThrottle) logRefusal(old, next *pressure) {
	was, is := old != nil && old.refuse != nil, next != nil && next.refuse != nil
	switch {
	case is && !was:
		t.bg.Log.ErrorContext(event.Begins(event.Writes, next.refuse), "Writes are refused", slog.String("reason", next.refuse.Error()))
	case was && !is:
		t.bg.Log.InfoContext(event.Ends(event.Writes), "Writes are accepted again")
	}
}

// set replaces the throttling state, and wakes the writers that the old state had blocked.
func (t *writeThrottle) set(p *pressure) {
	old := t.pressure.Swap(p)
	t.logRefusal(old, p)
	if old != nil && old.relieved != nil && (p == nil || p.relieved != old.relieved) {
		close(old.relieved)
	}
}
