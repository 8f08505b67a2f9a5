package storage

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/invariant"
)

// The maintenance loop is a goroutine that keeps memory, commit log and disk use within their limits: it freezes memtables, and
// throttles or refuses writes. Writes, flushes and a timer wake it. It never waits for the disk. A second goroutine,
// the cleaner, deletes log segments and SSTables that are no longer needed.

// Pressed reports whether writes are throttled, because memtables fill faster than they are flushed or because the disk
// is full.
func (e *Engine) Pressed() bool { return e.throttle.pressure.Load() != nil }

// kick wakes the maintenance loop and the cleaner.
func (e *Engine) kick() {
	wake(e.throttle.wake)
	wake(e.wakeCleaner)
}

// relieved is kick for a memtable that has gone. That is news for the maintenance loop only if it holds writes back.
func (e *Engine) relieved() {
	if wake(e.wakeCleaner); e.Pressed() {
		wake(e.throttle.wake)
	}
}

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// runMaintenance is the maintenance loop.
func (e *Engine) runMaintenance() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		next := e.check(time.Now())
		var due <-chan time.Time
		if next > 0 {
			timer.Reset(next)
			due = timer.C
		}
		select {
		case <-e.throttle.wake:
		case <-due:
		case <-e.stop:
			return
		}
	}
}

// runCleaner is the cleaner's loop.
func (e *Engine) runCleaner() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		err := e.releaseLog()
		e.report(err, "release of the commit log")
		if err == nil {
			err = e.manifest.sync() // whoever made the edit has reported its failure
		}
		var due <-chan time.Time
		if !e.obsolete.deleteUnused() || err != nil {
			timer.Reset(time.Second)
			due = timer.C
		}
		select {
		case <-e.wakeCleaner:
		case <-due:
		case <-e.stop:
			e.obsolete.deleteUnused() // files that readers were still using
			return
		}
	}
}

// recheck is the interval of checks while something is wrong.
const recheck = 100 * time.Millisecond

// check does everything that is due and returns the time until the next check, 0 if only an event requires one.
func (e *Engine) check(now time.Time) (next time.Duration) {
	soon := func(d time.Duration) {
		if next == 0 || d < next {
			next = max(d, time.Millisecond)
		}
	}
	e.throttle.unseen.Store(0)
	used := e.checkMemory()
	e.checkLog()
	if due := e.checkPeriods(now); due > 0 {
		soon(due)
	}
	soon(e.checkIdle(now))
	if p := e.computePressure(used); p != e.throttle.pressure.Load() {
		e.throttle.set(p)
	}
	if p := e.throttle.pressure.Load(); p != nil {
		if errors.Is(p.refuse, errDiskFull) {
			e.freezeAll()
		}
		soon(recheck)
	}
	return next
}

// checkMemory freezes the largest memtables until the active ones are below the threshold. It returns the bytes of all
// memtables.
func (e *Engine) checkMemory() int64 {
	type sized struct {
		st    *store
		bytes int64
	}
	var list []sized
	var active, frozen int64
	for _, st := range e.busy.all() {
		v := st.state.Load()
		for _, m := range v.frozen {
			frozen += m.size()
		}
		if n, dirty := v.active(); dirty {
			active += n
			list = append(list, sized{st, n})
		}
	}
	total := active + frozen
	slices.SortFunc(list, func(a, b sized) int { return cmp.Compare(b.bytes, a.bytes) })
	threshold := int64(float64(e.opts.MemtableSpace) * e.opts.CleanupThreshold)
	for _, s := range list {
		if active <= threshold {
			break
		}
		e.freeze(s.st)
		active -= s.bytes
	}
	return total
}

// freezeAll freezes all memtables. On a full disk this frees space, because the log is larger than the SSTables that
// replace it.
func (e *Engine) freezeAll() {
	var stores []*store
	for _, st := range e.busy.all() {
		if _, dirty := st.state.Load().active(); dirty && st.flushFailure.Load() == nil { // more memtables would only wait
			stores = append(stores, st)
		}
	}
	if len(stores) > 0 {
		e.freeze(stores...)
	}
}

// checkLog freezes the memtables that keep the log above its size limit.
func (e *Engine) checkLog() {
	seq := e.log.Excess(e.opts.LogSpace)
	if seq == 0 {
		return
	}
	var stores []*store
	for _, st := range e.busy.all() {
		if first := st.state.Load().mem.first.Load(); first != 0 && first <= seq {
			stores = append(stores, st)
		}
	}
	if len(stores) > 0 {
		e.freeze(stores...)
	}
}

// checkPeriods freezes memtables that are due by memtable_flush_period_in_ms and returns the time until the next one, 0
// for none.
func (e *Engine) checkPeriods(now time.Time) (next time.Duration) {
	for _, st := range e.busy.all() {
		period := time.Duration(st.table.Load().Options.MemtableFlushPeriodMs) * time.Millisecond
		if period <= 0 {
			continue
		}
		m := st.state.Load().mem
		due := m.born.Add(period).Sub(now)
		if due <= 0 {
			if !m.clean() {
				e.freeze(st)
			}
			due = period
		}
		if next == 0 || due < next {
			next = due
		}
	}
	return next
}

// computePressure returns the pressure on writers while memtables use the given number of bytes. It returns the same pointer if
// nothing has changed.
func (e *Engine) computePressure(used int64) *pressure {
	old := e.throttle.pressure.Load()
	if err := e.checkDisk(old != nil && errors.Is(old.refuse, errDiskFull), used); err != nil {
		if old != nil && old.refuse != nil && old.refuse.Error() == err.Error() {
			return old
		}
		return &pressure{refuse: err}
	}
	limit := e.opts.MemtableSpace
	if used > limit {
		if err := e.stuck(); err != nil {
			if old != nil && old.refuse != nil && old.refuse.Error() == err.Error() {
				return old
			}
			return &pressure{refuse: err}
		}
		if old != nil && old.relieved != nil {
			return old
		}
		return &pressure{relieved: make(chan struct{})}
	}
	if slow := slowFrom * float64(limit); float64(used) > slow {
		part := (float64(used) - slow) / (float64(limit) - slow)
		return &pressure{rate: fastRate * math.Pow(slowRate/float64(fastRate), part)}
	}
	return nil
}

// The disk counts as full when less than a twentieth of it, and less than minFree bytes, is free besides the space that
// flushing the memtables needs. It stops counting as full when a quarter more than that is free.
const (
	minFreePart = 20
	minFree     = 1 << 30
)

// errDiskFull is the error of writes while the disk is full. Its text is that of Cassandra's guardrail
// data_disk_usage_percentage_fail_threshold.
var errDiskFull = overloaded("Write request failed because disk usage exceeds failure threshold")

// checkDisk returns errDiskFull if the volume of the data or of the log is full. was says whether it was full at the
// last check, used is the size of the memtables.
func (e *Engine) checkDisk(was bool, used int64) error {
	left := int64(math.MaxInt64)
	segment := int64(e.opts.SegmentSize) // the log allocates its next segment in advance
	for dir, need := range map[string]int64{e.dir: used + segment, e.logDir: segment} {
		free, total, err := e.opts.FS.Space(dir)
		if err != nil {
			continue // do not refuse writes because the free space is unknown
		}
		least := min(total/minFreePart, minFree)
		if was {
			least += least / 4
		}
		left = min(left, free-least-need)
	}
	e.throttle.left.Store(max(left, 0))
	if left < 0 || e.log.Full() {
		return errDiskFull
	}
	return nil
}

// releaseLog releases the part of the log whose records are all in SSTables.
func (e *Engine) releaseLog() error {
	limit := uint64(math.MaxUint64)
	if e.opts.Archive != nil {
		limit = e.archiver.upTo.Load()
	}
	if _, some := e.log.Releasable(limit); !some {
		return nil
	}
	seq, ok := e.log.Releasable(min(limit, e.flushedUpTo(e.busy.all)))
	if !ok {
		return nil
	}
	if invariant.Enabled {
		all := func() []*store { return slices.Collect(e.stores.Load().Values()) }
		invariant.Check(seq <= e.flushedUpTo(all), "the commit log is released up to record %d, which is in no SSTable", seq)
	}
	if e.changes != nil {
		if err := e.changes.Checkpoint(seq); err != nil {
			return err
		}
	}
	if err := e.manifest.commit(edit(nil).released(seq)); err != nil {
		return err
	}
	return e.log.Release(seq)
}

// flushedUpTo returns the sequence number up to which the log is no longer needed by the stores that list returns
// while nobody writes.
func (e *Engine) flushedUpTo(list func() []*store) uint64 {
	e.gate.Lock()
	seq := e.sequence()
	var views []*readState
	for _, st := range list() {
		views = append(views, st.state.Load())
	}
	// A memtable that is clean now holds nothing up to seq: later writes have higher sequence numbers.
	e.gate.Unlock()
	for _, v := range views {
		for _, m := range append(slices.Clip(v.frozen), v.mem) {
			if first := m.first.Load(); first != 0 && first <= seq {
				seq = first - 1
			}
		}
	}
	return seq
}
