package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// acceptor is the Paxos acceptor of a replica. It stores its promises and accepted proposals in the table system.paxos, until they expire
// (see expiry.go). Source: org.apache.cassandra.db.SystemKeyspace.savePaxosWritePromise.
type acceptor struct {
	r       *Replica
	table   *schema.Table // system.paxos
	started int64         // the trusted time of the node's start
	// This flag is set once other nodes may have run Paxos rounds on this replica. Until then, this node decides its conditional writes by
	// itself (see Agree), and stores no Paxos state.
	asked atomic.Bool
	// This is the time of the last decision that Agree made without storing Paxos state. Before any such decision, it is the time of the
	// node's start. The acceptor refuses all ballots up to this time.
	alone    atomic.Int64
	unsynced unsyncedVotes
	bound    *ballotBound
	columns  struct{ promised, accepted, proposal, committed, update, commitMark schema.ColumnID }
}

// lastBallot, in the year 5138, is the latest time that a ballot may have. The table cannot store much later ones.
const lastBallot = 1e17

// A timestamp may be ahead of the trusted time (see package clock) by at most this duration. A larger lead means that the wall clock has
// jumped.
const jumped = time.Second

func newAcceptor(r *Replica, table *schema.Table) *acceptor {
	a := &acceptor{r: r, table: table}
	a.bound = &ballotBound{engine: r.engine, events: r.events, clock: r.clock, now: r.env.Now, started: r.env.Now()}
	id := func(name string) schema.ColumnID { return table.ByName[name].ID }
	a.columns.promised, a.columns.accepted, a.columns.proposal = id("in_progress_ballot"), id("proposal_ballot"), id("proposal")
	a.columns.committed, a.columns.update = id("most_recent_commit_at"), id("most_recent_commit")
	a.columns.commitMark = id("most_recent_commit_version")
	a.started = r.clock.Trusted().UnixMicro()
	a.alone.Store(a.started)
	a.asked.Store(!a.isEmpty())
	return a
}

// isEmpty reports whether system.paxos is empty.
func (a *acceptor) isEmpty() bool {
	open := request.KeyBound{Open: true}
	it, err := a.r.engine.Read(context.Background(), &request.Read{
		Table: a.table, Range: request.KeyRange{Start: open, End: open}, RowLimit: 1, Now: a.r.clock.Trusted().Unix(),
	})
	if err != nil {
		return false
	}
	defer it.Close()
	return !it.NextPartition() && it.Err() == nil
}

// Paxos runs a messaging.PaxosPrepare, PaxosRead, PaxosPropose or PaxosCommit step. When the method returns, the new state is as durable
// as commitlog_sync and sync_conditional_writes require.
func (r *Replica) Paxos(v messaging.Verb, q *paxos.Request) (*paxos.Reply, error) {
	a := r.acceptor
	if max(q.Ballot.Time, q.Committed.Time) > lastBallot {
		return nil, &messaging.Failure{Text: "the ballot is too far in the future"}
	}
	if v != messaging.PaxosCommit && !a.elects(q) {
		return &paxos.Reply{}, nil
	}
	// The replica has lost Paxos state of this partition. It may have forgotten a vote, so it must not vote.
	if v != messaging.PaxosCommit && r.gaps.HasKey(a.table, q.Key) {
		return nil, coordinator.ErrLacking
	}
	if v == messaging.PaxosPropose {
		if err := a.checkProposal(q); err != nil {
			return nil, err
		}
	}
	if v == messaging.PaxosPropose && !q.Committed.IsZero() {
		carried := &paxos.Request{Table: q.Table, Key: q.Key, Ballot: q.Committed, Change: q.Update, Electorate: paxos.Repeated}
		if _, err := a.step(messaging.PaxosCommit, carried, noSync); err != nil { // it shares the sync of the proposal
			return nil, err
		}
	}
	if a.mustSync(v, q) {
		return a.step(v, q, ownSync)
	}
	return a.step(v, q, usualSync)
}

// syncNeed says how durable a Paxos step must be before it is answered.
type syncNeed uint8

const (
	noSync    syncNeed = iota
	usualSync          // as durable as commitlog_sync requires of a write
	ownSync            // synced in every mode of the commit log
)

// step runs a step in which the acceptor may take part.
func (a *acceptor) step(v messaging.Verb, q *paxos.Request, need syncNeed) (*paxos.Reply, error) {
	r := a.r
	r.replaying.RLock()
	defer r.replaying.RUnlock()
	limits := a.limitsOf(r.cluster.Table(q.Table), q.Key)
	if (v == messaging.PaxosPrepare || v == messaging.PaxosRead) && !q.Ballot.IsZero() {
		left, err := r.leftByTransactions(r.cluster.Table(q.Table), q.Key, q.Ballot.Time)
		if err != nil {
			return nil, err
		}
		limits.floor = max(limits.floor, left)
	}
	var ms []request.Mutation
	if v == messaging.PaxosCommit && len(q.Change) > 0 {
		var err error
		if ms, err = r.decode(q.Change); err != nil {
			return nil, err
		}
		if !limits.admit(q) {
			ms, q = nil, &paxos.Request{Table: q.Table, Key: q.Key, Ballot: q.Ballot}
		}
	}
	if v == messaging.PaxosRead && q.Ballot.IsZero() {
		return a.look(q, limits)
	}
	a.asked.Store(true)
	unlock := r.engine.LockPartition(a.table, q.Key)
	s, version, err := a.load(q.Table, q.Key)
	if err != nil {
		unlock()
		return nil, err
	}
	if at := max(a.alone.Load(), limits.floor); v != messaging.PaxosCommit && q.Ballot.Time <= max(at, a.bound.forgotten()) {
		unlock()
		// The reply names the ballot time that the proposer has to beat.
		s.Promised.Time = max(s.Promised.Time, at, a.bound.toBeat())
		return limits.reply(false, s), nil
	}
	done, before := false, s.Promised
	switch v {
	case messaging.PaxosPrepare, messaging.PaxosRead:
		done = s.Prepare(q.Ballot)
	case messaging.PaxosPropose:
		done = s.Propose(q.Ballot, q.Change)
	default:
		done = s.Commit(q.Ballot, q.Change)
	}
	if !done {
		unlock()
		// The Paxos state is unchanged, because the acceptor has refused the step or already knows this commit or a newer one. The change
		// of a commit is applied anyway, because the proposer counts the reply as an acknowledgement of the write.
		if len(ms) > 0 && q.Electorate != paxos.Repeated {
			err = unsynced.Wait(r.ApplyDecided(stuck.Conditional, ms))
		}
		if err == nil && v == messaging.PaxosCommit && need == ownSync {
			err = r.engine.Sync()
		}
		return limits.reply(false, s), err
	}
	commit, err := r.applyDecided(stuck.Conditional, append(ms, a.save(q.Table, q.Key, s, version+1, v == messaging.PaxosCommit)))
	reply := limits.reply(true, s)
	if v == messaging.PaxosRead && err == nil {
		reply.Seen = a.seen(q, before)
		// The reply must not report an accepted proposal that a power cut could undo.
		if need == ownSync && q.Carries && a.bound.covers(q.Ballot) && a.unsynced.of(q.Key).Load() == 0 {
			need = noSync
		}
	}
	if v == messaging.PaxosPropose && err == nil && (need == ownSync || !commit.Done()) {
		waiting := a.unsynced.of(q.Key)
		waiting.Add(1)
		defer waiting.Add(-1)
	}
	unlock()
	switch {
	case err != nil:
	case need == ownSync:
		err = a.bound.syncAndRaise(q.Ballot) // concurrent votes share one sync
	case need == usualSync && len(ms) > 0:
		err = unsynced.Wait(r.awaited(commit, ms), nil)
	case need == usualSync:
		err = commit.Wait()
	}
	return reply, err
}

// mustSync reports whether a step must survive a power cut before it is answered. A voter that forgot a promise or an accepted change could
// help a second majority to decide otherwise. A lost commit does no harm, because the next round finds the accepted change again. The
// exception is a commit that a later round repeats, because that round is about to overwrite the accepted change.
func (a *acceptor) mustSync(v messaging.Verb, q *paxos.Request) bool {
	t := a.r.cluster.Table(q.Table)
	if t == nil || v == messaging.PaxosCommit && q.Electorate != paxos.Repeated {
		return false
	}
	p := a.r.cluster.Placement(t)
	return a.r.opts.SyncsWrites || a.r.opts.SyncConditionalWrites && p != nil && len(p.Writers(a.r.token(q.Key))) > 1
}

// checkProposal returns an error if a proposal has a new change that the replica could not apply now. It never refuses an earlier change
// that another proposer is finishing, because that change may be decided already. Such a change is recognized by its timestamps, which
// come from an earlier ballot.
func (a *acceptor) checkProposal(q *paxos.Request) error {
	t := a.r.cluster.Table(q.Table)
	if t == nil || len(q.Change) == 0 {
		return nil
	}
	refusal := a.r.refusal(t)
	if refusal == nil {
		return nil
	}
	ms, err := a.r.decode(q.Change)
	if err != nil || slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Stats.MaxTimestamp == q.Ballot.Time }) {
		return refusal
	}
	return nil
}

// leftByTransactions returns a timestamp that the ballot of a conditional write must exceed, or 0. If the table used to be transactional,
// transactions may have left cells with timestamps in the future. Those cells would hide a conditional write that was reported as applied.
func (r *Replica) leftByTransactions(t *schema.Table, key []byte, ballot int64) (int64, error) {
	if t == nil || t.Transactional() || !r.cluster.HasTransactions() {
		return 0, nil
	}
	return r.voter.Left(t, key, ballot)
}

// Agree runs prepare, propose and commit in one step, for a partition with no other replica. Nodes that join later
// cannot use older ballots, so they build on this decision.
func (r *Replica) Agree(t *schema.Table, key []byte, choose func() int64, decide func(ballot int64) ([]request.Mutation, error)) error {
	a := r.acceptor
	defer r.engine.LockPartition(a.table, key)()
	now := choose()
	left, err := r.leftByTransactions(t, key, now)
	if err != nil {
		return err
	}
	// This write gets a timestamp in the future, so later writes of this node might get lower ones. From now on, store Paxos state,
	// because only stored ballots can keep those writes in order.
	if left >= now || now > r.clock.Trusted().Add(jumped).UnixMicro() {
		a.asked.Store(true)
	}
	if a.asked.Load() {
		return a.agree(t, key, max(left, now-1), decide)
	}
	ms, err := decide(now)
	if err != nil || len(ms) == 0 {
		return err
	}
	for old := a.alone.Load(); now > old && !a.alone.CompareAndSwap(old, now); old = a.alone.Load() {
	}
	_, err = r.apply(ms)
	return err
}

// This method decides a conditional write in one step. It stores the Paxos state, so that the rounds of other nodes are ordered with this
// write. The parameter "floor" is a time that the chosen ballot must exceed.
func (a *acceptor) agree(t *schema.Table, key []byte, floor int64, decide func(ballot int64) ([]request.Mutation, error)) error {
	s, version, err := a.load(t.ID, key)
	if err != nil {
		return err
	}
	limits := a.limitsOf(t, key)
	limits.expire(s)
	// An accepted proposal may already count as decided, so it is committed first.
	if len(s.Proposal) > 0 {
		open, err := a.r.decode(s.Proposal)
		if err != nil {
			return err
		}
		s.Commit(s.Accepted, s.Proposal)
		version++
		if _, err := a.r.applyDecided(stuck.Conditional, append(open, a.save(t.ID, key, s, version, true))); err != nil {
			return err
		}
	}
	b := paxos.Ballot{Time: max(s.Promised.Time+1, s.Committed.Time+1, limits.floor+1, floor+1), Node: [8]byte(a.r.self.ID[8:])}
	ms, err := decide(b.Time)
	if err != nil || len(ms) == 0 {
		return err
	}
	// The size limits are checked on the change alone. The Paxos state that is written with it holds a second copy of the change, which
	// must not count towards the limits.
	if err := cmp.Or(a.r.refusal(t), a.r.Check(ms)); err != nil {
		return err
	}
	s.Promised = b
	s.Commit(b, request.EncodeMutations(nil, ms))
	_, err = a.r.applyDecided(stuck.Conditional, append(ms, a.save(t.ID, key, s, version+1, true)))
	return err
}

// This method reports whether the proposer and this replica agree on the partition's voters. Source:
// org.apache.cassandra.service.paxos.PaxosPrepare, ELECTORATE_MISMATCH.
func (a *acceptor) elects(q *paxos.Request) bool {
	t := a.r.cluster.Table(q.Table)
	if t == nil {
		return false
	}
	// While data move, a proposer may use the old or the new replicas, so both are accepted. The epoch check (Cluster.Fence) refuses
	// proposers that are too far behind.
	for p := a.r.cluster.Placement(t); p != nil; p = p.Other() {
		replicas, dc := p.Replicas(a.r.token(q.Key)), a.r.self.DC
		for _, serial := range [...]cql.Consistency{cql.Serial, cql.LocalSerial} {
			if q.Electorate == paxos.ElectorateOf(t, ring.Elect(replicas, serial, dc).ID) {
				return true
			}
		}
	}
	return false
}

// load reads a partition's Paxos state and its write timestamp.
func (a *acceptor) load(table schema.UUID, key []byte) (s *paxos.State, version int64, err error) {
	at := row.Bound{Values: [][]byte{table[:]}, Inclusive: true}
	it, err := a.r.engine.Read(context.Background(), &request.Read{
		Table: a.table, Keys: [][]byte{key}, Slices: []row.Slice{{Start: at, End: at}}, Now: a.r.clock.Trusted().Unix(),
	})
	if err != nil {
		return nil, 0, err
	}
	defer it.Close()
	s = &paxos.State{}
	if it.NextPartition() {
		if x := it.NextRow(); x != nil {
			s, version = a.stateOf(x.Clone())
			dropTruncated(s, version, a.r.events.EmptiedAt(table))
			if len(s.Update) > 0 && version >= leastCount {
				a.dropPurged(table, key, s, a.timeOf(a.committedAt(x, s, version)))
				// The ballot came from a clock that was ahead, and an older version stored it without recording when. The real age of the
				// committed change is therefore unknown, so the change is dropped from the state.
			} else if s.Committed.Time > a.started+clockSlack.Microseconds() {
				s.Update = nil
			}
		}
	}
	return s, version, it.Err()
}

// stateOf decodes a row of system.paxos, and returns the state and the row's timestamp. The state shares memory with the row.
func (a *acceptor) stateOf(x *row.Row) (s *paxos.State, version int64) {
	s = &paxos.State{}
	value := func(id schema.ColumnID) []byte {
		c := x.Cell(id)
		if c == nil {
			return nil
		}
		version = c.Timestamp
		return c.Value
	}
	s.Promised, s.Accepted, s.Committed = paxos.BallotOf(value(a.columns.promised)), paxos.BallotOf(value(a.columns.accepted)), paxos.BallotOf(value(a.columns.committed))
	s.Proposal, s.Update = value(a.columns.proposal), value(a.columns.update)
	return s, version
}

// commitMark returns a value that identifies the last commit in s. The value goes into a cell of system.paxos that only commits write. So
// the timestamp of that cell shows when the commit was stored, even after later rounds have rewritten the other cells.
func commitMark(s *paxos.State) []byte {
	return binary.BigEndian.AppendUint32(nil, uint32(s.Committed.Time))
}

// committedAt returns the time at which the last commit was stored in x, a row of system.paxos. The time is a value of the node's
// monotonic counter. Older releases do not record that time (see commitMark). For a row that such a release wrote, the result is the row's
// timestamp, "version".
func (a *acceptor) committedAt(x *row.Row, s *paxos.State, version int64) int64 {
	if c := x.Cell(a.columns.commitMark); c != nil && bytes.Equal(c.Value, commitMark(s)) {
		return c.Timestamp
	}
	return version
}

// save returns the mutation that stores the Paxos state s. The mutation's timestamp is the node's monotonic counter, but at least
// "version". The parameter "committed" is true if s has a new commit.
func (a *acceptor) save(table schema.UUID, key []byte, s *paxos.State, version int64, committed bool) request.Mutation {
	version = max(version, a.r.clock.Count())
	var b request.Builder
	b.Reset(a.table, key, a.r.token(key))
	b.Row([][]byte{table[:]})
	set := func(id schema.ColumnID, v []byte) {
		b.Cell(row.Cell{Column: id, Value: append([]byte{}, v...), Timestamp: version, Local: row.NoLocal})
	}
	set(a.columns.promised, s.Promised.UUID())
	set(a.columns.accepted, s.Accepted.UUID())
	set(a.columns.proposal, s.Proposal)
	set(a.columns.committed, s.Committed.UUID())
	set(a.columns.update, s.Update)
	if committed {
		set(a.columns.commitMark, commitMark(s))
	}
	return b.Mutation()
}
