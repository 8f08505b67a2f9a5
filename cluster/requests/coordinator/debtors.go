package coordinator

import (
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// A range can change its replicas without a copy. Until the former replicas have delivered their rows, no quorum of the new replicas need
// have a write. So a read above ONE also asks these debtors, and its read repair gives the replicas what they lack. A debtor's answer does
// not count for the consistency level. Only a read at ALL fails if a debtor is down.

// debtorsOf returns the debtors of the i-th partition or token range.
func (g *gather) debtorsOf(i int) []*ring.Node {
	if g.spans != nil {
		return g.spans[i].Debtors
	}
	return g.p.Debtors(g.c.token(g.rd.Keys[i]))
}

// assignDebtorsLocked returns the requests to the debtors, which the caller must send. The replicas must have been chosen, because a debtor
// that is asked as a replica is not asked again.
func (g *gather) assignDebtorsLocked() (fresh []*call) {
	if !g.p.HasDebtors() {
		return nil
	}
	of := map[*ring.Node]*call{}
	for i := 0; i < g.end; i++ {
		x := &g.pieces[i]
		for _, n := range g.debtorsOf(i) {
			switch {
			case ring.Has(x.replicas[:x.next], n.ID), g.cl.IsLocal() && n.DC != g.c.self.DC:
			case g.cl == cql.All && !g.c.alive(n):
				g.end, g.err = i, cql.UnavailableError(g.cl, "", g.need+1, g.need)
			case g.cl == cql.All || g.c.alive(n) && !g.c.Suspect(n):
				if of[n] == nil {
					of[n] = &call{to: n, debtor: true}
					fresh = append(fresh, of[n])
				}
				of[n].pieces, x.calls = append(of[n].pieces, i), append(x.calls, of[n])
				x.awaitedDebtors++
			}
		}
	}
	g.calls = append(g.calls, fresh...)
	return fresh
}

// takeDebtorLocked handles the end of a request to a debtor.
func (g *gather) takeDebtorLocked(x *call) {
	for _, i := range x.pieces {
		g.pieces[i].awaitedDebtors--
	}
	if x.err == nil || g.cl != cql.All && IsSilent(x.err) || x.pieces[0] >= g.end {
		return
	}
	g.end = x.pieces[0]
	if IsSilent(x.err) && !IsLacking(x.err) {
		g.err = (&Acks{Consistency: g.cl, Need: g.need + 1, received: g.pieces[g.end].good}).ReadTimeout(g.pieces[g.end].good > 0)
	} else if g.err = answerOf(x.err); g.err == nil {
		acks := Acks{Consistency: g.cl, Need: g.need + 1, received: g.pieces[g.end].good}
		acks.Fail(x.to, failure(x.to, x.err))
		g.err = acks.ReadFailure(g.pieces[g.end].good > 0)
	}
}

// isOwed reports whether the partition of a Paxos round has a debtor.
func (r *round) isOwed() bool {
	return r.p.HasDebtors() && len(r.p.Debtors(r.c.token(r.rd.Keys[0]))) > 0
}

// readBlock reads one block of a Paxos round's partition from a quorum of the replicas, and from the debtors.
func (r *round) readBlock(rd *request.Read, done func(*answer.Answer, error)) {
	if level := ring.QuorumOf(r.serial); r.isOwed() {
		r.c.startGather(r.ctx, r.p, rd, level, false, func(o fetched) { done(o.block, o.err) })
	} else {
		r.c.startBlock(r.ctx, r.p, rd, r.replicas, level, done)
	}
}
