package backup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
)

// ownedSpans returns the token ranges of which the Cassandra node n is a replica. Any rows that n has outside these ranges are left over
// from a change of the ring, and clients may have deleted them since.
//
// The ring is rebuilt from the nodes whose data folders the operator has given. Any other peer is included only if all of those nodes know
// it, because one node's list of peers may have stale entries. Leaving a peer out is safe: the ranges of n only become larger, so no row
// is lost.
func ownedSpans(from *foreign.Cluster, n *foreign.Node, replication map[string]string) []operations.Span {
	strategy, err := ring.ParseStrategy(replication)
	if err != nil || n.Self == nil {
		return []operations.Span{{}}
	}
	nodes := []*ring.Node{n.Self}
	knows := func(x *foreign.Node, peer *ring.Node) bool {
		return slices.ContainsFunc(x.Peers, func(p *ring.Node) bool { return p.ID == peer.ID })
	}
	for _, other := range from.Nodes {
		if other.Self != nil && other != n && knows(n, other.Self) {
			nodes = append(nodes, other.Self)
		}
	}
	for _, peer := range from.Missing() {
		if !slices.ContainsFunc(from.Nodes, func(x *foreign.Node) bool { return !knows(x, peer) }) {
			nodes = append(nodes, peer)
		}
	}
	return operations.SpansOf(ring.NewPlacement(ring.New(nodes), strategy, n.Self), n.Self.ID, n.Partitioner)
}

// mismatches returns a warning that names the tables for which node n has no folder, if there are any.
func mismatches(n *foreign.Node, s *schema.Snapshot, keyspaces []string) (warnings []string) {
	var lacked []string
	for _, name := range keyspaces {
		for _, t := range baseTables(s.Keyspaces.At(name)) {
			if name != authKeyspace && !slices.ContainsFunc(n.Folders, func(f folder.Listed) bool { return f.ID == t.ID }) {
				lacked = append(lacked, name+"."+t.Name)
			}
		}
	}
	if len(lacked) > 0 {
		warnings = append(warnings, fmt.Sprintf("%s has nothing of %s", n.Dir, strings.Join(lacked, ", ")))
	}
	return warnings
}
