package sstable

import (
	"fmt"
	"log/slog"
	"time"
)

// othersShare caps the memory that is set aside for memtables, requests and the minimum cache. Together, these three get half of the
// node's memory limit, but at most othersShare bytes. Another quarter of the limit is always left for garbage, and the SSTables get the
// rest.
const othersShare = 8 << 30

// ShareOf returns the size of the SSTables' Budget on a node with the given memory limit.
func ShareOf(limit int64) int64 { return max(limit/4, limit/4*3-othersShare) }

// limitFor is the inverse of ShareOf.
func limitFor(share int64) int64 { return min(4*share, (share+othersShare+2)/3*4) }

// Shortage says how much memory the SSTables of a node lack. It is zero unless reads often miss evicted metadata, or the SSTables exceed
// their budget.
type Shortage struct {
	// Misses counts how often, in the last ten to twenty minutes, a read needed SSTable metadata (such as a Bloom filter) that was not in
	// memory.
	Misses int64
	// Bytes is the size of the metadata that reads needed but did not find in memory, plus the amount by which the SSTables exceed their
	// budget.
	Bytes int64
	// Raise is the amount, in bytes, by which memory_limit must be increased to make up for the shortage.
	Raise int64
}

const (
	// A read that needs evicted SSTable metadata counts as a miss. Misses are counted in periods whose length is shortagePeriod. They are
	// reported as a Shortage once there are at least harmfulMisses of them.
	shortagePeriod = 10 * time.Minute
	harmfulMisses  = 1000
	// A Shortage is logged at most once per warnPeriod. The first warning is delayed by warnDelay. The warning recommends a memory limit,
	// and without the delay that limit would cover only the metadata that reads happened to miss first.
	warnPeriod = time.Hour
	warnDelay  = 10 * time.Second
)

// shortageWatch counts how often reads needed SSTable metadata, such as a Bloom filter or an index summary, that did not fit into the
// memory Budget. Budget.mu guards its fields.
type shortageWatch struct {
	period uint32 // the number of the current period, from 1
	began  time.Time
	// The field "now" holds the counts of the current period, and "before" those of the previous period. Shortage.Raise is not set in
	// either.
	now, before Shortage
	warnAt      time.Time // the earliest time of the next warning; zero until misses are harmful
}

// turn begins a new counting period if the current one has lasted for shortagePeriod.
func (w *shortageWatch) turn(now time.Time) {
	if age := now.Sub(w.began); age >= shortagePeriod {
		if w.before = w.now; age >= 2*shortagePeriod {
			w.before = Shortage{}
		}
		w.period, w.began, w.now = w.period+1, now, Shortage{}
	}
}

// This method counts a read that missed a piece of metadata. It adds the size of that metadata to Shortage.Bytes, but only once per
// period.
func (w *shortageWatch) note(s *partState, now time.Time) {
	if w.turn(now); s.missedIn != w.period {
		s.missedIn, w.now.Bytes = w.period, w.now.Bytes+s.size
	}
	w.now.Misses++
}

// due reports whether a warning about the shortage should be logged now.
func (w *shortageWatch) due(now time.Time) bool {
	if w.now.Misses < harmfulMisses {
		return false
	}
	if w.warnAt.IsZero() {
		w.warnAt = now.Add(warnDelay)
	}
	if now.Before(w.warnAt) {
		return false
	}
	w.warnAt = now.Add(warnPeriod)
	return true
}

func (b *Budget) shortageLocked(now time.Time) (s Shortage) {
	w, limit := &b.shortage, b.opts.Limit
	if w.turn(now); w.now.Misses+w.before.Misses >= harmfulMisses {
		s.Misses, s.Bytes = w.now.Misses+w.before.Misses, min(max(w.now.Bytes, w.before.Bytes), b.wanted-b.loaded)
	}
	if s.Bytes += max(b.fixed+b.loaded-limit, 0); s.Bytes <= 0 || b.opts.Restless {
		return Shortage{}
	}
	s.Raise = limitFor(limit+s.Bytes) - limitFor(limit)
	return s
}

// Warn logs a warning if the SSTables lack memory. Reads log that warning by themselves. Warn is for the startup, because the SSTables may
// exceed the budget just by being open, before any read.
func (b *Budget) Warn() {
	if b != nil {
		b.Stats().Shortage.log(b.opts.Log)
	}
}

// log logs a warning about the shortage. It does nothing if no memory is lacking.
func (s Shortage) log(to *slog.Logger) {
	if s.Bytes == 0 {
		return
	}
	mib := func(bytes int64) string { return fmt.Sprintf("%dMiB", ceilDiv(bytes, 1<<20)) }
	to.Warn("The filters, summaries and offsets of the SSTables do not fit into their part of memory_limit, so reads go to the disk more often",
		slog.Int64("misses", s.Misses), slog.String("lacking", mib(s.Bytes)), slog.String("raise_memory_limit_by", mib(s.Raise)))
}
