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
func (x *run) begin(then func([]site)) {
	if x.request != nil { // a single node that has waited still needs no ballots
		if ran, err := x.voter.runAlone(x.ctx, x.c, x.request, x.places, x.level); ran {
			x.end(err)
			return
		}
	}
	sites, ok := x.locate(x.places)
	if !ok {
		return
	}
	if x.request == nil {
		then(sites)
		return
	}
	x.advanceTime()
	switch err := x.admit(sites); {
	case errors.Is(err, errClosing):
		x.pause(err)
	case err != nil:
		x.end(err)
	default:
		x.finishConditionals(sites, 0, then)
	}
}

// admit checks the tables and the live replicas, and says in each site what the request does there.
func (x *run) admit(sites []site) error {
	if len(sites) < len(x.places) {
		return errDropped
	}
	alive := func(n *ring.Node) bool { return n.ID == x.voter.Self || x.c.Network().Alive(n) }
	for i := range sites {
		s := &sites[i]
		if _, err := x.voter.admit(x.request, s.place); err != nil {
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
		if s.written = writes(x.request, s.place); s.written {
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
func (x *run) finishConditionals(sites []site, from int, then func([]site)) {
	for i := from; i < len(sites); i++ {
		if s := &sites[i]; opening(s.of) {
			rd := &request.Read{Table: s.of, Keys: [][]byte{[]byte(s.key)}, Now: x.voter.Now().Unix(), RowLimit: 1}
			x.c.StartRead(x.ctx, s.placement, rd, cql.Serial, func(_ *answer.Answer, err error) {
				x.post(func() {
					if err != nil {
						x.pause(err)
						return
					}
					x.finishConditionals(sites, i+1, then)
				})
			})
			return
		}
	}
	then(sites)
}

// look tries to read without a ballot. That writes nothing and disturbs nobody. Voters that have not read all partitions in
// one moment are asked again, whether any ballot has come since.
func (x *run) look() {
	x.begin(func(sites []site) {
		x.ask(newPoll(sites, func(first *poll) {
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
				x.lookAgain(first, r)
			}
		}), messaging.TransactionPrepare, step{now: x.timeToAsk()})
	})
}

func (x *run) lookAgain(first *poll, r *rowsRead) {
	bare := lists.Map(first.sites, func(s site) site { s.reads = nil; return s })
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
	x.begin(func(sites []site) {
		x.prepare(sites, x.timeToAsk(), func(p *poll) {
			for i := range sites {
				if _, m := p.top(i); m != nil {
					x.settle(m)
					return
				}
			}
			if x.request == nil {
				x.validate(sites, nil)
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
				x.chooseTimestamp(sites, r, func(timestamp int64) { x.conclude(sites, r, timestamp, certain) })
			})
		})
	})
}

// conclude lets the request decide, and proposes the result. certain says that the rows were those of one moment.
func (x *run) conclude(sites []site, r *rowsRead, timestamp int64, certain bool) {
	ms, err := x.decide(r, timestamp)
	if err == nil && len(ms) > 0 {
		err = cmp.Or(checkWrites(x.request, x.places, ms), x.c.CheckProposal(ms))
	}
	switch {
	case err == nil && len(ms) > 0:
		for i := range sites {
			s := &sites[i]
			if own := lists.Filter(ms, func(m request.Mutation) bool { return m.Table.ID == s.table && string(m.Key) == s.key }); own != nil {
				s.change = request.EncodeMutations(nil, own)
			}
		}
		x.proposed = &proposal{&mark{id: x.ballot, epoch: x.epoch, places: x.places}, sites, x.c.TruncationGuard()}
		x.propose(x.proposed.mark, sites)
	case certain: // the proposal of nothing only makes the partitions quiet again
		x.ask(newPoll(sites, nil), messaging.TransactionAccept, step{ballot: x.ballot, last: true})
		x.end(err)
	default:
		x.validate(sites, err)
	}
}

// validate ends a request without writes. Majorities that still accept its ballot show that nothing has changed since it read.
func (x *run) validate(sites []site, result error) {
	x.ask(newPoll(sites, x.orRetry(func(*poll) {
		if x.request == nil { // this node may be no voter any more
			x.send(&ring.Node{ID: x.voter.Self}, messaging.TransactionFinish, &step{ballot: x.ballot, parts: []part{{place: x.places[0]}}}, nil)
		}
		x.end(result)
	})), messaging.TransactionAccept, step{ballot: x.ballot, last: true})
}
