package ring

import "github.com/helenusdb/helenus/cql/token"

// Shares returns the fraction of all data that each node replicates. The sum is the replication factor. Source:
// StorageService.effectiveOwnership.
func (p *Placement) Shares(by token.Partitioner) map[*Node]float64 {
	shares := map[*Node]float64{}
	for _, r := range p.Topology.Ranges() {
		part := by.Share(r.Range)
		for _, n := range p.Replicas(r.End) {
			shares[n] += part
		}
	}
	return shares
}
