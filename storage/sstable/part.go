package sstable

import (
	"errors"
	"sync/atomic"
)

// partPhase is the state of a part of an SSTable's metadata: whether it is in memory, and whether it can be loaded.
type partPhase uint8

const (
	absent partPhase = iota
	// loading means that memory is reserved for the metadata.
	loading
	// resident means that the metadata is in memory, and listed in Budget.resident.
	resident
	// unusable means that the metadata's file is damaged or missing, so the metadata is not loaded again.
	unusable
	withdrawn // the SSTable is closed, or the part is pinned
)

// partState is the Budget's record of one piece of evictable SSTable metadata, such as a Bloom filter.
type partState struct {
	size int64         // bytes in memory
	used atomic.Uint64 // Budget.clock at the last use
	// Budget.mu guards the remaining fields. The field "since" is the value of Budget.clock at the first of the misses that are currently
	// counted.
	since uint64
	// misses counts the reads that needed this metadata while it was not in memory. The count restarts at each attempt to make room by
	// evicting other metadata.
	misses int32
	// missedIn is the last counting period of shortageWatch in which a read missed this metadata.
	missedIn uint32
	slot     int32 // the position in Budget.resident
	phase    partPhase
	// optional is true for a Shortcut, whose absence is no shortage. "spare" is true for one that saves no disk reads.
	optional, spare bool
}

// yieldsTo reports whether the metadata is evicted for the other one even while it is in use.
func (s *partState) yieldsTo(other *partState) bool {
	return (s.optional && !other.optional) || (s.spare && !other.spare)
}

// evictable is a piece of SSTable metadata of any type that the Budget can drop from memory.
type evictable interface {
	state() *partState
	drop()
}

// part is a piece of an SSTable's metadata, such as its Bloom filter, that stays in memory only while the Budget has room for it. Its
// value is immutable.
type part[T any] struct {
	// value is nil unless the metadata is in memory, either as evictable or as pinned.
	value atomic.Pointer[T]
	partState
}

func (p *part[T]) state() *partState { return &p.partState }
func (p *part[T]) drop()             { p.value.Store(nil) }

// touch records that a read has used this metadata, which delays its eviction.
func (s *partState) touch(b *Budget) {
	if b != nil {
		if now := b.clock.Load(); s.used.Load() != now {
			s.used.Store(now)
		}
	}
}

// bytes returns the size of the metadata if it is in memory, and 0 otherwise.
func (p *part[T]) bytes() int64 {
	if p.value.Load() == nil {
		return 0
	}
	return max(p.size-partOverhead, 0)
}

// preload loads the metadata if the Budget has room for it.
func (p *part[T]) preload(r *Reader, load func() (*T, error)) error {
	if !r.budget.reserve(&p.partState) {
		return nil
	}
	_, err := p.load(r.budget, load)
	return err
}

// offer keeps metadata that the caller had to read anyway, if the Budget has room for it.
func (p *part[T]) offer(r *Reader, v *T) { _ = p.preload(r, func() (*T, error) { return v, nil }) }

// load loads the metadata. Its memory must already be reserved in the Budget.
func (p *part[T]) load(b *Budget, load func() (*T, error)) (*T, error) {
	v, err := load()
	switch {
	case err == nil:
		b.finish(p, func() { p.value.Store(v) }, absent)
		return v, nil
	case isDamage(err):
		b.finish(p, nil, unusable)
	default:
		b.finish(p, nil, absent)
	}
	return nil, err
}

// isDamage reports whether an error says that a file is damaged or missing, rather than that the disk has failed.
func isDamage(err error) bool { return errors.Is(err, ErrCorrupt) || isMissing(err) }

// awaitedPart is a size in bytes. A read waits while metadata up to this size are loaded. Larger metadata are loaded in the background.
const awaitedPart = 1 << 20

// This method is called when a read needs this metadata and does not find it in memory. It reports the miss to the Budget, and loads the
// metadata if the Budget grants room. It returns nil if the read has to do without the metadata. A load error is dropped. If the error
// matters, the read gets the same error when it accesses the file directly.
func (p *part[T]) missed(r *Reader, load func() (*T, error)) *T {
	if !r.budget.missed(&p.partState) {
		return nil
	}
	if p.touch(r.budget); p.size <= awaitedPart {
		v, _ := p.load(r.budget, load)
		return v
	}
	if r.Ref() {
		go func() {
			defer r.Unref()
			_, _ = p.load(r.budget, load)
			p.touch(r.budget)
		}()
	}
	return nil
}

// pin keeps a value in memory until the SSTable is closed, so that it is never evicted. It is for metadata that was computed from a whole
// file instead of being loaded.
func (p *part[T]) pin(r *Reader, v *T, size int64) {
	r.budget.withdraw(p)
	p.value.Store(v)
	r.charge(size)
}
