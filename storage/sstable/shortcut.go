package sstable

import (
	"slices"
	"sync/atomic"
)

// Shortcut is a value that is derived from a file, and that saves disk reads while it is in memory. It is built only after the reads that it
// would have saved have cost as much as building it. So a file that is rarely read, or that fits into the cache, never gets one.
//
// A Shortcut takes its memory from a Budget, and yields to the SSTables' own metadata. It is safe for concurrent use.
type Shortcut[T any] struct {
	part part[T]
	// debt counts the disk reads that the value would have saved since it was last built. At "price" reads, it is built again.
	debt  atomic.Int64
	price int64
}

// Holder is an open file that a background task can keep open.
type Holder interface {
	Ref() bool
	Unref()
}

// Plan sets the size of the value in memory, and the number of bytes that a build reads. Call it before the other methods.
func (s *Shortcut[T]) Plan(size, source int64) {
	s.part.size, s.part.optional, s.price = size+partOverhead, true, leastMisses+source/scanAhead
}

// PlanSpare is Plan for a value that saves only processor time, and so also yields to the other Shortcuts. It is built in the background,
// after it was missed so many times.
func (s *Shortcut[T]) PlanSpare(size, misses int64) {
	s.Plan(size, 0)
	s.part.spare, s.price = true, misses
}

// Get returns the value, or nil if it is not in memory.
func (s *Shortcut[T]) Get(b *Budget) *T {
	v := s.part.value.Load()
	if v != nil {
		s.part.touch(b)
	}
	return v
}

// Missed records a disk read that the value would have saved, and builds the value when that pays. A long build runs in the background.
// Only one runs at a time, so that a restarted node does not read all its indexes at once. b may be nil.
func (s *Shortcut[T]) Missed(b *Budget, file Holder, build func() (*T, error)) {
	if b == nil || s.debt.Add(1) < s.price && !b.opts.Restless {
		return
	}
	long := s.part.spare || s.price > leastMisses+awaitedPart/scanAhead
	if long && b.building.Swap(true) {
		return
	}
	// If Ref fails, the file is being closed, which gives the reserved memory back.
	if !b.missed(&s.part.partState) || !file.Ref() {
		if long {
			b.building.Store(false)
		}
		return
	}
	run := func() {
		defer file.Unref()
		_, _ = s.part.load(b, build) // reads go on without the value, and meet the error themselves if it matters
		s.part.touch(b)
		s.debt.Store(0)
	}
	if !long {
		run()
		return
	}
	go func() {
		defer b.building.Store(false)
		run()
	}()
}

// Close gives the value's memory back for good.
func (s *Shortcut[T]) Close(b *Budget) { b.withdraw(&s.part) }

// strainBytes sets how long a Shortcut may stay unused: for one disk read per strainBytes of the Budget.
const strainBytes = 256

// noteStrain counts a disk read that a larger cache might have saved. Shortcuts make the cache smaller, so after many such reads the
// Shortcuts that none of them has used are dropped. b may be nil.
func (b *Budget) noteStrain() {
	if b == nil || b.strain.Add(1)%(b.opts.Limit/strainBytes+1) != 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range slices.Clone(b.resident) {
		if s := p.state(); s.optional && s.used.Load() < b.swept {
			b.evictLocked(p)
		}
	}
	b.swept = b.clock.Add(1)
}
