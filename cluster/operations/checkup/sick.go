package checkup

import (
	"cmp"
	"fmt"

	"github.com/helenusdb/helenus/cluster/operations"
)

// SickPeer is a node that another node avoids, because it is up but completes its work late or never.
type SickPeer struct {
	HostID string `json:"host_id"`
	Cause  string `json:"cause"`
}

// sickNodes reports each node that is sick by its own account or by that of its peers. The peers are needed because a sick node often
// cannot answer the checkup.
func sickNodes(c *Cluster) (found []operations.Finding) {
	for _, n := range c.Nodes {
		var cause string
		var witnesses []Node
		if n.Facts != nil && n.Facts.Fault != "" {
			cause, witnesses = n.Facts.Fault, []Node{n}
		}
		for _, other := range c.answered() {
			for _, sick := range other.Facts.SickPeers {
				if sick.HostID == n.HostID {
					cause, witnesses = cmp.Or(cause, sick.Cause), append(witnesses, other)
				}
			}
		}
		if cause != "" {
			found = append(found, unsafe(fmt.Sprintf("Node %s is sick: %s. That is reported by %s.", n.Address, cause, inWords(addresses(witnesses))),
				"Check the node's disk and network. Requests avoid the node until it is well again.", ""))
		}
	}
	return found
}
