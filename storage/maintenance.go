package storage

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/undo"
)

// maintenance keeps the use of memory, commit log and disk within their limits: it freezes memtables, and throttles or refuses writes.
// Writes, flushes and a timer wake its goroutine, the maintenance loop, which never waits for the disk. An in-memory engine does not use it.
type maintenance struct {
	opts        *Options
	dir, logDir string
	bg          *background.Group
	tables      *table.Set
	log         *commitlog.Log
	cache       *cache.Cache
	throttle    *writeThrottle
	undo        *undo.Keeper // may be nil
	disk        diskGuard    // belongs to the maintenance loop
	idle        idle         // belongs to the maintenance loop
}

// Pressed reports whether writes are throttled, because memtables fill faster than they are flushed, because the disk is
// full, or because compaction is behind.
func (e *Engine) Pressed() bool {
	return e.throttle.pressure.Load() != nil || e.throttle.backlogs.brakes.Load() != nil
}

// runMaintenance is the maintenance loop.
func (m *maintenance) runMaintenance() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		next := m.check(time.Now())
		var due <-chan time.Time
		if next > 0 {
			timer.Reset(next)
			due = timer.C
		}
		select {
		case <-m.throttle.wake:
		case <-due:
		case <-m.bg.Done():
			return
		}
	}
}

// recheck is the interval at which the maintenance loop repeats its checks while a problem lasts.
const recheck = 100 * time.Millisecond

// check runs one iteration of the maintenance loop. It returns the time until the next iteration, or 0 if the loop may sleep until it is
// woken.
func (m *maintenance) check(now time.Time) (next time.Duration) {
	soon := func(d time.Duration) {
		if next == 0 || d < next {
			next = max(d, time.Millisecond)
		}
	}
	m.throttle.unseen.Store(0)
	used := m.checkMemory()
	m.checkLog()
	if due := m.checkPeriods(now); due > 0 {
		soon(due)
	}
	soon(m.checkIdle(now))
	if p := m.computePressure(used); p != m.throttle.pressure.Load() {
		m.throttle.set(p)
	}
	if p := m.throttle.pressure.Load(); p != nil {
		if p.diskFull() {
			m.freezeAll()
		}
		soon(recheck)
	}
	return next
}

// checkMemory freezes the largest memtables until the active memtables together are below the cleanup threshold. It returns the total size
// of all memtables in bytes.
func (m *maintenance) checkMemory() int64 {
	type sized struct {
		st    *table.Store
		bytes int64
	}
	var list []sized
	var active, frozen int64
	for _, st := range m.tables.Busy() {
		v := st.Current()
		frozen += sliceutil.Sum(v.Frozen, (*table.Memtable).Size)
		if n, dirty := v.Active(); dirty {
			active += n
			list = append(list, sized{st, n})
		}
	}
	total := active + frozen
	slices.SortFunc(list, func(a, b sized) int { return cmp.Compare(b.bytes, a.bytes) })
	threshold := min(int64(float64(m.opts.MemtableSpace)*m.opts.CleanupThreshold), max(m.throttle.left.Load()/memtablePart, leastEarlyFlush))
	for _, s := range list {
		if active <= threshold {
			break
		}
		m.tables.Freeze(s.st)
		active -= s.bytes
	}
	return total
}

// freezeAll freezes all memtables. On a full disk this frees space, because the log is larger than the SSTables that
// replace it.
func (m *maintenance) freezeAll() {
	var stores []*table.Store
	for _, st := range m.tables.Busy() {
		// Skip a table whose flushes fail. Its memtable could not be flushed either, so freezing it would free no space.
		if _, dirty := st.Current().Active(); dirty && st.FlushError() == nil {
			stores = append(stores, st)
		}
	}
	if len(stores) > 0 {
		m.tables.Freeze(stores...)
	}
}

// checkLog freezes the memtables that keep the log above its size limit.
func (m *maintenance) checkLog() {
	seq := m.log.Excess(min(m.opts.LogSpace, max(m.throttle.left.Load()/logPart, leastLogSegments*int64(m.opts.usualSegment()))))
	if seq == 0 {
		return
	}
	stores := sliceutil.Filter(m.tables.Busy(), func(st *table.Store) bool {
		first := st.Current().Mem.First()
		return first != 0 && first <= seq
	})
	if len(stores) > 0 {
		m.tables.Freeze(stores...)
	}
}

// checkPeriods freezes the memtables that are older than their table's memtable_flush_period_in_ms. It returns the time until the next
// memtable is due, or 0 if none will be.
func (m *maintenance) checkPeriods(now time.Time) (next time.Duration) {
	for _, st := range m.tables.Busy() {
		period := time.Duration(st.Schema().Options.MemtableFlushPeriodMs) * time.Millisecond
		if period <= 0 {
			continue
		}
		mem := st.Current().Mem
		due := mem.Born.Add(period).Sub(now)
		if due <= 0 {
			if !mem.Clean() {
				m.tables.Freeze(st)
			}
			due = period
		}
		if next == 0 || due < next {
			next = due
		}
	}
	return next
}

// computePressure decides how writes must be throttled when the memtables use the given number of bytes. If writes are already being
// refused for the same reason, or are already waiting for memory, it returns the existing pressure object.
func (m *maintenance) computePressure(used int64) *pressure {
	old := m.throttle.pressure.Load()
	if err := m.checkDisk(old.diskFull(), used); err != nil {
		if old != nil && old.refuse != nil && old.refuse.Error() == err.Error() {
			return old
		}
		return &pressure{refuse: err}
	}
	limit := m.opts.MemtableSpace
	if used > limit {
		if err := m.stuck(); err != nil {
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
		return &pressure{rate: fastRate * math.Pow(slowRate/float64(fastRate), part), disk: m.disk.pace()}
	}
	if b := m.disk.pace(); b != nil {
		return &pressure{disk: b}
	}
	return nil
}

// stuck returns an error for refusing writes if failing flushes have tied up too much memory, and nil otherwise. Too much means that
// flushing the healthy tables could not free enough.
func (m *maintenance) stuck() error {
	held := int64(0)
	var worst error
	for st := range m.tables.All().Values() {
		err := st.FlushError()
		if err == nil {
			continue
		}
		held += st.Current().Held()
		if worst == nil || err.Error() < worst.Error() {
			worst = err
		}
	}
	if float64(held) <= slowFrom*float64(m.opts.MemtableSpace) {
		return nil
	}
	return overloaded("memtables are full and cannot be flushed; writes are accepted again when they can: %v", worst)
}

// An idle engine releases memory. It flushes slowly filling memtables even though the memtable space is not full, and it drops cached
// pages when there are hardly any reads. The early flushes also shorten the next replay.
const (
	// idlePeriod is the age at which a slowly filling memtable is flushed, and the period over which cache use is
	// measured.
	idlePeriod = 10 * time.Minute
	// idleMemtable is the smallest memtable, in bytes, that is flushed early.
	idleMemtable = 16 << 20
	// idleDeletions is the age at which even a small memtable is flushed if it has tombstones or TTLs. Only a compaction frees their space.
	idleDeletions = 24 * time.Hour
	// idlePages is the threshold for an idle cache: the cache counts as idle if it gets at most this many page reads within idlePeriod.
	// The threshold is above zero because drivers and monitoring tools read from a node even when no application does.
	idlePages = 10_000
)

// idle holds the maintenance loop's last measurements.
type idle struct {
	looked time.Time // last check of the cache
	pages  int64     // page requests at that time
}

// checkIdle freezes old memtables and empties an idle cache. It returns the time until the next check.
func (m *maintenance) checkIdle(now time.Time) time.Duration {
	next := idlePeriod
	for _, st := range m.tables.Busy() {
		v := st.Current()
		bytes, dirty := v.Active()
		if !dirty {
			continue
		}
		if v.Mem.Filling.IsZero() {
			v.Mem.Filling = now
		}
		due := v.Mem.Filling.Add(idlePeriod).Sub(now)
		if due <= 0 {
			if due = idlePeriod; bytes >= idleMemtable || now.Sub(v.Mem.Born) > idleDeletions && v.Mem.Stats().MinLocal != row.NoLocal {
				m.tables.Freeze(st)
			} else {
				v.Mem.Filling = now
			}
		}
		next = min(next, due)
	}
	if due := m.idle.looked.Add(idlePeriod).Sub(now); due > 0 {
		return min(next, due)
	}
	s := m.cache.Stats()
	if asked := s.PageHits + s.PageMisses; asked-m.idle.pages < idlePages && !m.idle.looked.IsZero() {
		m.cache.Clear()
	}
	m.idle = idle{now, s.PageHits + s.PageMisses}
	return next
}
