package node

import (
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cql/schema"
)

// WantedAuthFactor returns the replication factor that system_auth should get, or "" if the keyspace should stay as it is.
func (n *Node) WantedAuthFactor(s *schema.Snapshot) string {
	if n.opts.AuthReplicasLimit == nil {
		return ""
	}
	limit := n.opts.AuthReplicasLimit(n.Schemas.AuthFollowsRing())
	now, want := s.Keyspaces.At("system_auth").Replication, strconv.Itoa(min(limit, ringSize(n.Reporter.View())))
	if want == "0" || want == now["replication_factor"] || !strings.HasSuffix(now["class"], "SimpleStrategy") {
		return ""
	}
	return want
}

// ringSize counts the nodes that have tokens. It returns 0 while this node is joining or leaving, because its view of the ring may then be
// outdated.
func ringSize(v report.View) (count int) {
	if v.Mode != "NORMAL" {
		return 0
	}
	for x := range v.Members {
		if len(x.Tokens) > 0 {
			count++
		}
	}
	return count
}
