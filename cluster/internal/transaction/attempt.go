package transaction

import (
	"cmp"
	"errors"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// begin calls then with the sites of the request, once they can be used.
func (x *run) begin(then func([]replicaSet)) {
	if x.request != nil { // a single node that has waited still needs no ballots
		if ran, err := x.voter.runAlone(x.ctx, x.c, x.request, x.partitions, x.level); ran {
			x.end(err)
			return
		}
	}
	replicaSets, ok := x.locate(x.partitions)
	if !ok {
		return
	}
	if x.request == nil {
		then(replicaSets)
		return
	}
	x.advanceTime()
	switch err := x.admit(replicaSets); {
	case errors.Is(err, errClosing):
		x.pause(err)
	case err != nil:
		x.end(err)
	default:
		x.finishConditionals(replicaSets, 0, then)
	}
}

// admit checks the tables and the live replicas, and says in each site what the request does there.
func (x *run) admit(replicaSets []replicaSet) error {
	if len(replicaSets) < len(x.partitions) {
		return errDropped
	}
	alive := func(n *ring.Node) bool { return n.ID == x.voter.Self || x.c.Network().Alive(n) }
	for i := range replicaSets {
		s := &replicaSets[i]
		if _, err := x.voter.admit(x.request, s.partition); err != nil {
			return err
		}
		if opening(s.of) && x.voter.isAlone(s.of) { // its conditional writes take other locks, and the opening is quick
			return errClosing
		}
		for _, q := range s.quotas {
			if live := lists.Count(q.Among, alive); live < q.Need {
				return cql.UnavailableError(cql.Serial, "", q.Need, live)
			}
		}
		if s.written = writes(x.request, s.partition); s.written {
			if short := s.placement.SufficientToWrite(levelOf(x.level), x.voter.DC, x.voter.Token([]byte(s.key)), alive); short != nil {
				return short
			}
		}
		s.reads = lists.Filter(x.reads, func(rd *request.Read) bool { return rd.Table.ID == s.table && string(rd.Keys[0]) == s.key })
	}
	return nil
}

// finishConditionals ends the rounds of conditional writes from before a table's mode, in the sites from an index on. A majority
// then refuses new ones.
func (x *run) finishConditionals(replicaSets []replicaSet, from int, then func([]replicaSet)) {
	for i := from; i < len(replicaSets); i++ {
		if s := &replicaSets[i]; opening(s.of) {
			rd := &request.Read{Table: s.of, Keys: [][]byte{[]byte(s.key)}, Now: x.voter.Now().Unix(), RowLimit: 1}
			x.c.StartRead(x.ctx, s.placement, rd, cql.Serial, func(_ *answer.Answer, err error) {
				x.post(func() {
					if err != nil {
						x.pause(err)
						return
					}
					x.finishConditionals(replicaSets, i+1, then)
				})
			})
			return
		}
	}
	then(replicaSets)
}

// fastRead tries to read without a ballot. That writes nothing and disturbs nobody. Voters that have not read all partitions in
// one moment are asked again, whether any ballot has come since.
func (x *run) fastRead() {
	x.begin(func(replicaSets []replicaSet) {
		x.ask(newPoll(replicaSets, func(first *poll) {
			if !first.met() || !first.quiet() {
				x.resume()
				return
			}
			switch r := x.rowsOf(first); {
			case !r.complete() || !r.holdsAt(x.now):
				r.release()
				x.resume()
			case first.simultaneous():
				x.answer(r)
			default:
				x.confirmFastRead(first, r)
			}
		}), messaging.TransactionPrepare, step{now: x.timeToAsk()})
	})
}

func (x *run) confirmFastRead(first *poll, r *rowsRead) {
	bare := lists.Map(first.replicaSets, func(s replicaSet) replicaSet { s.reads = nil; return s })
	x.ask(newPoll(bare, func(second *poll) {
		same := second.met()
		for i := range bare {
			before, _ := first.top(i)
			now, _ := second.top(i)
			same = same && now.Time == before.Time
		}
		if x.hear(second); same && r.holdsAt(x.now) { // a read that has only a promise so far may have found an expiry
			x.answer(r)
			return
		}
		r.release()
		x.resume()
	}), messaging.TransactionPrepare, step{now: x.timeToAsk()})
}

// answer ends a request that writes nothing.
func (x *run) answer(r *rowsRead) {
	_, err := x.decide(r, x.seen)
	x.end(err)
}

// attempt runs the request under a new ballot. It first settles the transactions that it finds.
func (x *run) attempt() {
	x.begin(func(replicaSets []replicaSet) {
		x.prepare(replicaSets, x.timeToAsk(), func(p *poll) {
			for i := range replicaSets {
				if _, m := p.top(i); m != nil {
					x.recoverIntent(m)
					return
				}
			}
			if x.request == nil {
				x.validate(replicaSets, nil)
				return
			}
			r := x.rowsOf(p)
			certain := r.complete() && p.quiet() && p.simultaneous()
			x.fetch(p, r, func() {
				if !r.holdsAt(x.now) { // the next ballot takes the later time to a majority
					r.release()
					x.resume()
					return
				}
				x.chooseTimestamp(replicaSets, r, func(timestamp int64) { x.conclude(replicaSets, r, timestamp, certain) })
			})
		})
	})
}

// conclude lets the request decide, and proposes the result. certain says that the rows were those of one moment.
func (x *run) conclude(replicaSets []replicaSet, r *rowsRead, timestamp int64, certain bool) {
	ms, err := x.decide(r, timestamp)
	if err == nil && len(ms) > 0 {
		err = cmp.Or(checkWrites(x.request, x.partitions, ms), x.c.CheckProposal(ms))
	}
	switch {
	case err == nil && len(ms) > 0:
		for i := range replicaSets {
			s := &replicaSets[i]
			if own := lists.Filter(ms, func(m request.Mutation) bool { return m.Table.ID == s.table && string(m.Key) == s.key }); own != nil {
				s.change = request.EncodeMutations(nil, own)
			}
		}
		x.proposed = &proposal{&intent{id: x.ballot, epoch: x.epoch, partitions: x.partitions}, replicaSets, x.c.TruncationGuard()}
		x.propose(x.proposed.intent, replicaSets)
	case certain: // the proposal of nothing only makes the partitions quiet again
		x.ask(newPoll(replicaSets, nil), messaging.TransactionAccept, step{ballot: x.ballot, last: true})
		x.end(err)
	default:
		x.validate(replicaSets, err)
	}
}

// validate ends a request without writes. Majorities that still accept its ballot show that nothing has changed since it read.
func (x *run) validate(replicaSets []replicaSet, result error) {
	x.ask(newPoll(replicaSets, x.orRetry(func(*poll) {
		if x.request == nil { // this node may be no voter any more
			x.send(&ring.Node{ID: x.voter.Self}, messaging.TransactionFinish, &step{ballot: x.ballot, parts: []part{{partition: x.partitions[0]}}}, nil)
		}
		x.end(result)
	})), messaging.TransactionAccept, step{ballot: x.ballot, last: true})
}
