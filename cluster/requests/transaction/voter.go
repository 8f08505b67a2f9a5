package transaction

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// Voter is a replica's part in transactions: it is the acceptor of Paxos for the partitions that the node holds. It is safe for concurrent
// use.
type Voter struct {
	*store
	turns   *turns
	tickets *tickets
	blocked blocked
	holds   holds
	pending pendingSyncs
	// This is the time of the last call of Distrust, taken from the node's monotonic counter.
	distrusted atomic.Int64
	// closedRescues counts the recovered transactions that the voter has accepted in closed tables. A table is closed if it accepts no new
	// transactions. Drain watches the count for changes. The count starts from the node's monotonic counter, so that a restart also
	// changes it.
	closedRescues atomic.Uint64
}

// NewVoter returns the voter of a node.
func NewVoter(o Options) *Voter {
	v := &Voter{store: newStore(&o), turns: newTurns(o.Clock, o.Spawn), tickets: &tickets{clock: o.Clock}}
	v.closedRescues.Store(uint64(o.Count()))
	v.Distrust()
	return v
}

// Verbs lists the message verbs that a voter serves.
var Verbs = [...]messaging.Verb{
	messaging.TransactionPrepare, messaging.TransactionAccept, messaging.TransactionCommit, messaging.TransactionFinish, messaging.TransactionOrder,
	messaging.TransactionNewest,
}

// Serve answers a request with one of the Verbs. The node must know the request's epoch.
func (v *Voter) Serve(verb messaging.Verb, q *messaging.Request, answer func([]byte, error)) {
	if answer == nil {
		answer = func([]byte, error) {}
	}
	if verb == messaging.TransactionOrder {
		v.Spawn(func() { answer(v.obey(q.Body)) })
		return
	}
	s, err := decodeStep(q.Body, v.Table)
	if err != nil {
		answer(nil, err)
		return
	}
	for _, p := range s.parts {
		for _, rd := range p.reads {
			rd.Cost = q.Cost
		}
	}
	v.take(verb, s, q.Epoch, q.Deadline, func(r *reply, err error) {
		if err != nil {
			answer(nil, err)
			return
		}
		answer(r.encode(), nil)
	})
}

var (
	errNoTurn       = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "other transactions have kept the partitions busy"}
	errUnknownTable = &messaging.Failure{Reason: cql.ReasonIncompatibleSchema, Text: "the table is not known here"}
)

// take runs a step without blocking. It calls "done" once, with either a reply or an error.
func (v *Voter) take(verb messaging.Verb, s *step, epoch uint64, deadline time.Time, done func(*reply, error)) {
	partitions := sliceutil.Map(s.parts, func(p part) partition { return p.partition })
	v.tickets.follow(s.owner.Time)
	run := func() {
		var r *reply
		var err error
		switch verb {
		case messaging.TransactionPrepare:
			r, err = v.fenced(epoch, func() (*reply, error) { return v.prepare(s, partitions) })
		case messaging.TransactionAccept:
			r, err = v.fenced(epoch, func() (*reply, error) { return v.accept(s, partitions) })
		case messaging.TransactionCommit:
			r, err = v.fenced(epoch, func() (*reply, error) { return &reply{}, v.commit(s, partitions) })
		case messaging.TransactionNewest:
			r, err = v.fenced(epoch, func() (*reply, error) { return v.tellNewest(s) })
		default:
			r, err = &reply{}, v.finish(s, partitions)
		}
		if s.last {
			v.turns.release(s.owner)
		}
		switch {
		// A vote that was not stored, or a commit that was not applied, must not count towards a majority.
		case err != nil:
			r = nil
		case s.now != 0:
			r.ticket = v.tickets.now()
		}
		done(r, err)
	}
	if verb != messaging.TransactionPrepare {
		v.Spawn(run)
		return
	}
	v.turns.await(&waiter{owner: s.owner, partitions: partitions, fastRead: s.ballot.IsZero(), deadline: deadline, run: run, drop: func() { done(nil, errNoTurn) }})
}

// This method runs a step unless the coordinator's metadata are outdated. It checks the metadata again after the step, because a change of
// replicas may have advanced meanwhile. A new replica may then have copied this node's Paxos state before the step changed that state.
func (v *Voter) fenced(epoch uint64, f func() (*reply, error)) (*reply, error) {
	if epoch < v.Fence() {
		return nil, coordinator.ErrOutdated
	}
	r, err := f()
	if epoch < v.Fence() {
		return nil, coordinator.ErrOutdated
	}
	return r, err
}

// This method loads the states of a step's partitions, which the caller has locked. The verdict in the returned reply says whether the
// voter may agree to the step.
func (v *Voter) open(s *step, partitions []partition) ([]entry, *reply, error) {
	for _, p := range s.parts {
		t := v.Table(p.table)
		switch {
		case t == nil:
			return nil, nil, errUnknownTable
		// This node has lost the state of the partition, so it may have forgotten a promise and must not vote.
		case v.Gaps.HasKey(v.table, []byte(p.key)):
			return nil, nil, coordinator.ErrLacking
		case !v.elects(t, &p):
			return nil, &reply{verdict: later}, nil
		}
	}
	entries, err := v.load(partitions)
	if err != nil {
		return nil, nil, err
	}
	r := &reply{votes: sliceutil.Map(entries, func(e entry) vote { return vote{state: e.state} })}
	if s.ballot.IsZero() {
		return entries, r, nil
	}
	r.demand(s, v.horizon.Load().Bar)
	for i := range entries {
		if e := &entries[i]; !e.allows(s.ballot) {
			r.demand(s, e.promised.Time)
		}
	}
	return entries, r, nil
}

// This method turns the reply into a refusal, unless the step's ballot is later than the time "after".
func (r *reply) demand(s *step, after int64) {
	if s.ballot.Time <= after {
		r.verdict, r.beat, r.votes = beaten, max(r.beat, after), nil
	}
}

// This method reports whether the coordinator and this node agree on who votes in a partition. If they did not, two majorities might have
// no voter in common.
func (v *Voter) elects(t *schema.Table, p *part) bool {
	for x := v.Placement(t); x != nil; x = x.Other() {
		if p.electorate == ring.Elect(x.Replicas(v.Token([]byte(p.key))), cql.Serial, "").ID {
			return true
		}
	}
	return false
}

// This method reports whether a table accepts no new transactions. That is so if the table was dropped, if its transactional_mode is being
// turned off, or if Voter.Hold has paused the writes.
func (v *Voter) closed(table schema.UUID) bool {
	t := v.Table(table)
	return t == nil || t.Options.Transactions.Mode == schema.TransactionsOff || v.holds.any(v.Clock.Now())
}

func (v *Voter) anyClosed(partitions []partition) bool {
	return slices.ContainsFunc(partitions, func(p partition) bool { return v.closed(p.table) })
}

// prepare is the voter's side of step 1. It promises to accept no lower ballot, syncs that promise, and reads the rows under the same
// lock. A step without a ballot is a fast read, which only reads.
func (v *Voter) prepare(s *step, partitions []partition) (*reply, error) {
	defer v.lock(partitions)()
	if slices.ContainsFunc(s.parts, func(p part) bool { return p.written && v.closed(p.table) }) {
		return &reply{verdict: later}, nil
	}
	for _, p := range s.parts {
		if t := v.Table(p.table); p.written && t != nil {
			// A node that would refuse the writes must say so now. Once the transaction is committed, the node has to apply the writes.
			if err := v.Refusal(t); err != nil {
				return nil, err
			}
		}
	}
	entries, r, err := v.open(s, partitions)
	if err != nil || r.verdict != agreed {
		return r, err
	}
	if !s.ballot.IsZero() {
		for i := range entries {
			entries[i].expiryTime = max(entries[i].expiryTime, s.now)
			if entries[i].promised = s.ballot; s.parts[i].written {
				newest, err := v.check(&entries[i])
				if err != nil {
					return nil, err
				}
				r.demand(s, newest)
			}
		}
		if r.verdict != agreed {
			return r, nil
		}
		if err := v.saveSynced(entries, nil); err != nil {
			return nil, err
		}
	}
	if s.now != 0 {
		r.times = sliceutil.Map(entries, func(e entry) int64 { return e.expiryTime })
	}
	v.read(s, r)
	return r, nil
}

// maxAnswers is a size in bytes. Once the read results in a reply reach this size, no further results are added.
const maxAnswers = 2 << 20

// read adds the rows of the step's reads to a reply. If a read fails, the vote still counts. The coordinator then reads the rows itself,
// and reports the error.
func (v *Voter) read(s *step, r *reply) {
	size := 0
	for i, p := range s.parts {
		for _, rd := range p.reads {
			if r.times != nil {
				rd = readAt(rd, r.times[i])
			}
			var b []byte
			if rd.Table != nil && size < maxAnswers {
				var err error
				if b, err = v.Replica.Answer(context.Background(), nil, rd); err != nil {
					b = nil
				}
			}
			r.votes[i].answers, size = append(r.votes[i].answers, b), size+len(b)
		}
	}
}

// accept is the voter's side of step 2. Unless the voter has promised a higher ballot, it stores the proposed transaction (the intent) in
// each partition and syncs it. A step without an intent is an empty proposal, which ends all lower ballots. In a table that takes no new
// transactions, the voter accepts only transactions that are being recovered.
func (v *Voter) accept(s *step, partitions []partition) (*reply, error) {
	defer v.lock(partitions)()
	if s.intent != nil && v.anyClosed(s.intent.partitions) {
		if !s.rescues() {
			return &reply{verdict: later}, nil
		}
		v.closedRescues.Add(1)
	}
	entries, r, err := v.open(s, partitions)
	if err != nil || r.verdict != agreed {
		return r, err
	}
	changed := false
	for i := range entries {
		var m *intent
		if s.intent != nil {
			m = &intent{s.intent.id, s.intent.epoch, s.intent.partitions, s.parts[i].change}
		}
		if e := &entries[i]; e.accept(s.ballot, m) {
			e.intentSince, changed = v.Count(), true
		}
		// Only the reply to a prepare needs to carry the accepted transaction.
		r.votes[i].intent = nil
	}
	if changed && s.intent != nil {
		v.turns.intent(s.owner, partitions)
	}
	return r, v.saveSynced(entries, nil)
}

// commit is the voter's side of step 3. It applies the writes of a transaction that a majority in each partition has accepted, and syncs
// them. If a recovery commits the transaction under a later ballot, the voter records that, so that the first coordinator can learn the
// outcome.
func (v *Voter) commit(s *step, partitions []partition) error {
	var ms []request.Mutation
	for _, p := range s.parts {
		if len(p.change) > 0 {
			some, err := request.DecodeMutations(p.change, v.Table)
			if err != nil {
				return err
			}
			ms = append(ms, slices.DeleteFunc(some, func(m request.Mutation) bool { return m.Table == nil })...)
		}
	}
	if !s.rescues() {
		if len(ms) == 0 {
			return nil
		}
		_, err := v.Apply(ms)
		return cmp.Or(err, v.Engine.Sync())
	}
	defer v.lock(partitions)()
	entries, err := v.load(partitions)
	if err != nil {
		return err
	}
	for i := range entries {
		entries[i].rescue(s.intent.id)
	}
	return v.saveSynced(entries, ms)
}

// finish is the voter's side of step 4. It removes the intents of a transaction that a majority in each partition has applied. It needs no
// sync, because an intent that comes back after a power cut is only committed once more.
func (v *Voter) finish(s *step, partitions []partition) error {
	defer v.lock(partitions)()
	entries, err := v.load(partitions)
	var changed []entry
	for _, e := range entries {
		if e.finish(s.ballot) {
			changed = append(changed, e)
		}
	}
	if len(changed) == 0 {
		return err
	}
	return v.save(changed, nil)
}
