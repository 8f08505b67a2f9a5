package coordinator

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
)

// Write applies mutations, and returns when each partition has met the given consistency level. If only this node holds the partitions,
// their mutations are applied atomically. The caller may reuse the mutations afterwards.
func (c *Coordinator) Write(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, t cql.WriteType) error {
	return c.WriteError(unsynced.Wait(c.WriteUnsynced(p, ms, cl, t)), cl, t)
}

// WriteUnsynced is like Write. But if only this node holds the partitions, it may return a sync, for which the caller must still wait.
func (c *Coordinator) WriteUnsynced(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, t cql.WriteType) (unsynced.Sync, error) {
	local := c.onlyLocal(p, ms)
	if local && cl == cql.One { // this node alone satisfies the level
		return c.writeLocal(p, ms, cl, t)
	}
	if err := c.sufficient(p, ms, cl); err != nil {
		return nil, err
	}
	if local {
		return c.writeLocal(p, ms, cl, t)
	}
	if err := c.checkWrite(ms); err != nil {
		return nil, err
	}
	return nil, wait(func(done func(error)) { c.startWrites(p, ms, cl, t, c.made(), done) })
}

// StartWrite is the asynchronous form of Write.
func (c *Coordinator) StartWrite(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, t cql.WriteType, done func(error)) {
	if err := cmp.Or(c.sufficient(p, ms, cl), c.checkWrite(ms)); err != nil {
		done(err)
		return
	}
	c.startWrites(p, ms, cl, t, c.made(), done)
}

// SufficientForAll returns an error if a mutation has too few live replicas for the given consistency level. The mutations may belong to
// several keyspaces.
func (c *Coordinator) SufficientForAll(ms []request.Mutation, cl cql.Consistency) error {
	for i := range ms {
		// If the keyspace was dropped, the write itself fails later.
		if p := c.cluster.Placement(ms[i].Table); p != nil {
			if err := c.sufficient(p, ms[i:i+1], cl); err != nil {
				return err
			}
		}
	}
	return nil
}

// sufficient checks each partition's live replicas before anything is written.
func (c *Coordinator) sufficient(p *ring.Placement, ms []request.Mutation, cl cql.Consistency) error {
	for i := range ms {
		if err := p.SufficientToWrite(cl, c.self.DC, ms[i].Token, c.alive); err != nil {
			return err
		}
	}
	return nil
}

func (c *Coordinator) onlyLocal(p *ring.Placement, ms []request.Mutation) bool {
	for i := range ms {
		if r := p.Writers(ms[i].Token); len(r) != 1 || !c.isSelf(r[0]) {
			return false
		}
	}
	return true
}

// writeLocal is the fast path for a write that has no remote replica. It needs no goroutine, timer or allocation.
func (c *Coordinator) writeLocal(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, t cql.WriteType) (unsynced.Sync, error) {
	s, err := c.applyHere(p.Epoch, ms, false)
	return s, c.WriteError(err, cl, t)
}

// applyHere applies mutations on the local replica, and does not wait for their sync. The replica must not refuse them if "decided" is true.
func (c *Coordinator) applyHere(epoch uint64, ms []request.Mutation, decided bool) (s unsynced.Sync, err error) {
	err = c.Fenced(epoch, func() (err error) {
		if decided {
			s, err = c.local.ApplyDecided(stuck.BatchOrRepair, ms)
		} else {
			s, err = c.local.Apply(ms)
		}
		return err
	})
	return s, err
}

// WriteError converts an error of the local replica to a WriteFailure. Client-facing errors pass through.
func (c *Coordinator) WriteError(err error, cl cql.Consistency, t cql.WriteType) error {
	if err == nil {
		return nil
	}
	if answer := answerOf(err); answer != nil {
		return answer
	}
	a := Acks{Consistency: cl, Need: 1}
	if errors.Is(err, ErrOutdated) {
		return a.WriteTimeout(t)
	}
	a.Fail(c.self, failure(c.self, err))
	return a.WriteFailure(t)
}

// startWrites writes all partitions in parallel. If several partitions fail, "done" gets the error of the first of them.
func (c *Coordinator) startWrites(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, t cql.WriteType, made time.Time, done func(error)) {
	if len(ms) == 1 {
		c.startWrite(p, ms, cl, t, c.timeouts.Load().Write, false, made, done).endAfterSync()
		return
	}
	groups := byPartition(ms)
	all := &joined{errs: make([]error, len(groups)), left: len(groups), done: done, partly: func(err error) error { return c.PartlyApplied(err, cl, t) }}
	// The first request for a sync starts it. So all partitions are applied before, and share that sync.
	local := make([]localWrite, len(groups))
	for i, g := range groups {
		local[i] = c.startWrite(p, g, cl, t, c.timeouts.Load().Write, false, made, func(err error) { all.end(i, err) })
	}
	for _, l := range local {
		l.endAfterSync()
	}
}

// joined waits for several operations.
type joined struct {
	mu   sync.Mutex // guards the rest
	errs []error
	left int
	done func(error)
	// partly is a function that converts the error of a failed operation before it is passed to "done". The conversion happens only if one
	// of the operations may have been applied.
	partly func(error) error
}

func (j *joined) end(i int, err error) {
	j.mu.Lock()
	j.errs[i] = err
	j.left--
	last := j.left == 0
	j.mu.Unlock()
	if !last {
		return
	}
	first := cmp.Or(j.errs...)
	if first != nil && slices.ContainsFunc(j.errs, func(err error) bool { return !cql.Unapplied(err) }) {
		first = j.partly(first)
	}
	j.done(first)
}

// PartlyApplied returns the error that the client gets when one part of a write has failed, but another part may have been applied. It
// turns Overloaded and Unavailable into a WriteFailure, because these two errors tell the client that nothing was applied. The client
// would then repeat the write, even if it is a counter increment.
func (c *Coordinator) PartlyApplied(err error, cl cql.Consistency, t cql.WriteType) error {
	if !cql.Unapplied(err) {
		return err
	}
	a := Acks{Consistency: cl, Need: 1}
	a.Fail(c.self, cql.Failure{Endpoint: c.self.Internode, Reason: cql.ReasonUnknown})
	failed := a.WriteFailure(t)
	failed.Message += ". A part of the write was refused: " + err.Error()
	return failed
}

// byPartition groups mutations by partition key, and keeps their order within each group.
func byPartition(ms []request.Mutation) [][]request.Mutation {
	if len(ms) == 1 {
		return [][]request.Mutation{ms}
	}
	var groups [][]request.Mutation
	index := map[string]int{}
	for _, m := range ms {
		i, ok := index[string(m.Key)]
		if !ok {
			i = len(groups)
			index[string(m.Key)] = i
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], m)
	}
	return groups
}

// writing is a pending write of one partition.
type writing struct {
	c    *Coordinator
	kind cql.WriteType
	body []byte // the mutations as they are sent
	// made is the creation time that is stored with the hints for this write (see Coordinator.made).
	made time.Time
	// shared is set if the write also goes to other replicas, to their hints, or to a batch log. The client must then not get the error
	// Overloaded if the local replica refuses the write. That error would mean that no node has the write.
	shared bool
	// decided is set if a majority has accepted the write in Paxos. The next proposer would commit the write, so it already meets the
	// level ANY.
	decided bool
	// savesHints is set if a hint meets the level ANY only once it is synced.
	savesHints bool
	// three holds the live replicas, which saves an allocation at the usual replication factor.
	three [3]*ring.Node

	mu   sync.Mutex // guards the rest
	acks Acks
	// left is the number of replicas whose results are missing. It includes an extra 1 until all replicas have been asked.
	left int
	// held is the postponed local write. It is nil if the local write was not postponed, or has ended.
	held *heldWrite
	// hinted is set once the write is stored in a way that meets the level ANY, usually as a hint.
	hinted bool
	done   func(error) // nil once it was called
}

// startWrite sends one partition's mutations to all replicas of the partition, and keeps no reference to the mutations. The parameter
// "applied" is true if the local replica has already applied the mutations. Replicas that are down or do not answer get hints. The
// parameter "made" is stored as the creation time of those hints. Unless "applied" is true, the caller must call endAfterSync on the result.
func (c *Coordinator) startWrite(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, t cql.WriteType, timeout time.Duration, applied bool,
	made time.Time, done func(error)) (local localWrite) {
	replicas := p.Writers(ms[0].Token)
	body := request.EncodeMutations(make([]byte, 0, request.EncodedSize(ms)+c.routeRoom(replicas)), ms)
	w := &writing{c: c, kind: t, body: body, made: made, shared: len(replicas) > 1 || t == cql.WriteBatch, done: done}
	w.savesHints = cl == cql.Any && c.store.AwaitsSync(ms[0].Table)
	live, self := w.three[:0], false
	for _, n := range replicas {
		switch {
		case c.isSelf(n):
			self = true
			live = append(live, n)
		case c.net.Alive(n):
			live = append(live, n)
		default:
			w.hinted = c.hints.Keep(n, w.body, made) || w.hinted
		}
	}
	w.expect(p, cl, live, ms[0].Token)
	m := messaging.Message{Verb: messaging.Write, Body: w.body, Timeout: c.DeliveryTime(timeout), Epoch: p.Epoch}
	if c.replaying {
		m.Verb = messaging.ReadRepair
	}
	if self && !applied && len(live) > 1 && slices.ContainsFunc(ms, func(m request.Mutation) bool { return len(m.Table.Views) > 0 }) {
		own := request.Clone(ms)
		w.hold(m, func() error { return unsynced.Wait(c.applyHere(p.Epoch, own, c.replaying)) })
		self = false
	}
	flying := c.Depart()
	w.spread(slices.DeleteFunc(live, c.isSelf), m, flying)
	// Only a logged batch gets here from a peer's answer. Any other write is on its client's goroutine, where a delay rightly slows that client.
	if self && !applied && (!c.inline(c.self) || t == cql.WriteBatch && !c.writesInline(c.self)) {
		w.send(c.self, m, flying, nil)
		self = false
	}
	flying.Add(-1)
	if self && applied {
		w.end(c.self, nil)
	} else if self {
		if s, err := c.applyHere(p.Epoch, ms, c.replaying); err != nil || s == nil {
			w.end(c.self, err)
		} else {
			local = localWrite{w, s}
		}
	}
	w.end(nil, nil) // all replicas have been asked
	w.limitWait(timeout, replicas)
	return local
}

// localWrite is a write whose local replica lacks only its sync. The zero value stands for any other write.
type localWrite struct {
	w    *writing
	sync unsynced.Sync
}

// endAfterSync starts the sync, and counts its result as the answer of the local replica. Other replicas may meet the level before that.
func (l localWrite) endAfterSync() {
	if w := l.w; w != nil {
		l.sync.Then(func(err error) { w.end(w.c.self, err) })
	}
}

// expect makes the write wait for the given replicas of a token. While that token moves to other nodes, the consistency level must be met
// among both the old and the new replicas.
func (w *writing) expect(p *ring.Placement, cl cql.Consistency, asked []*ring.Node, tok ring.Token) {
	dc := w.c.self.DC
	w.acks.open(p, cl, dc, asked).joint(p, dc, asked, tok)
	w.left = len(asked) + 1
}

// send sends the write to one replica, and passes the result to the callback "done". If "done" is nil, the result goes to the method
// w.end.
func (w *writing) send(n *ring.Node, m messaging.Message, flying *atomic.Int64, done func(error)) {
	begun := w.c.clock.Now()
	flying.Add(1)
	w.c.Call(n, m, func(_ []byte, err error) {
		if w.c.speeds.add(n, w.c.clock.Now().Sub(begun), err); done != nil {
			done(err)
		} else {
			w.end(n, err)
		}
		flying.Add(-1)
	})
}

// awaited reports whether the client still waits for the write.
func (w *writing) awaited() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.done != nil
}

// This method records a replica's result. A call in which n is nil signals that all replicas have been asked.
func (w *writing) end(n *ring.Node, err error) {
	silent := IsSilent(err)
	// A stored hint normally satisfies the consistency level ANY. It does not if the write belongs to a logged batch.
	hinted := (silent || w.hintsRefusal(n, err)) && w.c.hints.Keep(n, w.body, w.made) && w.kind != cql.WriteBatch
	kept := n == nil && w.decided && w.acks.Consistency == cql.Any
	w.mu.Lock()
	w.left--
	w.hinted = w.hinted || hinted || kept
	status := w.acks.Status()
	switch {
	case n == nil || silent:
	case err == nil:
		status = w.acks.Ack(n)
	default:
		status = w.acks.Fail(n, failure(n, err))
	}
	switch {
	case w.held == nil:
	case n != nil && w.c.isSelf(n):
		w.held = nil
	case n != nil && err == nil || w.left == 1:
		w.release()
	}
	done := w.done
	if done == nil || w.held != nil && w.held.inline || status == Waiting && w.left > 0 && !kept {
		w.mu.Unlock()
		return
	}
	w.done = nil
	out := w.outcome(status, n, err)
	w.mu.Unlock()
	w.report(status, out, done)
}

// report passes the write's outcome to "done". If only hints hold the write, it may have to sync them first.
func (w *writing) report(status Status, out error, done func(error)) {
	if out != nil || status == Met || !w.savesHints {
		done(out)
		return
	}
	var reported atomic.Bool
	report := func(saved bool) {
		switch {
		case reported.Swap(true):
		case saved:
			done(nil)
		default:
			done((&Acks{Consistency: cql.Any, Need: 1}).WriteTimeout(w.kind))
		}
	}
	stop := w.c.clock.AfterFunc(w.c.timeouts.Load().Write, func() { report(false) })
	w.c.hints.Save(func(saved bool) {
		stop()
		report(saved)
	})
}

// hintsRefusal reports whether to store a hint for a replica that has refused the write. That is done only at the level ANY, where a hint
// counts as success. A node stores no hints for itself. It also stores none if the replica does not know the table, because a hint for a
// dropped table could never be delivered. Source: StorageProxy.mutate.
func (w *writing) hintsRefusal(n *ring.Node, err error) bool {
	return err != nil && w.acks.Consistency == cql.Any && !w.decided && !w.c.isSelf(n) &&
		messaging.FailureOf(err).Reason != cql.ReasonIncompatibleSchema
}

// outcome returns the result for the client.
func (w *writing) outcome(status Status, n *ring.Node, err error) error {
	switch {
	case status == Met:
		return nil
	case w.acks.Consistency == cql.Any && w.hinted:
		w.c.hints.NoteLastCopy()
		return nil
	case status == Failed:
		if answer := answerOf(err); answer != nil && w.c.isSelf(n) && !((w.shared || w.decided) && cql.Unapplied(err)) {
			return answer // the mutation itself is invalid
		}
		return w.acks.WriteFailure(w.kind)
	}
	return w.acks.WriteTimeout(w.kind)
}
