package transaction

import (
	"context"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Meet takes over the horizon of node n, which is the time up to which n may have dropped Paxos state. A node that copies data from n
// calls Meet twice. The call before the copy waits for the transactions that n runs as a single node, so that the copy cannot take half of
// one. The call after the copy is needed because the horizon replaces the state that n has dropped, and that the copy therefore lacks.
func (v *Voter) Meet(ctx context.Context, c *coordinator.Coordinator, n *ring.Node) error {
	all, err := v.ask(ctx, c, []*ring.Node{n}, order{})
	if err != nil {
		return err
	}
	return v.raise(all[0].Horizon)
}

// TableOf returns the table to which the state in a row of system.paxos belongs. It returns nil if the row holds no state.
func (v *Voter) TableOf(x *row.Row) *schema.Table {
	if v.cellOf(x) == nil {
		return nil
	}
	return v.Table(rowID(schema.UUID(x.Clustering[0])))
}

// Inherit merges another node's state of a partition into this node's state. It does not wait for the commit log's sync. x is the other
// node's row of system.paxos, and t is what TableOf returned for it. truncatedAt is when that node last truncated t, by its own counter.
func (v *Voter) Inherit(t *schema.Table, key []byte, x *row.Row, truncatedAt int64) error {
	other, err := decodeState(v.cellOf(x).Value)
	if err != nil {
		return err
	}
	other.dropTruncated(truncatedAt)
	other.intentSince = v.Count()
	partitions := []partition{{t.ID, string(key)}}
	defer v.lock(partitions)()
	entries, err := v.load(partitions)
	if err != nil {
		return err
	}
	entries[0].merge(&other)
	entries[0].expiryTime = max(entries[0].expiryTime, v.expiryTimeOf(x))
	return v.save(entries, nil)
}
