package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
)

const (
	// inFlightTime is how long a write whose outcome is unknown may still be on its way.
	inFlightTime = 2 * time.Second
	// replayTime is how often the batch logs of both sides look for batches that are older than two time-outs.
	replayTime = 10 * time.Second
	// restTime is the pause between two mends of a key, which spares the origin the reads of each write to a hot row.
	restTime = 200 * time.Millisecond
	// longestRest is the pause that the looks at a disputed row grow to.
	longestRest = time.Minute
	// keyBytes is the memory of an open key besides its values.
	keyBytes = 320
	// A key is stuck after stuckAfter mends that have changed nothing.
	stuckAfter  = 5
	reconcilers = 16
)

// reason says what must happen before a key can be compared.
type reason struct {
	// serial, unless 0, is the level of a read that finishes the partition's proposals.
	serial cql.Consistency
	// inFlight is how long a write may still be on its way. It counts anew while a replica is down.
	inFlight time.Duration
}

// openKey is a scope in which the sides may differ.
type openKey struct {
	scope
	reason
	number uint64    // orders the keys by their age
	due    time.Time // the end of settle
	// busy says that a mend runs, and again that a write has come since that began.
	busy, again bool
	rested      time.Time
	// last is a hash of what the last mend has found, and same counts the mends that have found that.
	last uint64
	same int
	err  error
}

// openKeys holds the keys until a comparison finds them equal. It is safe for concurrent use.
type openKeys struct {
	limit  int64
	random func() uint64
	wake   chan struct{}
	// draining counts the holds in which it is this node's turn to empty its keys.
	draining atomic.Int32

	mu    sync.Mutex // guards the rest, and all fields of the keys but their scopes
	keys  map[string]*openKey
	bytes int64
	// opened counts all keys so far.
	opened uint64
	// seen has the partitions with a round of Paxos in pass.
	seen      map[string]bool
	seenBytes int64
	pass      uint64
}

func sizeOf(id string) int64 { return int64(keyBytes + 2*len(id)) }

// add opens a key, and reports false if there is no room for it.
func (o *openKeys) add(sc scope, why reason) bool {
	id := sc.id()
	o.mu.Lock()
	defer o.mu.Unlock()
	k := o.keys[id]
	if k == nil {
		if o.bytes+sizeOf(id) > o.limit {
			return false
		}
		if o.keys == nil {
			o.keys = map[string]*openKey{}
		}
		o.opened++
		k = &openKey{scope: sc, number: o.opened, rested: time.Now().Add(restTime)}
		o.keys[id], o.bytes = k, o.bytes+sizeOf(id)
	}
	if k.again, k.same = true, 0; errors.Is(k.err, errDisputed) {
		k.err, k.rested = nil, time.Now().Add(restTime)
	}
	k.merge(why)
	return true
}

func (k *openKey) merge(why reason) {
	if k.serial != cql.Serial {
		k.serial = cmp.Or(why.serial, k.serial)
	}
	if due := time.Now().Add(why.inFlight); why.inFlight > 0 && due.After(k.due) {
		k.due, k.inFlight = due, max(k.inFlight, why.inFlight)
	}
}

// isFirst reports whether a partition comes for the first time in a pass. It forgets all when it is full.
func (o *openKeys) isFirst(sc scope, pass uint64) bool {
	id := sc.id()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.pass != pass || o.seenBytes > o.limit {
		o.seen, o.seenBytes, o.pass = map[string]bool{}, 0, pass
	}
	if o.seen[id] {
		return false
	}
	o.seen[id], o.seenBytes = true, o.seenBytes+sizeOf(id)
	return true
}

// due returns the keys that can be mended now, the oldest first, and marks them as busy. chosen says that disputes can be ended.
func (o *openKeys) due(held, chosen bool) (out []*openKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	for _, k := range o.keys {
		if !k.busy && !now.Before(k.due) && (held || !now.Before(k.rested) || chosen && errors.Is(k.err, errDisputed)) {
			k.busy, out = true, append(out, k)
		}
	}
	slices.SortFunc(out, func(a, b *openKey) int { return cmp.Compare(a.number, b.number) })
	return out
}

// reconcile calls f with a copy of a busy key. f returns 0 if the sides are equal, and else a hash of their rows. The key
// closes only if they are equal and no write has come meanwhile.
func (o *openKeys) reconcile(k *openKey, f func(openKey) (uint64, error)) {
	o.mu.Lock()
	was := *k
	if k.again = time.Now().Before(k.due); !k.again {
		k.reason = reason{}
	}
	o.mu.Unlock()
	found, err := f(was)
	o.mu.Lock()
	defer o.mu.Unlock()
	k.busy, k.err, k.rested = false, err, time.Now().Add(restTime)
	switch {
	case errors.Is(err, errDisputed): // it may last for weeks
		k.last, k.same = found, max(k.same+1, disputedAfter)
		k.rested = k.rested.Add(min(time.Duration(k.same)*time.Second, longestRest))
	case err != nil:
		k.merge(reason{was.serial, max(was.inFlight, inFlightTime)})
	case found == 0 && !k.again:
		id := k.id()
		delete(o.keys, id)
		o.bytes -= sizeOf(id)
	case found != 0:
		if k.same++; found != k.last {
			k.last, k.same = found, 0
		}
		k.rested = k.rested.Add(time.Duration(o.random() % uint64(inFlightTime))) // nodes that mend the same counter must not keep in step
	}
}

// state returns the number of keys, when the last of them can be compared, and what keeps one of them open.
func (o *openKeys) state(chosen bool) (n int64, due time.Time, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, k := range o.keys {
		if k.due.After(due) {
			due = k.due
		}
		switch {
		case errors.Is(err, errDisputed):
		case errors.Is(k.err, errDisputed):
			if !chosen {
				err = fmt.Errorf("%v %w", k.scope, k.err)
			}
		case isObstacle(err), err != nil && !isObstacle(k.err) && k.same < stuckAfter:
		case k.err != nil:
			err = fmt.Errorf("compare %v: %w", k.scope, k.err)
		case k.same >= stuckAfter:
			err = obstaclef("%v still differs after each correction: write or delete the row through this cluster", k.scope)
		}
	}
	return int64(len(o.keys)), due, err
}

func (o *openKeys) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.keys) == 0
}

// reopen opens a key. If there is no room, a new pass must find it.
func (r *run) reopen(sc scope, why reason) {
	if !r.open.add(sc, why) {
		r.doubts.Add(1)
	}
}

// closeKeys mends the open keys until ctx ends.
func (r *run) closeKeys(ctx context.Context) {
	var g errgroup.Group
	g.SetLimit(reconcilers)
	tick := time.NewTicker(restTime / 4)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			_ = g.Wait() // the keys have the errors
			return
		case <-tick.C:
		case <-r.open.wake:
		}
		if m := r.record(); r.open.empty() || !compares(m) || m.Emptying != nil || r.checkHints() != nil {
			continue
		}
		for _, k := range r.open.due(r.record().Held, r.isChosen()) {
			g.Go(func() error {
				r.open.reconcile(k, func(k openKey) (uint64, error) { return r.reconcileKey(ctx, &k) })
				return nil
			})
		}
	}
}

// checkHints returns an error while this node has hints. One of them could change a row after it was found equal.
func (s *Service) checkHints() error {
	if len(s.node.PendingHints()) > 0 {
		return errors.New("it has hints to deliver: see nodetool listpendinghints")
	}
	return nil
}
