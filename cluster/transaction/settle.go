package transaction

import (
	"cmp"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
)

// proposal is a run's own transaction.
type proposal struct {
	mark *mark
	// sites have the changes.
	sites []site
	// truncated reports whether a table may have been truncated since.
	truncated func(schema.UUID) bool
}

func (x *run) isOwn(m *mark) bool { return x.proposed != nil && x.proposed.mark.id == m.id }

// propose asks all sites to accept a transaction. It is committed when a majority in each has done so under one ballot.
func (x *run) propose(m *mark, sites []site) {
	x.ask(newPoll(sites, x.orRetry(func(*poll) {
		if x.committed = x.isOwn(m); m.id != x.ballot {
			x.Counts.Rescued.Add(1)
		}
		x.commit(m, sites, func() { x.finish(m, sites) })
	})), messaging.TransactionAccept, step{ballot: x.ballot, mark: &mark{id: m.id, epoch: m.epoch, places: m.places}})
}

// commit has a majority in each site apply a transaction, and then calls then. It tries until the run's time is over.
func (x *run) commit(m *mark, sites []site, then func()) {
	p := newPoll(sites, func(p *poll) {
		if p.met() {
			x.applied = x.isOwn(m) && x.reachesLevel(p, (*call).agreed)
			then()
			return
		}
		x.reason = cmp.Or(p.failure(), errSilent)
		x.after(x.pauses.Next(), func() {
			x.epoch = x.voter.Epoch()
			moved := x.voter.locate(m.places)
			for i := range moved {
				if j := slices.IndexFunc(sites, func(s site) bool { return s.place == moved[i].place }); j >= 0 {
					moved[i].change = sites[j].change
				}
			}
			x.commit(m, moved, then)
		})
	})
	if x.isOwn(m) {
		p.awaits = func(p *poll) bool { return !x.reachesLevel(p, (*call).agreed) && x.reachesLevel(p, (*call).mayAgree) }
	}
	x.ask(p, messaging.TransactionCommit, step{ballot: x.ballot, mark: &mark{id: m.id}})
}

// finish removes the marks of a transaction that is applied. The client of the run's own one need not wait for that.
func (x *run) finish(m *mark, sites []site) {
	if !x.isOwn(m) {
		x.ask(newPoll(sites, func(*poll) { x.resume() }), messaging.TransactionFinish, step{ballot: x.ballot})
		return
	}
	x.ask(newPoll(sites, nil), messaging.TransactionFinish, step{ballot: x.ballot, last: true})
	x.succeed()
}

func (x *run) succeed() {
	if !x.applied && exceedsMajority(x.level, x.proposed.sites) {
		x.end(notApplied(x.level))
		return
	}
	x.end(nil)
}

// settle ends a transaction that is marked somewhere, under a new ballot for all its partitions. If its mark is the highest in each,
// it may be committed, so it is proposed again. Otherwise it was never committed, or it is over.
func (x *run) settle(m *mark) {
	sites, ok := x.locate(m.places)
	if !ok {
		return
	}
	if x.epoch < m.epoch {
		x.pause(errBehind)
		return
	}
	if len(sites) == 0 {
		x.end(unknown(errDropped))
		return
	}
	x.prepare(sites, 0, func(p *poll) {
		whole := len(sites) == len(m.places) // a table loses its mode or is dropped only after its transactions are over
		var free []site                      // no other transaction is marked in these
		var other *mark
		for i := range sites {
			_, top := p.top(i)
			if top != nil && top.id != m.id {
				other, whole = top, false
				continue
			}
			if whole = whole && top != nil && sites[i].of.Transactional(); whole {
				sites[i].change = top.change
			}
			free = append(free, sites[i])
		}
		switch {
		case whole:
			x.propose(m, sites)
		case free == nil:
			x.settle(other)
		default:
			x.bury(m, free)
		}
	})
}

var errForgotten = errors.New("other nodes have settled it, and no longer remember how")

// bury proposes nothing in place of a transaction, so that no later ballot can commit it. If the transaction is the run's own, the
// votes tell whether another node has committed it before.
func (x *run) bury(m *mark, sites []site) {
	x.ask(newPoll(sites, x.orRetry(func(p *poll) {
		if !x.isOwn(m) {
			x.resume()
			return
		}
		forgotten := false
		for _, v := range p.votes(0) {
			x.committed = x.committed || slices.Contains(v.rescued, m.id)
			forgotten = forgotten || v.forgotten >= m.id.Time
		}
		switch own := x.proposed; {
		case x.committed && exceedsMajority(x.level, own.sites) && !slices.ContainsFunc(m.places, func(p place) bool { return own.truncated(p.table) }):
			x.commit(m, own.sites, x.succeed)
		case x.committed:
			x.succeed()
		case forgotten:
			x.end(unknown(errForgotten))
		default:
			x.proposed = nil
			x.resume()
		}
	})), messaging.TransactionAccept, step{ballot: x.ballot})
}
