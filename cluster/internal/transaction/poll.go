package transaction

import (
	"fmt"
	"iter"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/paxos"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// replicaSet is a partition with its replicas.
type replicaSet struct {
	part
	of        *schema.Table
	placement *ring.Placement
	// readers have the rows. While data move, more nodes vote, and a step needs two majorities.
	readers, voters []*ring.Node
	quotas          []ring.Quota
}

// locate returns the sites of the partitions whose tables exist.
func (v *Voter) locate(partitions []partition) []replicaSet {
	replicaSets := make([]replicaSet, 0, len(partitions))
	for _, p := range partitions {
		t := v.Table(p.table)
		if t == nil {
			continue
		}
		if x := v.Placement(t); x != nil {
			at := v.Token([]byte(p.key))
			e := ring.Elect(x.Replicas(at), cql.Serial, "")
			quotas := append(x.OtherQuotas(cql.Serial, "", at), ring.Quota{Need: e.Majority, Among: e.Voters})
			replicaSets = append(replicaSets, replicaSet{part{partition: p, electorate: e.ID}, t, x, e.Voters, x.Writers(at), quotas})
		}
	}
	return replicaSets
}

// poll is one step, sent to the voters of some sites. Each node gets one request.
type poll struct {
	replicaSets []replicaSet
	calls       []*call
	// awaits, unless nil, keeps a poll that has its majorities open for as long as it returns true.
	awaits func(*poll) bool
	// hasty ends the poll at the first refusal. The voters that are left may be silent.
	hasty bool
	then  func(*poll) // nil once it was called
}

// call is the request to one node.
type call struct {
	node        *ring.Node
	replicaSets []int
	ended       bool
	reply       *reply
	err         error
}

func (c *call) agreed() bool { return c.reply != nil && c.reply.verdict == agreed }

func (c *call) mayAgree() bool { return !c.ended || c.agreed() }

func (c *call) refused() bool { return c.reply != nil && c.reply.verdict != agreed }

func newPoll(replicaSets []replicaSet, then func(*poll)) *poll {
	p := &poll{replicaSets: replicaSets, then: then}
	for i := range replicaSets {
		for _, n := range replicaSets[i].voters {
			c := lists.Find(p.calls, func(c *call) bool { return c.node.ID == n.ID })
			if c == nil {
				c = &call{node: n}
				p.calls = append(p.calls, c)
			}
			c.replicaSets = append(c.replicaSets, i)
		}
	}
	return p
}

// stepFor adds a node's parts to a step. Only a prepare has reads, and only for the nodes that have the rows.
func (p *poll) stepFor(c *call, verb messaging.Verb, s step) *step {
	s.parts = make([]part, len(c.replicaSets))
	for j, i := range c.replicaSets {
		x := p.replicaSets[i].part
		if verb != messaging.TransactionPrepare || !ring.Has(p.replicaSets[i].readers, c.node.ID) {
			x.reads = nil
		}
		if s.intent == nil {
			x.change = nil
		}
		s.parts[j] = x
	}
	return &s
}

// reaches reports whether the calls that count are a majority in each site.
func (p *poll) reaches(counts func(*call) bool) bool {
	for i := range p.replicaSets {
		for _, q := range p.replicaSets[i].quotas {
			if lists.Count(p.calls, func(c *call) bool { return counts(c) && ring.Has(q.Among, c.node.ID) }) < q.Need {
				return false
			}
		}
	}
	return true
}

func (p *poll) met() bool { return p.reaches((*call).agreed) }

// failure returns the error of the first call that has failed, with the name of its node, or nil.
func (p *poll) failure() error {
	if c := lists.Find(p.calls, func(c *call) bool { return c.err != nil }); c != nil {
		return fmt.Errorf("node %v: %w", c.node.Internode, c.err)
	}
	return nil
}

// judge calls then once the result is known.
func (p *poll) judge() {
	switch {
	case p.then == nil:
		return
	case p.met():
		if p.awaits != nil && p.awaits(p) {
			return
		}
	case p.hasty && slices.ContainsFunc(p.calls, (*call).refused):
	case p.reaches((*call).mayAgree):
		return
	}
	then := p.then
	p.then = nil
	then(p)
}

// votes returns the votes for a site.
func (p *poll) votes(replicaSet int) iter.Seq2[*ring.Node, *vote] {
	return func(yield func(*ring.Node, *vote) bool) {
		for _, c := range p.calls {
			if j := slices.Index(c.replicaSets, replicaSet); j >= 0 && c.agreed() && j < len(c.reply.votes) && !yield(c.node, &c.reply.votes[j]) {
				return
			}
		}
	}
}

// top returns the highest ballot that was accepted in a site, and its mark unless a voter knows that it is over.
func (p *poll) top(replicaSet int) (b paxos.Ballot, m *intent) {
	for _, v := range p.votes(replicaSet) {
		if v.accepted.Time > b.Time || v.accepted.Time == b.Time && v.intent == nil {
			b, m = v.accepted, v.intent
		}
	}
	return b, m
}

// level reports whether all voters of a site knew, when they read, that its last ballot is over. Only then do their rows
// have all that was committed: a voter may have answered before a transaction that another one reports as over.
func (p *poll) level(replicaSet int) bool {
	b, _ := p.top(replicaSet)
	for _, v := range p.votes(replicaSet) {
		if v.accepted.Time != b.Time || v.intent != nil {
			return false
		}
	}
	return true
}

// quiet reports whether all sites are level and no later ballot was promised. No mark can then hide on a minority.
func (p *poll) quiet() bool {
	for i := range p.replicaSets {
		for _, v := range p.votes(i) {
			if v.promised.Time > v.accepted.Time {
				return false
			}
		}
		if !p.level(i) {
			return false
		}
	}
	return true
}

// simultaneous reports whether each voter has read all sites, and so in one moment.
func (p *poll) simultaneous() bool {
	return lists.All(p.calls, func(c *call) bool { return !c.agreed() || len(c.replicaSets) == len(p.replicaSets) })
}

// replicaSetOf returns the index of the site that has a read.
func (p *poll) replicaSetOf(rd *request.Read) int {
	return slices.IndexFunc(p.replicaSets, func(s replicaSet) bool { return slices.Contains(s.reads, rd) })
}

// answer returns the answer to a read if the voters have sent the same one with their votes, or nil.
func (p *poll) answer(rd *request.Read) (same []byte) {
	i := p.replicaSetOf(rd)
	if !p.level(i) {
		return nil
	}
	j := slices.Index(p.replicaSets[i].reads, rd)
	for n, v := range p.votes(i) {
		if !ring.Has(p.replicaSets[i].readers, n.ID) {
			continue
		}
		if j >= len(v.answers) || len(v.answers[j]) == 0 || same != nil && !slices.Equal(same, v.answers[j]) {
			return nil
		}
		same = v.answers[j]
	}
	return same
}
