package storage

import "time"

// An idle engine releases memory: it flushes memtables that fill slowly although there is room, and drops cached pages
// when there are hardly any reads. This also shortens the next replay.
const (
	// idlePeriod is the age at which a slowly filling memtable is flushed, and the period over which cache use is
	// measured.
	idlePeriod = 10 * time.Minute
	// idleMemtable is the smallest memtable, in bytes, that is flushed early.
	idleMemtable = 16 << 20
	// idlePages is the number of page reads in idlePeriod that drivers and monitoring tools cause by themselves. Up to
	// it, the cache counts as idle.
	idlePages = 10_000
)

// idle holds the maintenance loop's last measurements.
type idle struct {
	looked time.Time // last check of the cache
	pages  int64     // page requests at that time
}

// checkIdle freezes old memtables and empties an idle cache. It returns the time until the next check.
func (e *Engine) checkIdle(now time.Time) time.Duration {
	next := idlePeriod
	for _, st := range e.busy.all() {
		v := st.state.Load()
		bytes, dirty := v.active()
		if !dirty {
			continue
		}
		if v.mem.filling.IsZero() {
			v.mem.filling = now
		}
		due := v.mem.filling.Add(idlePeriod).Sub(now)
		if due <= 0 {
			if due = idlePeriod; bytes >= idleMemtable {
				e.freeze(st)
			} else {
				v.mem.filling = now
			}
		}
		next = min(next, due)
	}
	if due := e.idle.looked.Add(idlePeriod).Sub(now); due > 0 {
		return min(next, due)
	}
	s := e.cache.Stats()
	if asked := s.PageHits + s.PageMisses; asked-e.idle.pages < idlePages && !e.idle.looked.IsZero() {
		e.cache.Clear()
	}
	e.idle = idle{now, s.PageHits + s.PageMisses}
	return next
}
