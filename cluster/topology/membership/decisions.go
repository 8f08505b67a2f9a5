package membership

import (
	"iter"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// members tells which nodes the cluster has, and which of them are up.
type members interface {
	Nodes() []*ring.Node
	Alive(x *ring.Node) bool
}

// findDead returns the node that matches the given predicate. It returns an error if there is no such node, or if that node is up.
func findDead(cluster members, self *ring.Node, is func(*ring.Node) bool) (*ring.Node, error) {
	nodes := cluster.Nodes()
	i := slices.IndexFunc(nodes, is)
	switch {
	case i < 0:
		return nil, operations.Failed("Host ID not found.")
	case nodes[i].ID == self.ID:
		return nil, operations.Failed("Cannot remove self")
	case cluster.Alive(nodes[i]):
		return nil, operations.Failed("Node %v is alive and owns this ID. Use decommission command to remove it from the ring", nodes[i].Internode)
	}
	return nodes[i], nil
}

// checkReplicasRemain checks that this node can leave. It returns an error if the remaining nodes would be fewer than a keyspace's
// replication factor. A system keyspace counts only if it would lose its last replica, which makes it "stranded".
func checkReplicasRemain(self *ring.Node, t *ring.Topology, keyspaces iter.Seq2[string, *ring.Placement], stranded []string) error {
	near := sliceutil.Count(t.Nodes(), func(x *ring.Node) bool { return x.DC == self.DC && len(x.Tokens) > 0 })
	for name, p := range keyspaces {
		if p.Strategy.Kind == ring.Local || p.Strategy.Kind == ring.Everywhere ||
			schema.IsSystem(name) && (t.Size() < 2 || !slices.Contains(stranded, name)) {
			continue
		}
		nodes := t.Size()
		if p.Strategy.Kind == ring.NetworkTopology {
			nodes = near
		}
		if copies := p.Strategy.InDC(t, self.DC); nodes <= copies {
			return operations.Refused("Unsupported operation: Not enough live nodes to maintain replication factor in keyspace %s (RF = %d, N = %d). "+
				"Perform a forceful decommission to ignore.", name, copies, nodes)
		}
	}
	return nil
}

// rebuildSources returns the replicas that the options of a rebuild allow this node to copy from.
func rebuildSources(self *ring.Node, replicas []*ring.Node, o *operations.RebuildOptions) []*ring.Node {
	return slices.DeleteFunc(slices.Clone(replicas), func(x *ring.Node) bool {
		return x.ID == self.ID ||
			o.DataCenter != "" && x.DC != o.DataCenter || o.ExcludeLocalDC && x.DC == self.DC ||
			len(o.Sources) > 0 && !slices.ContainsFunc(o.Sources, func(h string) bool { return ringview.IsNamed(x, h) })
	})
}
