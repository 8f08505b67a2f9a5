package handover

import (
	"fmt"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
)

// Describe returns what each node of the cluster owes, in words for the operator.
func (k *Keeper) Describe() (all []operations.Debt) {
	s := k.state()
	for _, name := range slices.Sorted(maps.Keys(s.Debts)) {
		for _, holder := range s.Topology.Nodes() {
			for _, stage := range []metadata.Stage{metadata.Owed, metadata.Doubtful} {
				if ranges := s.Held(holder.ID, name, stage); len(ranges) > 0 {
					all = append(all, operations.Debt{
						HostID: holder.ID.String(), Address: s.Shown(holder).Internode.String(), Keyspace: name, Ranges: len(ranges),
						Advice: k.advice(s, holder, k.plan(s, holder.ID, name, stage)),
					})
				}
			}
		}
	}
	return all
}

// advice says what a delivery waits for, and how to end the wait.
func (k *Keeper) advice(s *metadata.State, holder *ring.Node, d *delivery) string {
	switch {
	case d.homeless:
		return "The keyspace has no replicas: give it some with ALTER KEYSPACE."
	case !k.o.Cluster.Alive(holder):
		return "The node is down: start it."
	case len(d.down) > 0:
		return fmt.Sprintf("The owner %v is down: start or replace it.", s.Shown(d.down[0]).Internode)
	case moves(s, d.keyspace):
		return "The rows wait for the end of the running move."
	case d.stage == metadata.Doubtful:
		return fmt.Sprintf("Nothing shows whether the owners have never received these rows, or have deleted them. On that node, run "+
			"nodetool snapshot %[1]s. Then run nodetool cleanup --deliver-owed %[1]s, which can bring deleted rows back, or "+
			"nodetool cleanup --give-up-owed %[1]s, which can lose rows.", d.keyspace)
	case !s.IsAudited(holder.ID):
		return "The node delivers them once it runs this version."
	}
	return "The node is delivering them, and logs any failure."
}
