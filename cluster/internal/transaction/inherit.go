package transaction

import (
	"context"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Meet takes over another node's horizon, which stands for the states that it has dropped. Call it after the states are inherited.
// Call it before too: it waits for the transactions that the node runs alone, of which a copy could otherwise take a half.
func (v *Voter) Meet(ctx context.Context, c *coordinator.Coordinator, n *ring.Node) error {
	all, err := v.ask(ctx, c, []*ring.Node{n}, order{})
	if err != nil {
		return err
	}
	return v.raise(all[0].Horizon)
}

// TableOf returns the table whose state a row of system.paxos holds, or nil.
func (v *Voter) TableOf(x *row.Row) *schema.Table {
	if v.cellOf(x) == nil {
		return nil
	}
	return v.Table(rowID(schema.UUID(x.Clustering[0])))
}

// Inherit merges another node's state of a partition into this one's, without waiting for the log. TableOf must have given t for
// the row. truncatedAt is that node's Options.TruncatedAt.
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
