package ring

import (
	"hash/fnv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
)

// Replicas returns the nodes that hold tok, the primary first. The slice is shared.
func (p *Placement) Replicas(tok token.Token) []*Node {
	if len(p.replicas) == 1 {
		return p.replicas[0]
	}
	return p.replicas[p.Topology.first(tok)]
}

// Sets returns the distinct replica lists of the ring. A full scan must ask a node from each list. The slice is shared.
func (p *Placement) Sets() [][]*Node { return p.sets }

// BlockFor returns how many answers the consistency level c needs, for a coordinator in data center dc. The number is based on the
// replication factor, even if the cluster has fewer nodes than that. Source: ConsistencyLevel.blockFor.
func (p *Placement) BlockFor(c cql.Consistency, dc string) int {
	s, t := p.Strategy, p.Topology
	quorum := func(n int) int { return n/2 + 1 }
	switch c {
	case cql.Any, cql.One, cql.LocalOne, cql.NodeLocal:
		return 1
	case cql.Two:
		return 2
	case cql.Three:
		return 3
	case cql.Quorum, cql.Serial:
		return quorum(s.Total(t))
	case cql.All:
		return s.Total(t)
	case cql.LocalQuorum, cql.LocalSerial:
		return quorum(s.InDC(t, dc))
	case cql.EachQuorum:
		if s.Kind != NetworkTopology {
			return quorum(s.Total(t))
		}
		n := 0
		for _, f := range s.PerDC {
			n += quorum(f)
		}
		return n
	}
	return s.Total(t)
}

// Sufficient returns Cassandra's Unavailable error if too few of the replicas are up to meet the consistency level. Source:
// ReplicaPlans.assureSufficientLiveReplicas.
func (p *Placement) Sufficient(c cql.Consistency, dc string, replicas []*Node, alive func(*Node) bool) *cql.Error {
	switch {
	case c == cql.Any:
		// A hint satisfies ANY, so no replica needs to be up.
		return nil
	case c.IsLocal():
		return short(c, p.BlockFor(c, dc), count(replicas, func(n *Node) bool { return n.DC == dc && alive(n) }))
	case c == cql.EachQuorum && p.Strategy.Kind == NetworkTopology:
		for _, d := range p.Topology.dcs {
			f := p.Strategy.PerDC[d]
			if f > 0 && count(replicas, func(n *Node) bool { return n.DC == d && alive(n) }) < f/2+1 {
				return cql.UnavailableError(c, d, f/2+1, 0) // Cassandra 5.0.6 always reports 0 alive here
			}
		}
		return nil
	}
	return short(c, p.BlockFor(c, dc), count(replicas, alive))
}

// SufficientToWrite checks that enough nodes are up for a write of tok at the given level, and returns Cassandra's Unavailable if not.
// While the token's range is moving, the level must be met among both the old and the new replicas.
func (p *Placement) SufficientToWrite(c cql.Consistency, dc string, tok token.Token, alive func(*Node) bool) *cql.Error {
	if err := p.Sufficient(c, dc, p.Replicas(tok), alive); err != nil || p.other == nil {
		return err
	}
	for _, q := range p.OtherQuotas(c, dc, tok) {
		if err := short(c, q.Need, count(q.Among, alive)); err != nil {
			return err
		}
	}
	return nil
}

func short(c cql.Consistency, required, alive int) *cql.Error {
	if alive >= required {
		return nil
	}
	return cql.UnavailableError(c, "", required, alive)
}

// QuorumOf maps a serial level to its quorum level and returns other levels unchanged. Source: ConsistencyLevel in
// Paxos.Participants.
func QuorumOf(c cql.Consistency) cql.Consistency {
	switch c {
	case cql.Serial:
		return cql.Quorum
	case cql.LocalSerial:
		return cql.LocalQuorum
	}
	return c
}

// Electorate is the set of Paxos voters for a partition. Only existing nodes count, even if the replication factor is
// higher. Source: org.apache.cassandra.service.paxos.Paxos.Participants.
type Electorate struct {
	Voters   []*Node
	Majority int
	// ID is a hash of the consistency level and the voters. It does not depend on the order of the voters.
	ID uint64
}

// Elect returns the replicas that vote, for a coordinator in data center dc.
func Elect(replicas []*Node, serial cql.Consistency, dc string) Electorate {
	e := Electorate{Voters: make([]*Node, 0, len(replicas)), ID: uint64(serial)}
	for _, n := range replicas {
		if serial != cql.LocalSerial || n.DC == dc {
			e.Voters = append(e.Voters, n)
			h := fnv.New64a()
			_, _ = h.Write(n.ID[:])
			e.ID += h.Sum64()
		}
	}
	e.Majority = len(e.Voters)/2 + 1
	return e
}

func count(nodes []*Node, ok func(*Node) bool) int {
	n := 0
	for _, x := range nodes {
		if ok(x) {
			n++
		}
	}
	return n
}
