package mover

import (
	"context"
	"log/slog"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
)

// saveOwnerless takes a snapshot before a cleanup removes rows whose replicas are all down. Those replicas have received the rows, but may
// never return. The cleanup cannot wait for them, because their removal from the ring would wait for the cleanup. Nor can this node owe the
// rows: after a cancelled move, it may have a row without its tombstone. The caller holds d.cleaning.
func (d *Data) saveOwnerless(ctx context.Context, t *schema.Table) error {
	if slices.Contains(d.saved, t.ID) || schema.IsSystem(t.Keyspace) && t.Keyspace != "system_auth" ||
		!slices.ContainsFunc(d.ownerless(t), func(r token.Range) bool { return d.mayHaveRows(ctx, t, r) }) {
		return nil
	}
	tag, err := d.Snapshot(ctx, "ownerless", []*schema.Table{t})
	if err != nil {
		return err
	}
	d.saved = append(d.saved, t.ID)
	d.Log.Warn("A cleanup removes rows whose replicas are all down, and keeps them in a snapshot. If those replicas are lost, run "+
		"helenus sstable load --nodes HOST on the snapshot's folder. That can bring deleted rows back",
		slog.String("table", t.Keyspace+"."+t.Name), slog.String("snapshot", tag))
	return nil
}

// ownerless returns the ranges that a cleanup would remove, and of which no replica is up. Released debts do not count, because an operator
// may have given them up to get room.
func (d *Data) ownerless(t *schema.Table) token.Ranges {
	s, p := d.State(), d.Placement(t)
	if p == nil {
		return nil
	}
	var list []token.Range
	for _, span := range p.Spans() {
		if !slices.ContainsFunc(span.Replicas, func(n *ring.Node) bool { return d.usable(s, n) }) {
			list = append(list, span.Range(d.Partitioner))
		}
	}
	return token.Union(d.Partitioner, list...).Within(d.Foreign(t)).Without(s.Held(d.Self, t.Keyspace, metadata.Released))
}

func (d *Data) mayHaveRows(ctx context.Context, t *schema.Table, r token.Range) bool {
	it, err := d.Engine.Read(ctx, &request.Read{Table: t, Range: request.Between(r)})
	if err != nil {
		return true
	}
	defer it.Close()
	return it.NextPartition() || it.Err() != nil
}
