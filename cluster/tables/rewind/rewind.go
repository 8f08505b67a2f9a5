// Package rewind returns a database for tests to an earlier state of its schema, rows, roles and change feeds. It needs all nodes in one
// process, so no verb or message of an ordinary node leads here.
//
// A Checkpoint has a copy of each node's tables. Restoring it first recreates the parts of the schema that differ, with their old ids.
// It then replaces the data of the tables that have changed. For hints, batches and Paxos state, that counts as a truncation.
package rewind

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/feed/feedpart"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/tables/schemachange"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
)

// Options name what a Member needs.
type Options struct {
	Cluster     *ringview.View
	Engine      *storage.Engine
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Events      *tableevents.Log
	Meta        *metadata.Service
	NewID       func() schema.UUID

	Feeds   *feedpart.Host
	Schemas *schemachange.Changer
	Views   *viewbuild.Builder
}

// Member is one node's part in a checkpoint.
type Member struct{ opts Options }

// New returns a node's Member.
func New(o Options) *Member { return &Member{needs.All(o)} }

// Members are all nodes of a cluster, always in the same order.
type Members []*Member

// Checkpoint is a state of a cluster. It is not safe for concurrent use.
type Checkpoint struct {
	state  *metadata.State
	tables []schema.UUID
	copies []storage.TableCopies // by node
}

// Settle waits until the nodes have finished the work that outlasts a statement: moves, builds of views, and writes to further replicas.
func (ms Members) Settle(ctx context.Context) error {
	busy := func(m *Member) bool {
		s := m.opts.Cluster.Metadata()
		return !s.AtRest() || s.Schema.Epoch != ms[0].opts.Cluster.Schema().Epoch || len(m.opts.Views.Built()) < s.Schema.Views().Len()
	}
	for slices.ContainsFunc(ms, busy) {
		if err := backoff.Sleep(ctx, time.Millisecond); err != nil {
			return fmt.Errorf("the nodes have not completed a change of the schema: %w", err)
		}
	}
	// The second round waits for the view updates that the writes of the first round have caused.
	for _, m := range slices.Concat(ms, ms) {
		if err := m.opts.Coordinator.Land(ctx); err != nil {
			return err
		}
	}
	return nil
}

// EndInterrupted ends what is left of the statements that a fault has interrupted. No statement may be running. A change of the schema that
// has timed out could still take effect, and a TRUNCATE whose coordinator was killed would stop writes again.
func (ms Members) EndInterrupted(ctx context.Context) error {
	for _, m := range ms {
		if err := m.outdateProposals(ctx); err != nil {
			return fmt.Errorf("the nodes have not completed a change of the schema: %w", err)
		}
	}
	for _, m := range ms {
		m.opts.Coordinator.AbandonTruncations()
	}
	return nil
}

// outdateProposals moves the schema to a new epoch without changing it. The log then refuses every proposal that was made earlier, and this
// node has applied those that the log had accepted.
func (m *Member) outdateProposals(ctx context.Context) error {
	for {
		o, err := m.opts.Meta.Propose(ctx, &metadata.Command{ID: m.opts.NewID(), Schema: m.opts.Meta.State().Carrying(nil, "system_traces")})
		if err != nil || o.Refused == "" {
			return err
		}
		if err := backoff.Sleep(ctx, 10*time.Millisecond); err != nil {
			return fmt.Errorf("%s: %w", o.Refused, err)
		}
	}
}

// Save returns the current state. It shares the copies of unchanged tables with an earlier checkpoint, which may be nil.
func (ms Members) Save(ctx context.Context, earlier *Checkpoint) (_ *Checkpoint, err error) {
	if err := ms.Settle(ctx); err != nil {
		return nil, err
	}
	c := &Checkpoint{state: ms[0].opts.Cluster.Metadata(), copies: make([]storage.TableCopies, len(ms))}
	for id, t := range c.state.Schema.ByID.All() {
		if !schema.IsSystem(t.Keyspace) || t.Keyspace == "system_auth" {
			c.tables = append(c.tables, id)
		}
	}
	if earlier != nil {
		copy(c.copies, earlier.copies)
	}
	for i, m := range ms {
		if c.copies[i], err = storage.CopyTables(m.opts.Engine, c.tables, c.copies[i]); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Restore returns the cluster to a checkpoint. If allTables is set, it also restores the tables to which no node has written. It
// reports whether it has changed the schema.
func (ms Members) Restore(ctx context.Context, c *Checkpoint, allTables bool) (redefined bool, err error) {
	if err := ms.Settle(ctx); err != nil {
		return false, err
	}
	if ms[0].differs(c.state) {
		if redefined, err = ms[0].restoreMetadata(ctx, c.state); err != nil {
			return false, err
		}
		if err := ms.Settle(ctx); err != nil {
			return false, err
		}
		c.state, allTables = ms[0].opts.Cluster.Metadata(), true
	}
	return redefined, ms.restoreRows(ctx, c, allTables)
}

func (ms Members) restoreRows(ctx context.Context, c *Checkpoint, allTables bool) error {
	changed := sliceutil.Filter(c.tables, func(id schema.UUID) bool {
		for i, m := range ms {
			if c.copies[i].Differs(m.opts.Engine, id) {
				return true
			}
		}
		return allTables
	})
	if len(changed) == 0 {
		return nil
	}
	// As in a TRUNCATE, no row may travel between the nodes while only some of them have emptied their tables.
	at := ms[0].opts.Events.Mark()
	for _, m := range ms {
		defer m.opts.Coordinator.EndTruncation(changed, at)
		if err := m.opts.Coordinator.BeginTruncation(ctx, changed, at); err != nil {
			return err
		}
	}
	for i, m := range ms {
		err := m.opts.Events.Note(tableevents.Truncated, m.opts.Events.Mark(), changed...)
		m.opts.Replica.AwaitReplays()
		if err := errors.Join(err, c.copies[i].PutBack(ctx, m.opts.Engine, changed), m.opts.Engine.FlushLog()); err != nil {
			return err
		}
	}
	return nil
}
