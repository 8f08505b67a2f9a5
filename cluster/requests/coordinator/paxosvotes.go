package coordinator

import (
	"errors"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// votes gathers the replies to one step.
type votes struct {
	mu   sync.Mutex // guards the rest
	acks *Acks
	// pending lists the voters that were asked and have not answered.
	pending []*ring.Node
	// spares lists the suspected voters that are asked only if the others fail or are silent. send asks one voter.
	spares []*ring.Node
	send   func(*ring.Node)
	// sending is true until all first requests were sent.
	sending bool
	// final is true if the step proposes a change. If it ends without a majority, the client may never learn the result.
	final bool
	// overdue is true once the step has waited for longer than usual. stop cancels the timer that sets it, or is nil.
	overdue bool
	stop    func()
	replies []vote // from the voters that agreed
	// refused is the number of voters that have rejected the step.
	refused int
	silent  int // voters that did not answer and may have agreed
	// contested is true if a voter has rejected the step for any other reason than a round that is over.
	contested bool
	// held is true if the step should wait for this node's own vote, even when a majority has already agreed. This node's vote carries the
	// rows of the read, and the other votes carry only digests.
	held bool
	next func(*votes) // nil once it was called
}

type vote struct {
	from *ring.Node
	*paxos.Reply
}

// ask sends a Paxos step to the voters. It calls "next" when a majority has agreed, or when waiting for a majority no longer pays.
func (r *round) ask(v messaging.Verb, change []byte, next func(*votes)) {
	q := &paxos.Request{Table: r.rd.Table.ID, Key: r.rd.Keys[0], Ballot: r.ballot, Electorate: paxos.ElectorateOf(r.rd.Table, r.electorate.ID), Change: change}
	q.Carries = r.synced
	m := r.message(v, q)
	s := &votes{acks: newCount(r.serial, r.electorate.Majority, len(r.electorate.Voters)), sending: true, next: next}
	s.held, s.final = v == messaging.PaxosRead && r.digests, v == messaging.PaxosPropose && change != nil
	s.acks.joint(r.p, r.c.self.DC, r.electorate.Voters, r.c.token(q.Key))
	last, informed := r.last, r.informed
	s.send = func(n *ring.Node) {
		if v != messaging.PaxosPropose || !q.Carries || last.Committed.IsZero() || slices.Contains(informed, n) {
			r.askVoter(s, n, m, q)
			return
		}
		// The proposal supersedes the accepted copies of the last change. So whoever accepts it must sync the commit of that change with it.
		carrier, m := *q, m
		carrier.Committed, carrier.Update = last.Committed, last.Update
		m.Body = carrier.Append(nil)
		r.askVoter(s, n, m, &carrier)
	}
	asked := sliceutil.Filter(r.electorate.Voters, r.c.alive)
	// A proposal that all voters have refused can be tried again, but not one that a silent voter may have accepted.
	if suspects := sliceutil.Filter(asked, r.c.Suspect); s.final && r.p.Other() == nil && len(asked)-len(suspects) >= r.electorate.Majority {
		asked, s.spares = slices.DeleteFunc(asked, func(n *ring.Node) bool { return slices.Contains(suspects, n) }), suspects
	}
	s.pending = slices.Clone(asked)
	// This node is asked last, because its vote may block, and the other voters can work meanwhile.
	for _, local := range [...]bool{false, true} {
		for _, n := range asked {
			if r.c.isSelf(n) == local {
				s.send(n)
			}
		}
	}
	s.mu.Lock()
	s.sending = false
	r.judgeAndUnlock(s)
}

func (r *round) message(v messaging.Verb, q *paxos.Request) messaging.Message {
	m := messaging.Message{Verb: v, Body: q.Append(nil), Timeout: r.c.timeouts.Load().Write, Epoch: r.p.Epoch}
	if v == messaging.PaxosRead {
		m.Cost = r.rd.Cost
	}
	return m
}

// votesInline reports whether a node votes on the caller's goroutine. A vote that is synced does not, because that goroutine may be the one
// that reads the answers of a peer, and because two other voters may be quicker.
func (r *round) votesInline(n *ring.Node) bool { return r.c.inline(n) && !r.synced }

// askVoter sends a step to one voter, and counts the vote.
func (r *round) askVoter(s *votes, n *ring.Node, m messaging.Message, q *paxos.Request) {
	if r.votesInline(n) || q.Ballot.IsZero() && r.c.inline(n) {
		q.Read = r.readHere
		reply, err := r.stepHere(m, q)
		r.take(s, n, reply, err)
		return
	}
	if m.Verb == messaging.PaxosRead && r.c.isSelf(n) {
		own := *q
		own.Change = append([]byte{AskData}, q.Change[1:]...)
		m.Body = own.Append(nil)
	}
	r.call(n, m, func(b []byte, err error) {
		var reply *paxos.Reply
		if err == nil {
			reply, err = paxos.DecodeReply(b)
		}
		r.take(s, n, reply, err)
	})
}

// stepHere runs a step on the local replica.
func (r *round) stepHere(m messaging.Message, q *paxos.Request) (reply *paxos.Reply, err error) {
	err = r.c.Fenced(m.Epoch, func() (err error) {
		reply, err = r.c.local.Paxos(m.Verb, q)
		return err
	})
	return reply, err
}

// call sends a step as a message.
func (r *round) call(n *ring.Node, m messaging.Message, done func([]byte, error)) {
	flying := r.flying.Load()
	flying.Add(1)
	r.c.Call(n, m, func(b []byte, err error) {
		done(b, err)
		flying.Add(-1)
	})
}

// take counts one voter's reply.
func (r *round) take(s *votes, from *ring.Node, reply *paxos.Reply, err error) {
	s.mu.Lock()
	// A late reply must not change the votes of a step that has ended, because the next step reads them without the lock.
	if s.next == nil {
		s.mu.Unlock()
		return
	}
	s.pending = slices.DeleteFunc(s.pending, func(n *ring.Node) bool { return n == from })
	s.held = s.held && !r.c.isSelf(from)
	switch {
	case errors.Is(err, messaging.ErrUnreachable):
	// A voter that has not answered may still have agreed. The same holds for a voter that reports an outdated epoch, because a voter
	// checks the epoch again after voting.
	case err != nil && IsSilent(err):
		s.silent++
	case err != nil:
		s.acks.Fail(from, failure(from, err))
	case reply.Done:
		s.replies = append(s.replies, vote{from, reply})
		s.acks.Ack(from)
	default:
		s.refused++
		s.contested = s.contested || !reply.IsOver()
		r.know(max(reply.Promised.Time, reply.Committed.Time))
	}
	r.judgeAndUnlock(s)
}

// judgeAndUnlock ends the step, asks its spares, or lets it go on waiting.
//
// After a refusal, a new ballot is quicker than waiting for a silent voter. But giving up on a proposed change makes its result unknown, so
// that step waits for every voter that is not suspected.
func (r *round) judgeAndUnlock(s *votes) {
	status := s.acks.Status()
	beaten := s.refused > 0 && (s.overdue && !s.final || sliceutil.All(s.pending, r.c.Suspect))
	switch {
	case s.next == nil || s.sending:
	case status == Waiting && s.refused == 0 && s.spares != nil && (s.overdue || len(s.pending) == 0):
		spares := s.spares
		s.pending, s.spares = append(s.pending, spares...), nil
		s.mu.Unlock()
		for _, n := range spares {
			s.send(n)
		}
		return
	case status == Met && (!s.held || s.overdue), status == Failed, len(s.pending) == 0, beaten:
		next := s.next
		if s.next = nil; s.stop != nil {
			s.stop()
		}
		s.mu.Unlock()
		next(s)
		return
	case s.stop == nil && (status == Met || s.refused > 0 || s.spares != nil):
		s.stop = r.c.clock.AfterFunc(r.c.spareDelay(r.electorate.Voters), func() {
			s.mu.Lock()
			s.overdue = true
			r.judgeAndUnlock(s)
		})
	}
	s.mu.Unlock()
}
