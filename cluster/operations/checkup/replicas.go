package checkup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// RolesKeyspace holds the roles and their permissions.
const RolesKeyspace = "system_auth"

// This is the smallest replication factor at which a quorum survives the loss of one replica.
const enough = 3

// roleReplicas checks the replication of system_auth. Every data center needs enough replicas, because clients must be able to log in at
// any node.
func roleReplicas(c *Cluster) []operations.Finding {
	p := c.Keyspaces[RolesKeyspace]
	if p == nil {
		return nil
	}
	problem := replicaProblem(p)
	for _, dc := range p.Topology.DataCenters() {
		if have, nodes := p.Strategy.InDC(p.Topology, dc), len(owners(p.Topology, dc)); problem == "" && have < min(enough, nodes) {
			problem = fmt.Sprintf("has %s in %s, which has %s", count(have, "replica"), dc, count(nodes, "node"))
		}
	}
	if problem == "" {
		return nil
	}
	return []operations.Finding{c.replicaFinding(fmt.Sprintf("%s %s. Logins can fail while a node is down.", RolesKeyspace, problem), RolesKeyspace)}
}

func dataReplicas(c *Cluster) (found []operations.Finding) {
	for _, name := range slices.Sorted(maps.Keys(c.Keyspaces)) {
		p := c.Keyspaces[name]
		problem := replicaProblem(p)
		if problem == "" && p.Topology.Size() == 2 {
			problem = "has 2 replicas on a ring of 2 nodes, so QUORUM fails while one is down"
		}
		if problem != "" && name != RolesKeyspace {
			found = append(found, c.replicaFinding(fmt.Sprintf("Keyspace %s %s.", name, problem), name))
		}
	}
	return found
}

// replicaFinding adds the remedy to a problem with the replicas of a keyspace. No replication is safe on two nodes, so those need a third.
func (c *Cluster) replicaFinding(problem, keyspace string) operations.Finding {
	p := c.Keyspaces[keyspace]
	t := p.Topology
	for _, dc := range t.DataCenters() {
		nodes := owners(t, dc)
		if t.Size() == 2 && len(nodes) > 0 && p.Strategy.Total(t) >= 2 || len(nodes) == 2 && p.Strategy.PerDC[dc] > 2 {
			rack := nodes[0].Rack
			if len(byRack(nodes)) > 1 {
				rack = "ZONE"
			}
			return unsafe(problem, "Add a third node, "+onNewMachine, c.startCommand(dc, rack))
		}
	}
	return unsafe(problem, changeReplication, alter(keyspace, p))
}

// replicaProblem describes what is wrong with the replication of a keyspace, or returns "" if nothing is. The text continues a sentence
// that begins with the keyspace's name.
func replicaProblem(p *ring.Placement) string {
	s, t := p.Strategy, p.Topology
	for _, dc := range slices.Sorted(maps.Keys(s.PerDC)) {
		if nodes := len(owners(t, dc)); s.PerDC[dc] > nodes {
			return fmt.Sprintf("asks for %s in %s, which has %s", count(s.PerDC[dc], "replica"), dc, count(nodes, "node"))
		}
	}
	switch total := s.Total(t); {
	case s.Kind == ring.Simple && len(t.DataCenters()) > 1:
		return "has SimpleStrategy, which ignores the data centers"
	case total > t.Size():
		return fmt.Sprintf("asks for %s, and the ring has %s", count(total, "replica"), count(t.Size(), "node"))
	case total < min(enough, t.Size()):
		return fmt.Sprintf("has %s on a ring of %s", count(total, "replica"), count(t.Size(), "node"))
	}
	return ""
}

// This check tests that replicas and nodes are spread evenly over the racks. It skips a data center with a single rack, because the
// operator has then not declared which nodes can fail together.
func racks(c *Cluster) (found []operations.Finding) {
	found = c.onNodes(func(f *Facts) bool { return f.NoZone },
		"The snitch does not find out the zone of %s, so the rack is rack1, and all replicas of a row can share a zone.",
		"A node keeps its rack, so add new nodes with --rack ZONE, and decommission the old ones. If there is only one zone, set endpoint_snitch: GossipingPropertyFileSnitch.", "")
	for _, name := range slices.Sorted(maps.Keys(c.Keyspaces)) {
		p := c.Keyspaces[name]
		for _, dc := range p.Topology.DataCenters() {
			sizes := byRack(owners(p.Topology, dc))
			if len(sizes) < 2 {
				continue
			}
			factor, counts := p.Strategy.InDC(p.Topology, dc), slices.Sorted(maps.Values(sizes))
			switch rack, held, of := crowdedRack(p, dc); {
			case rack != "":
				f := unsafe(fmt.Sprintf("Rack %s of %s holds %d of the %d replicas of some rows of %s. LOCAL_QUORUM fails without that rack.", rack, dc, held, of, name),
					"Spread the nodes over as many racks as there are replicas. A node keeps its rack, so add new nodes and decommission old ones.", "")
				if p.Strategy.Kind == ring.Simple && len(sizes) >= factor {
					f.Fix, f.Command = "SimpleStrategy ignores racks. "+changeReplication, alter(name, p)
				}
				found = append(found, f)
			case p.Strategy.Kind == ring.NetworkTopology && len(sizes) == factor && counts[len(counts)-1] >= 2*counts[0]:
				f := unsafe(fmt.Sprintf("The racks of %s have %d to %d nodes. Each rack holds a whole replica, so the nodes of a small rack hold far more.",
					dc, counts[0], counts[len(counts)-1]), "Give the racks the same number of nodes.", "")
				if !slices.Contains(found, f) {
					found = append(found, f)
				}
			}
		}
	}
	return found
}

// crowdedRack finds a rack whose failure would leave some token range without a local quorum. It returns the rack's name, or "" if there
// is no such rack. The result "held" is the number of that range's replicas in the rack. The result "of" is their number in the whole data
// center.
func crowdedRack(p *ring.Placement, dc string) (rack string, held, of int) {
	for _, set := range p.Sets() {
		local := ring.InDC(set, dc)
		sizes := byRack(local)
		for _, name := range slices.Sorted(maps.Keys(sizes)) {
			if n := sizes[name]; n > 1 && len(local)-n <= len(local)/2 {
				return name, n, len(local)
			}
		}
	}
	return "", 0, 0
}

// owners returns the nodes of a data center that have tokens.
func owners(t *ring.Topology, dc string) []*ring.Node {
	return sliceutil.Filter(t.Nodes(), func(x *ring.Node) bool { return x.DC == dc && len(x.Tokens) > 0 })
}

func byRack(nodes []*ring.Node) map[string]int {
	sizes := map[string]int{}
	for _, x := range nodes {
		sizes[x.Rack]++
	}
	return sizes
}

const changeReplication = "Change the replication. The nodes then copy the rows by themselves."

// This function returns the ALTER KEYSPACE statement that gives a keyspace enough replicas. The statement lowers a replication factor only
// where the factor exceeds the number of nodes. A user keyspace stays in its current data centers if they have enough nodes. Otherwise the
// statement lists all data centers.
func alter(keyspace string, p *ring.Placement) string {
	s, t := p.Strategy, p.Topology
	centers := sliceutil.Filter(t.DataCenters(), func(dc string) bool { return s.PerDC[dc] > 0 })
	if keyspace == RolesKeyspace || sliceutil.Sum(centers, func(dc string) int { return len(owners(t, dc)) }) < min(enough, t.Size()) {
		centers = t.DataCenters()
	}
	var factors strings.Builder
	for _, dc := range centers {
		fmt.Fprintf(&factors, ", '%s': %d", strings.ReplaceAll(dc, "'", "''"), min(max(enough, s.InDC(t, dc)), len(owners(t, dc))))
	}
	return fmt.Sprintf("ALTER KEYSPACE %s WITH replication = {'class': 'NetworkTopologyStrategy'%s};", cql.QuoteIdent(keyspace), &factors)
}
