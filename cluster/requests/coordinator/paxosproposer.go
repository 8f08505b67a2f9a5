package coordinator

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// round runs Paxos for one operation on a partition. The steps are prepare, read, decide, propose and commit. The functions in
// paxosread.go combine or skip steps where that is safe. After a conflict the round retries with a new ballot. Package paxos explains the
// protocol. Source: org.apache.cassandra.service.paxos.Paxos.
type round struct {
	c   *Coordinator
	ctx context.Context
	p   *ring.Placement
	rd  *request.Read
	// serial is SERIAL or LOCAL_SERIAL.
	serial cql.Consistency
	// replicas lists the nodes that serve the read.
	replicas []*ring.Node
	// writers lists the nodes that receive the commit. During a move, the list includes the pending replicas, which vote too.
	writers    []*ring.Node
	electorate ring.Electorate
	// commitAt is the consistency level at which the client wants the decided write to be applied.
	commitAt cql.Consistency
	// reading is true if the round serves a read. Such a round has no change of its own.
	reading   bool
	unanimous bool // every replica must take each step
	// digests is true if the other voters send only digests with their promises, because this node reads the rows itself.
	digests bool
	// synced is true if the voters sync their votes.
	synced bool
	// short is the result of isShort for the current ballot.
	short bool
	// last is the promise with the newest commit, and "informed" lists the voters whose promises have that commit.
	last     *paxos.Reply
	informed []*ring.Node
	// looked is set once a serial read has tried the fast path, which reads without a Paxos ballot (see the method "look").
	looked bool
	decide func(a *answer.Answer, ballot int64) (ms []request.Mutation, applied bool, err error)
	done   func(a *answer.Answer, applied bool, err error)

	deadline time.Time
	ballot   paxos.Ballot
	// wanted is the time that the first ballot should have. It is 0 once that ballot is made, because a ballot from the past would lose
	// each contest.
	wanted int64
	// early is true if the current ballot has such a time.
	early bool
	seen  atomic.Int64 // the time of the newest ballot that replicas have reported
	// contentions counts the retries that competing proposers have caused.
	contentions int
	// flying points to the counter of running writes that a TRUNCATE waits for (see Coordinator.Depart). The requests of the current
	// ballot are added to that counter, because they can carry changes.
	flying atomic.Pointer[atomic.Int64]
}

func (c *Coordinator) newRound(ctx context.Context, p *ring.Placement, rd *request.Read, serial cql.Consistency) *round {
	r := &round{c: c, ctx: ctx, p: p, rd: rd, serial: serial}
	r.elect()
	r.synced = c.syncsWrites || c.syncConditionalWrites && len(r.writers) > 1
	r.deadline = c.clock.Now().Add(c.timeouts.Load().CAS)
	return r
}

// elect looks up the partition's replicas and voters. They may have changed since the last ballot.
func (r *round) elect() {
	if p := r.c.cluster.Placement(r.rd.Table); p != nil {
		r.p = p
	}
	r.p = r.p.ForRead(ring.QuorumOf(r.serial)) // a debtor has no vote, but the round's read must ask it
	at := r.c.token(r.rd.Keys[0])
	r.replicas, r.writers = r.p.Replicas(at), r.p.Writers(at)
	r.electorate = ring.Elect(r.replicas, r.serial, r.c.self.DC)
	if r.unanimous {
		r.electorate.Majority = len(r.replicas)
	}
	// During a move the pending replicas vote too. The method "ask" then requires a majority of both the old and the new replicas.
	if len(r.writers) > len(r.replicas) {
		r.electorate.Voters = ring.Elect(r.writers, r.serial, r.c.self.DC).Voters
	}
}

// This method records the time of a ballot that the round has seen, so that the round's next ballot is higher.
func (r *round) know(at int64) {
	for old := r.seen.Load(); at > old && !r.seen.CompareAndSwap(old, at); old = r.seen.Load() {
	}
}

// begin starts an attempt of the round with the prepare step. The new ballot is higher than any ballot that the round has seen. A serial
// read may first try a fast path that needs no ballot.
func (r *round) begin() {
	now := r.c.clock.Now()
	if now.After(r.deadline) {
		r.fail(r.timeout(0))
		return
	}
	if t := r.c.cluster.Table(r.rd.Table.ID); t != nil && t.Transactional() != r.rd.Table.Transactional() {
		r.fail(request.ErrModeChanged)
		return
	}
	flying := r.c.Depart()
	defer flying.Add(-1)
	// A serial read waits during a TRUNCATE. Its Paxos round could commit an older change, which would bring rows back on a replica that
	// has already truncated.
	if r.reading && r.c.StopsWrites(r.rd.Table.ID) {
		r.c.clock.AfterFunc(firstBackoff, r.begin)
		return
	}
	r.flying.Store(flying)
	r.short = r.isShort()
	if r.short && r.reading && !r.looked {
		r.look()
		return
	}
	r.ballot = paxos.Ballot{Time: max(r.c.ballotTime(r.rd.Keys[0], r.wanted), r.seen.Load()+1), Node: r.c.author()}
	r.early, r.wanted = r.wanted != 0, 0
	r.know(r.ballot.Time)
	if r.short {
		r.ask(messaging.PaxosRead, r.question(), r.prepared)
	} else {
		r.ask(messaging.PaxosPrepare, nil, r.prepared)
	}
}

// author returns the part of a ballot that identifies the proposer. Each call returns a new value, so that ballots are unique. The
// ballot's time alone is not enough, because two rounds of this node may get the same time when the node's clock is behind.
func (c *Coordinator) author() (id [8]byte) {
	copy(id[:], c.self.ID[8:])
	binary.BigEndian.PutUint32(id[4:], c.rounds.Add(1))
	return id
}

// This method retries the round after a backoff, because another proposer is competing for the partition.
func (r *round) again() {
	r.contentions++
	r.c.store.Contended(r.rd.Table, r.rd.Keys[0])
	wait := min(firstBackoff<<min(r.contentions, 10), lastBackoff)
	r.c.clock.AfterFunc(time.Duration(r.c.chance.Random(int64(wait))), func() {
		r.elect()
		r.begin()
	})
}

func (r *round) fail(err error) { r.done(nil, false, err) }

// This method returns the error that the client gets when too few voters have answered a step.
func (r *round) timeout(received int) error {
	a := Acks{Consistency: r.serial, Need: r.electorate.Majority}
	if r.reading {
		return a.ReadTimeout(false) // votes do not count as read responses
	}
	a.received = received
	return a.CASTimeout(cql.WriteCAS, r.contentions)
}

// This method returns the error that the client gets when only a minority has accepted its change. A later ballot may or may not finish
// the change. Source: CasWriteUnknownResultException.
func (r *round) unknown(accepted int) error {
	return &cql.Error{
		Code: cql.CodeCASUnknown, Message: fmt.Sprintf("CAS operation result is unknown - proposal accepted by %d but not a quorum.", accepted),
		Detail: &cql.CASUnknown{Consistency: r.serial, Received: accepted, BlockFor: r.electorate.Majority},
	}
}

// untouched reports whether it is certain that no voter accepted the step.
func (s *votes) untouched() bool {
	return len(s.pending) == 0 && s.silent == 0 && len(s.replies) == 0 && len(s.acks.failures) == 0
}

// This method returns the error that the client gets when a proposal has no majority, but some voters may have accepted it.
func (r *round) doubtful(s *votes) error {
	switch {
	case s.acks.Status() == Failed:
		return s.acks.WriteFailure(cql.WriteCAS)
	case s.silent > 0:
		return r.timeout(len(s.replies))
	}
	return r.unknown(len(s.replies))
}

// This method handles a step that did not get a majority. The cause is either a newer ballot, which a retry can beat, or too few answers.
func (r *round) lost(s *votes) {
	switch {
	case s.refused > 0 && r.early && !s.contested: // there is no rival to make way for
		r.begin()
	case s.refused > 0:
		r.again()
	case s.acks.Status() == Failed && r.reading:
		r.fail(s.acks.ReadFailure(false))
	case s.acks.Status() == Failed:
		r.fail(s.acks.WriteFailure(cql.WriteCAS))
	default:
		r.fail(r.timeout(len(s.replies)))
	}
}

// This method handles the promises, which are the replies to the prepare step. The read that follows must see all earlier changes. So the
// round first finishes any change that was accepted but not committed, because that change may have been decided. The round also sends the
// last committed change to the voters that lack that change.
func (r *round) prepared(s *votes) {
	if s.acks.Status() != Met {
		r.lost(s)
		return
	}
	replies := s.replies
	var last, open *paxos.Reply
	for _, v := range replies {
		if last == nil || v.Committed.Compare(last.Committed) > 0 {
			last = v.Reply
		}
		if !v.Accepted.IsZero() && (open == nil || v.Accepted.Compare(open.Accepted) > 0) {
			open = v.Reply
		}
	}
	var behind []*ring.Node
	r.last, r.informed = last, nil
	for _, v := range replies {
		if v.Committed.Time < last.Committed.Time {
			behind = append(behind, v.from)
		} else {
			r.informed = append(r.informed, v.from)
		}
	}
	if open != nil && open.Accepted.Time > last.Committed.Time && len(open.Proposal) > 0 {
		// The open change supersedes the accepted copies of the last one. So where votes are synced, its proposal carries the last commit.
		r.finish(open.Proposal)
		return
	}
	if len(behind) == 0 {
		if a := r.agreed(replies); a != nil {
			r.propose(a, noOpenRound(replies))
			return
		}
	}
	// A voter that has promised without a sync could lose the commit in a power cut, and then answer the read. A repeated commit is synced.
	if r.synced && r.short && len(last.Update) > 0 {
		behind = append(behind, r.informed...)
	}
	r.repeatCommit(behind, replies, r.read)
}

// repeatCommit sends the last commit to the voters in "behind", and calls "next" once a majority has it. "replies" are the promises.
func (r *round) repeatCommit(behind []*ring.Node, replies []vote, next func()) {
	if len(behind) == 0 {
		next()
		return
	}
	// Any majority may hold the change, so the voters that have not promised are spares. A move needs two majorities, and has no spares.
	need := len(behind)
	for _, n := range r.electorate.Voters {
		if r.p.Other() == nil && r.c.alive(n) && !slices.ContainsFunc(replies, func(v vote) bool { return v.from == n }) {
			behind = append(behind, n)
		}
	}
	r.commit(&paxos.Request{Ballot: r.last.Committed, Change: r.last.Update, Electorate: paxos.Repeated}, behind, need, need, func(met bool) {
		if !met {
			r.again()
			return
		}
		next()
	})
}

// finish completes another proposer's change under this ballot, then starts over.
func (r *round) finish(change []byte) {
	r.ask(messaging.PaxosPropose, change, func(s *votes) {
		if s.acks.Status() != Met {
			r.lost(s)
			return
		}
		r.commit(&paxos.Request{Ballot: r.ballot, Change: change}, r.electorate.Voters, len(r.electorate.Voters), r.electorate.Majority, func(bool) { r.begin() })
	})
}

// commit sends a decided change to the first nodes of a list, whose other nodes are spares. It tells "next" whether "need" nodes have
// acknowledged the change.
func (r *round) commit(q *paxos.Request, nodes []*ring.Node, first, need int, next func(met bool)) {
	q.Table, q.Key = r.rd.Table.ID, r.rd.Keys[0]
	m := r.message(messaging.PaxosCommit, q)
	(&kOfN{
		c: r.c, nodes: nodes, first: first, need: need, done: func(met bool, _ []*ring.Node) { next(met) },
		ask: func(n *ring.Node, done func(error)) {
			if !r.votesInline(n) {
				r.call(n, m, func(_ []byte, err error) { done(err) })
				return
			}
			_, err := r.stepHere(m, q)
			done(err)
		},
	}).start()
}

// read is the read step of the Paxos round. It reads the requested rows from a quorum of the replicas, and then starts the propose step. A
// conditional write reads block after block until it has the rows that it needs. A serial read needs only the first block.
func (r *round) read() {
	r.readNext(r.c.Collect(r.p, r.rd, ring.QuorumOf(r.serial)))
}

// readNext reads the next block of the read step.
func (r *round) readNext(rows *Collection) {
	if rows.Answer != nil && r.ctx.Err() != nil { // the question also shows the request's watchdog that the read advances
		r.fail(r.timeout(0))
		return
	}
	r.readBlock(rows.Next(), func(a *answer.Answer, err error) {
		if err == nil && !r.reading {
			err = rows.Add(a)
			a = rows.Answer
		}
		switch {
		case err != nil:
			r.fail(err)
		case r.reading || rows.Whole() || r.rd.RowLimit > 0 && len(a.Partitions[0].Items) >= r.rd.RowLimit:
			r.propose(a, false)
		default: // a local replica answers within the call, so a direct call would grow the stack with each block
			r.c.clock.AfterFunc(0, func() { r.readNext(rows) })
		}
	})
}

// propose is the propose step of the Paxos round. It evaluates the condition on the rows that were read, and proposes the resulting
// change. If there is nothing to write, it proposes an empty change. The empty change supersedes any older proposal that only a minority
// has accepted, so that nobody can finish that proposal later. The parameter noneOpen is true if no such older proposal can exist.
func (r *round) propose(a *answer.Answer, noneOpen bool) {
	ms, applied, err := r.decide(a, r.ballot.Time)
	if err != nil {
		r.fail(err)
		return
	}
	var change []byte
	if applied && len(ms) > 0 {
		change = request.EncodeMutations(nil, ms)
	}
	// The round writes nothing, and there is no older proposal to supersede. The empty proposal then only tells the next round that this
	// round is over. So the client need not wait for the votes on the proposal.
	if change == nil && noneOpen {
		r.ask(messaging.PaxosPropose, nil, func(*votes) {})
		r.done(a, applied, nil)
		return
	}
	r.ask(messaging.PaxosPropose, change, func(s *votes) {
		switch {
		case s.acks.Status() == Met && change == nil:
			r.done(a, applied, nil)
		case s.acks.Status() == Met:
			r.carryOut(change)
		case change == nil || s.untouched():
			r.lost(s)
		// The round must not retry. Another ballot may still finish this proposal. A retry would then read its own write, and mistake it
		// for another client's write.
		default:
			r.fail(r.doubtful(s))
		}
	})
}

// carryOut is the commit step for the round's own change, which a majority has accepted. It waits for the consistency level that the
// client asked for.
func (r *round) carryOut(change []byte) {
	q := &paxos.Request{Table: r.rd.Table.ID, Key: r.rd.Keys[0], Ballot: r.ballot, Change: change}
	w := &writing{c: r.c, kind: cql.WriteSimple, body: change, made: r.c.made(), decided: true}
	w.expect(r.p, r.commitAt, r.writers, r.c.token(r.rd.Keys[0]))
	w.done = func(err error) {
		if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeWriteTimeout {
			err = w.acks.CASTimeout(cql.WriteSimple, r.contentions)
		}
		r.done(nil, true, err)
	}
	m := r.message(messaging.PaxosCommit, q)
	wait, writers := m.Timeout, r.writers
	m.Timeout = r.c.DeliveryTime(wait)
	commitHere := func() error {
		_, err := r.stepHere(m, q)
		return err
	}
	self := ring.Has(r.writers, r.c.self.ID)
	if self && len(r.rd.Table.Views) > 0 {
		w.hold(m, commitHere)
		self = false
	}
	live := make([]*ring.Node, 0, len(r.writers))
	for _, n := range r.writers {
		switch {
		case r.c.isSelf(n):
		case r.c.net.Alive(n):
			live = append(live, n)
		default:
			w.end(n, messaging.ErrUnreachable)
		}
	}
	w.spread(live, m, r.flying.Load())
	// The caller may be the goroutine that reads the answers of a peer, which must not wait for a sync.
	if self && (!r.c.writesInline(r.c.self) || r.c.syncsWrites) {
		w.send(r.c.self, m, r.flying.Load(), nil)
	} else if self {
		w.end(r.c.self, commitHere())
	}
	w.end(nil, nil)
	w.limitWait(wait, writers)
}
