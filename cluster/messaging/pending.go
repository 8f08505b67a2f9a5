package messaging

import "time"

// Deadlines are tracked in a timer wheel of wheelSize buckets, each wheelStep wide.
const (
	wheelStep = 10 * time.Millisecond
	wheelSize = 256
)

// An id has the slot number in its low bits and a counter above them, so it is never reused.
const (
	slotBits   = 20
	maxPending = 1<<slotBits - 1
)

// This type stores values under generated ids, until they are taken or their deadlines pass. Times are nanoseconds from an arbitrary
// start. The owner's lock guards the whole struct, and the zero value is empty.
type pending[T any] struct {
	// slots[0] is never used, so that the index 0 can mean "no slot".
	slots []slot[T]
	// This field is the index of the first slot in the list of free slots.
	free  uint32
	count int
	added uint64
	wheel [wheelSize]uint32 // the first slot of each bucket
	// The wheel advances in steps of wheelStep. This field is the last step that pending.expire has processed.
	step int64
}

// slot holds one value in pending.slots. The slots of one timer bucket form a doubly linked list, whose links are slot indexes. A free
// slot uses its forward link for the list of free slots.
type slot[T any] struct {
	value      T
	id         uint64 // 0 when it is free
	deadline   int64
	bucket     int64
	next, prev uint32
}

// add stores a value and returns its id. It returns 0 if there is no room.
func (p *pending[T]) add(value T, deadline int64) (id uint64) {
	at := p.free
	switch {
	case at != 0:
		p.free = p.slots[at].next
	case len(p.slots) > maxPending:
		return 0
	default:
		if len(p.slots) == 0 {
			p.slots = append(p.slots, slot[T]{})
		}
		at = uint32(len(p.slots))
		p.slots = append(p.slots, slot[T]{})
	}
	p.added++
	p.count++
	s := &p.slots[at]
	// Use the first step that begins after the deadline.
	bucket := max(deadline/int64(wheelStep)+1, p.step+1) % wheelSize
	s.value, s.deadline, s.bucket, s.id = value, deadline, bucket, p.added<<slotBits|uint64(at)
	first := &p.wheel[bucket]
	s.next, s.prev = *first, 0
	if s.next != 0 {
		p.slots[s.next].prev = at
	}
	*first = at
	return s.id
}

// take removes the value of an id. ok is false when it is not there any more.
func (p *pending[T]) take(id uint64) (value T, ok bool) {
	at := id & maxPending
	if id == 0 || at >= uint64(len(p.slots)) || p.slots[at].id != id {
		return value, false
	}
	return p.remove(uint32(at)), true
}

// remove empties a slot.
func (p *pending[T]) remove(at uint32) T {
	s := &p.slots[at]
	if s.prev != 0 {
		p.slots[s.prev].next = s.next
	} else {
		p.wheel[s.bucket] = s.next
	}
	if s.next != 0 {
		p.slots[s.next].prev = s.prev
	}
	value := s.value
	*s = slot[T]{next: p.free}
	p.free = at
	p.count--
	return value
}

// expire removes the values whose deadline has passed, and appends them to the given slice.
func (p *pending[T]) expire(now int64, over []T) []T {
	last := now / int64(wheelStep)
	if p.count > 0 {
		for step := max(p.step, last-wheelSize) + 1; step <= last; step++ {
			for at := p.wheel[step%wheelSize]; at != 0; {
				next := p.slots[at].next
				if p.slots[at].deadline <= now {
					over = append(over, p.remove(at))
				}
				at = next
			}
		}
	}
	p.step = max(p.step, last)
	return over
}

// all yields each value with its id. The caller may change the value, but must not add or remove any.
func (p *pending[T]) all(yield func(id uint64, value *T) bool) {
	for at := 0; p.count > 0 && at < len(p.slots); at++ {
		if s := &p.slots[at]; s.id != 0 && !yield(s.id, &s.value) {
			return
		}
	}
}

// removeIf removes the matching values, and appends them to the given slice.
func (p *pending[T]) removeIf(is func(id uint64, value *T) bool, removed []T) []T {
	for at := range p.slots {
		if s := &p.slots[at]; s.id != 0 && is(s.id, &s.value) {
			removed = append(removed, p.remove(uint32(at)))
		}
	}
	return removed
}
