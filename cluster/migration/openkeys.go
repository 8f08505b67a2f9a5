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
	// inFlightTime is how long a write may still be on its way to a replica after its request has ended with an unknown outcome.
	inFlightTime = 2 * time.Second
	// replayTime is how often each of the two clusters checks its batch log. A batch in the log is replayed once it is older than twice
	// the write timeout.
	replayTime = 10 * time.Second
	// restTime is the pause between two reconciliations of the same row. Without it, each write to a hot row would cause reads at the
	// origin.
	restTime = 200 * time.Millisecond
	// longestRest is the longest pause between two comparisons of a disputed row. A row is disputed if its list or counter differs, so
	// that the operator must choose a version. The pause grows with each comparison.
	longestRest = time.Minute
	// keyBytes is the memory that an openKey takes, apart from the values of its primary key.
	keyBytes = 320
	// A row that differs between the clusters is reported as stuck after stuckAfter reconciliations that have changed nothing.
	stuckAfter = 5
	// reconcilers is the number of differing rows that a node reconciles at once.
	reconcilers = 16
)

// This type says why a row may differ between the clusters, and what must happen before it can be compared.
type reason struct {
	// A read may first have to complete the partition's unfinished Paxos proposals. This field is the consistency level of that read, or 0
	// if no such read is needed.
	serial cql.Consistency
	// inFlight is how long to wait before the comparison, because a write may still be on its way. The wait starts again after each failed
	// comparison, for example while a replica is down.
	inFlight time.Duration
	// The flag "decided" says that a conditional write has run on the row. Its estimated timestamp explains cells that differ.
	decided bool
	// The flag "suspect" says that a comparison has found the row different, and that it is not yet known whether a correction works.
	suspect bool
}

// openKey is a row, or a range of rows, that may differ between the two clusters and must be compared again.
type openKey struct {
	scope
	reason
	// This field gives the order in which the keys were opened: an older key has a lower number.
	number uint64
	// This field is the time at which the wait for in-flight writes ends. The key is not compared earlier.
	due time.Time
	// The flag "busy" is set while the row is being reconciled. The flag "again" is set if a write has come since that reconciliation
	// began. The row must then be compared once more.
	busy, again bool
	// This field is the earliest time for the row's next reconciliation. It is ignored while clients' writes are paused.
	rested time.Time
	// The field "last" is a hash of both clusters' versions of the row, taken by the latest reconciliation. The field "same" counts the
	// consecutive reconciliations that have found the same hash again.
	last uint64
	same int
	// The field "changes" counts the reconciliations that have found another hash than the one before.
	changes int
	err     error
}

// openKeys holds the keys of the rows that may differ between the two clusters, until a comparison finds each of them equal. It is safe
// for concurrent use.
type openKeys struct {
	limit  int64
	random func() uint64
	wake   chan struct{}
	// This field counts the askDrain requests that are running. Such a request comes while clients' writes are paused, and waits until
	// this node has reconciled all rows that may differ.
	draining atomic.Int32

	// mu guards the fields below, and all fields of each openKey except its scope.
	mu    sync.Mutex
	keys  map[string]*openKey
	bytes int64
	// This field is the number of keys that were ever added to the set.
	opened uint64
	// The map "seen" holds the partitions on which this node has seen a Paxos round during one comparison of all rows. The field "pass" is
	// the number of that comparison, and seenBytes is the size of the map in memory.
	seen      map[string]bool
	seenBytes int64
	pass      uint64
}

func sizeOf(id string) int64 { return int64(keyBytes + 2*len(id)) }

// add marks some rows as possibly different between the clusters. It returns false if the memory limit leaves no room for that.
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
	k.decided, k.suspect = k.decided || why.decided, k.suspect || why.suspect
	if k.serial != cql.Serial {
		k.serial = cmp.Or(why.serial, k.serial)
	}
	if due := time.Now().Add(why.inFlight); why.inFlight > 0 && due.After(k.due) {
		k.due, k.inFlight = due, max(k.inFlight, why.inFlight)
	}
}

// isFirst records that a Paxos round was seen on a partition. It returns true if that is the partition's first round during the current
// comparison of all rows, whose number is "pass". When the set of seen partitions reaches the memory limit, the set is cleared.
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

// This method returns the rows that can be reconciled now, oldest first, and marks them as busy.
//
// Normally a row must rest for a while after each reconciliation. There are two exceptions. If "held" is true, clients' writes are paused,
// and no row rests. If "chosen" is true, the operator has chosen which cluster's version to keep, and the rows that were waiting for that
// choice do not rest.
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

// reconcile calls f with a copy of k, which must be marked as busy, and records the result. f returns 0 if the rows are equal in both
// clusters, and otherwise a hash of the rows. k is removed from the set only if the rows are equal and no write has come while f ran.
func (o *openKeys) reconcile(k *openKey, f func(openKey) (uint64, error)) {
	o.mu.Lock()
	was := *k
	if k.again = time.Now().Before(k.due); !k.again {
		k.serial, k.inFlight = 0, 0
	}
	o.mu.Unlock()
	found, err := f(was)
	o.mu.Lock()
	defer o.mu.Unlock()
	k.busy, k.err, k.rested = false, err, time.Now().Add(restTime)
	switch {
	// The row may wait for the operator's choice for weeks, so the pause between comparisons grows.
	case errors.Is(err, errDisputed):
		k.last, k.same = found, max(k.same+1, disputedAfter)
		k.rested = k.rested.Add(min(time.Duration(k.same)*time.Second, longestRest))
	case err != nil:
		k.merge(reason{serial: was.serial, inFlight: max(was.inFlight, inFlightTime)})
	case found == 0 && !k.again:
		id := k.id()
		delete(o.keys, id)
		o.bytes -= sizeOf(id)
	case found != 0:
		if k.same++; found != k.last {
			k.last, k.same, k.changes = found, 0, k.changes+1
		}
		// The pause is random, so that nodes which reconcile the same counter do not keep doing so at the same moment.
		k.rested = k.rested.Add(time.Duration(o.random() % uint64(inFlightTime)))
	}
	// The first look and the correction each change the hash. Further changes come from clients, which may go on for ever.
	k.suspect = k.suspect && err == nil && found != 0 && k.same < stuckAfter && k.changes <= 2
}

// hasSuspects reports whether a row that a comparison has found different may still turn out to be stuck.
func (o *openKeys) hasSuspects() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, k := range o.keys {
		if k.suspect {
			return true
		}
	}
	return false
}

// retryStuck gives the stuck rows new attempts, because the operator may have removed the cause.
func (o *openKeys) retryStuck() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, k := range o.keys {
		if k.err == nil && k.same >= stuckAfter {
			k.same, k.changes, k.suspect = 0, 0, true
		}
	}
}

// This method returns how many rows or row ranges may still differ, and the earliest time at which all of them can be compared. It also
// returns an error if a row cannot be reconciled. That happens if the row's comparison fails, or if the operator must first choose which
// cluster's version to keep.
func (o *openKeys) state(chosen bool) (n int64, due time.Time, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var stuck []string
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
		case k.err == nil && k.same >= stuckAfter:
			stuck = append(stuck, k.String())
		case k.err != nil && (err == nil || isObstacle(k.err)):
			err = fmt.Errorf("compare %v: %w", k.scope, k.err)
		}
	}
	if slices.Sort(stuck); len(stuck) > 0 && !errors.Is(err, errDisputed) {
		err = obstaclef("each of these rows still differs after its correction: %s. The origin may ignore a tombstone that is older than "+
			"gc_grace_seconds and that one of its replicas has missed. Write or delete the rows through this cluster. To keep them all, run "+
			"nodetool flush and nodetool compact on each node of the origin before the switch, and then helenus migrate copy --from-snapshots",
			listOf(stuck, "; ", 100))
	}
	return int64(len(o.keys)), due, err
}

func (o *openKeys) empty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.keys) == 0
}

// reopen marks rows for another comparison. If the set of marked rows has reached its memory limit, reopen asks for a new comparison of
// all rows instead.
func (r *run) reopen(sc scope, why reason) {
	if !r.open.add(sc, why) {
		r.doubts.Add(1)
	}
}

// closeKeys reconciles the rows that may differ between the clusters, until ctx ends.
func (r *run) closeKeys(ctx context.Context) {
	var g errgroup.Group
	g.SetLimit(reconcilers)
	tick := time.NewTicker(restTime / 4)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			// The goroutines return no errors, because each key stores its own error.
			_ = g.Wait()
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

// checkHints returns an error while this node has undelivered hints. A hint could change a row after a comparison has found the row equal.
func (s *Service) checkHints() error {
	if len(s.node.PendingHints()) > 0 {
		return errors.New("it has hints to deliver: see nodetool listpendinghints")
	}
	return nil
}
