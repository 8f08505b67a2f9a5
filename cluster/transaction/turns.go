package transaction

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/coordinator"
	"github.com/helenusdb/helenus/cluster/paxos"
)

const (
	// lease is how long others wait for an owner that has gone silent.
	lease = time.Second
	// lookPatience is how long a look waits for a moment without writers. It then fails, and its owner takes turns.
	lookPatience = 50 * time.Millisecond
	// maxWaiting bounds the steps that wait at one voter.
	maxWaiting = 4096
)

// turns makes prepares for a partition wait while another transaction is under way in it. That only spares duels of
// ballots, so safety does not depend on it. An owner waits only for an older one, or for one whose mark is accepted and who
// waits for nobody. So there is no deadlock.
type turns struct {
	clock coordinator.Clock
	spawn func(func())

	mu      sync.Mutex // guards the rest
	byPlace map[place]*holder
	byOwner map[paxos.Ballot]*holder
	waiting []*waiter // the oldest owner first
	ticking bool      // a timer will call grant
}

// holder is an owner with its turns.
type holder struct {
	owner  paxos.Ballot
	places []place
	marked bool
	until  time.Time
}

// waiter is a look or a prepare. Exactly one of its functions is called.
type waiter struct {
	owner    paxos.Ballot
	places   []place
	look     bool
	deadline time.Time
	run      func()
	drop     func()
}

func newTurns(clock coordinator.Clock, spawn func(func())) *turns {
	return &turns{clock: clock, spawn: spawn, byPlace: map[place]*holder{}, byOwner: map[paxos.Ballot]*holder{}}
}

// await runs a step when it is its turn. The step replaces an earlier one of its owner.
func (t *turns) await(w *waiter) {
	t.change(func() (dropped []*waiter) {
		if h := t.byOwner[w.owner]; h != nil {
			h.marked = false
		}
		if dropped = t.removeLocked(w.owner); len(t.waiting) >= maxWaiting {
			return append(dropped, w)
		}
		if w.look {
			w.deadline = t.clock.Now().Add(lookPatience)
		}
		i, _ := t.findLocked(w.owner)
		t.waiting = slices.Insert(t.waiting, i, w)
		return dropped
	})
}

// mark gives an owner whose mark was accepted the turns for its partitions.
func (t *turns) mark(owner paxos.Ballot, places []place) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.giveLocked(owner, places, t.clock.Now()).marked = true
}

// release ends an owner's turns, and its wait.
func (t *turns) release(owner paxos.Ballot) {
	t.change(func() []*waiter {
		if h := t.byOwner[owner]; h != nil {
			t.freeLocked(h)
		}
		return t.removeLocked(owner)
	})
}

// tidy forgets the holders whose lease has ended.
func (t *turns) tidy() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	for h := range maps.Values(t.byOwner) {
		if now.After(h.until) {
			t.freeLocked(h)
		}
	}
}

// change makes an edit under the lock, and then starts the steps whose turn has come.
func (t *turns) change(edit func() (dropped []*waiter)) {
	t.mu.Lock()
	dropped := edit()
	looks, prepares, late := t.grantLocked()
	tick := len(t.waiting) > 0 && !t.ticking
	t.ticking = t.ticking || tick
	t.mu.Unlock()
	if tick {
		t.clock.AfterFunc(lookPatience, func() { t.change(func() []*waiter { t.ticking = false; return nil }) })
	}
	for _, w := range append(dropped, late...) {
		w.drop()
	}
	prepare := func() {
		for _, w := range prepares {
			t.spawn(w.run)
		}
	}
	if len(looks) == 0 {
		prepare()
		return
	}
	t.spawn(func() { // the looks come first, because they would see the next promise
		for _, w := range looks {
			w.run()
		}
		prepare()
	})
}

func (t *turns) grantLocked() (looks, prepares, late []*waiter) {
	now := t.clock.Now()
	holderOf := func(p place) *holder {
		if h := t.byPlace[p]; h != nil && !now.After(h.until) {
			return h
		}
		return nil
	}
	t.waiting = slices.DeleteFunc(t.waiting, func(w *waiter) bool {
		ready := w.look && (now.After(w.deadline) || !slices.ContainsFunc(w.places, func(p place) bool { return holderOf(p) != nil }))
		if ready {
			looks = append(looks, w)
		}
		return ready
	})
	wanted := map[place]bool{} // by older owners that still wait
	t.waiting = slices.DeleteFunc(t.waiting, func(w *waiter) bool {
		blocked := func(p place) bool {
			h := holderOf(p)
			return wanted[p] || h != nil && h.owner != w.owner && (h.marked || h.owner.Compare(w.owner) < 0)
		}
		switch {
		case w.look:
			return false
		case now.After(w.deadline):
			late = append(late, w)
		case slices.ContainsFunc(w.places, blocked):
			for _, p := range w.places {
				wanted[p] = true
			}
			return false
		default:
			t.giveLocked(w.owner, w.places, now)
			prepares = append(prepares, w)
		}
		return true
	})
	return looks, prepares, late
}

func (t *turns) giveLocked(owner paxos.Ballot, places []place, now time.Time) *holder {
	h := t.byOwner[owner]
	if h == nil {
		h = &holder{owner: owner}
		t.byOwner[owner] = h
	}
	for _, p := range places {
		if t.byPlace[p] != h {
			t.byPlace[p], h.places = h, append(h.places, p)
		}
	}
	h.until = now.Add(lease)
	return h
}

func (t *turns) freeLocked(h *holder) {
	delete(t.byOwner, h.owner)
	for _, p := range h.places {
		if t.byPlace[p] == h {
			delete(t.byPlace, p)
		}
	}
}

func (t *turns) findLocked(owner paxos.Ballot) (int, bool) {
	return slices.BinarySearchFunc(t.waiting, owner, func(w *waiter, owner paxos.Ballot) int { return w.owner.Compare(owner) })
}

func (t *turns) removeLocked(owner paxos.Ballot) (removed []*waiter) {
	if i, found := t.findLocked(owner); found {
		removed = append(removed, t.waiting[i])
		t.waiting = slices.Delete(t.waiting, i, i+1)
	}
	return removed
}
