package schemachange

import (
	"context"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// modeWait is how long an ALTER TABLE waits for the change of its transactional_mode.
const modeWait = 5 * time.Second

// checkClosing returns an error if a schema change turns a table's transactional_mode off while a node is down. The table's writes would
// then have to wait for that node.
func (ss *Changer) checkClosing(s *metadata.State, c schema.Change) error {
	t := changingTable(s.Schema, c)
	if t == nil || t.Options.Transactions.Mode != schema.TransactionsOff {
		return nil
	}
	nodes := s.Topology.Nodes()
	if up := sliceutil.Count(nodes, func(x *ring.Node) bool { return ss.opts.Cluster.Alive(x) || s.IsLost(x.ID) }); up < len(nodes) {
		return cql.UnavailableError(cql.All, "", len(nodes), up)
	}
	return nil
}

// changingTable returns the table that gets a new transactional_mode in a schema change, or nil if there is none.
func changingTable(before *schema.Snapshot, c schema.Change) *schema.Table {
	var tables []*schema.Table
	switch c := c.(type) {
	case *schema.PutTable:
		tables = []*schema.Table{c.Table}
	case *schema.PutTables:
		tables = c.Tables
	}
	return sliceutil.Find(tables, func(t *schema.Table) bool {
		old := before.ByID.At(t.ID)
		return t.Options.Transactions.Changing && old != nil && old.Options.Transactions != t.Options.Transactions
	})
}

// awaitMode waits until a table has its new transactional_mode on all live nodes. If that takes longer than modeWait, it stops waiting and
// returns a warning.
func (ss *Changer) awaitMode(ctx context.Context, t *schema.Table) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, modeWait)
	defer cancel()
	if ss.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool {
		now := s.Schema.ByID.At(t.ID)
		return now == nil || !now.Options.Transactions.Changing
	}) == nil {
		return ss.AwaitPeers(ss.opts.Cluster.Metadata().Epoch)
	}
	then := "The table takes transactions once all nodes are up and have repaired it"
	if t.Options.Transactions.Mode == schema.TransactionsOff {
		then = "Its writes wait until all nodes have ended their transactions"
	}
	return []string{fmt.Sprintf("The %s of %s.%s is still being changed. %s", schema.ModeOption, t.Keyspace, t.Name, then)}
}

// turnOff turns transactional_mode off in tables that are about to be dropped, and waits until their transactions have ended.
func (ss *Changer) turnOff(ctx context.Context, tables []*schema.Table) error {
	for _, t := range tables {
		if _, err := ss.Propose(ctx, func(s *schema.Snapshot, _ *schema.Env) (schema.Result, error) {
			return schema.BeginModeChange(s, t.ID, schema.TransactionsOff)
		}); err != nil {
			return err
		}
	}
	if ss.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool {
		return sliceutil.All(tables, func(t *schema.Table) bool {
			now := s.Schema.ByID.At(t.ID)
			return now == nil || !now.Transactional()
		})
	}) != nil {
		return cql.Serverf("%s.%s was not dropped, because its transactions have not ended in time. Its %s is being turned off. Drop it again when all nodes are up",
			tables[0].Keyspace, tables[0].Name, schema.ModeOption)
	}
	return nil
}
