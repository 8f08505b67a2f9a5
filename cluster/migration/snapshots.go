package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// A copy from snapshots is exact, because SSTables contain the tombstones and row markers that CQL hides. The code in this file only
// tracks the progress of that copy. The command helenus migrate send transfers the files, with the same requests that a restore uses.

// emptyTime is how long the command helenus migrate copy waits for this cluster's tables to be emptied.
const emptyTime = 2 * time.Minute

// copyFromSnapshots begins a copy from snapshots, which replaces any copy by CQL. It returns instructions on what the operator must run on
// the origin's nodes. It also repeats the copy of some tables (see toRepeat), and asks for new snapshots if the origin's set of nodes has
// changed.
func (r *run) copyFromSnapshots(ctx context.Context, named []string) ([]string, error) {
	if err := r.checkOrigin(ctx, r.record()); err != nil && !errors.Is(err, errTruncated) {
		return nil, err
	}
	if _, err := r.askAll(ctx, question{Ask: askRetry}); err != nil {
		return nil, fmt.Errorf("each node must be up and run this version: %w", err)
	}
	tables := tablesOf(r.node.Schema(), r.record().Keyspaces)
	for _, name := range named {
		if !slices.ContainsFunc(tables, func(t *schema.Table) bool { return nameOf(t) == name }) {
			return nil, fmt.Errorf("the table %s is not being migrated: give --table as KEYSPACE.TABLE", name)
		}
	}
	tag, err := r.newTag(ctx)
	if err != nil {
		return nil, err
	}
	m, err := r.update(ctx, r.record().ID, func(m *metadata.Migration) error {
		switch c, again := m.Snapshots, toRepeat(m, tables, named); {
		case m.Phase == metadata.Deciding || m.Phase == metadata.Aborting:
			return wrongPhase(m)
		case c == nil && len(named) > 0:
			return errors.New("the first copy from snapshots takes all tables: leave --table out")
		case c == nil:
			m.Snapshots, m.Copied = &metadata.SnapshotCopy{}, nil
			copyAgain(m, tables)
			// The keyspaces have no tables, so nothing has to be emptied first.
			if m.Emptying == nil {
				r.askForSnapshots(m, tag)
			}
		case len(again) > 0:
			copyAgain(m, again)
		case c.Tag != "" && !c.Complete() && !slices.Equal(c.Nodes, hostIDs(r.origin.Nodes())):
			r.askForSnapshots(m, tag)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, emptyTime)
	defer cancel()
	err = r.await(ctx, func(s *metadata.State) bool {
		m = s.Migration
		return m.Snapshots == nil || m.Snapshots.Tag != ""
	})
	switch {
	case err != nil:
		return nil, errors.New("the tables here are not emptied yet: see helenus migrate status, and repeat this step")
	case m.Snapshots == nil:
		return nil, errChanged
	case m.Snapshots.Complete():
		return []string{"All nodes of the origin have sent their snapshots. Next: helenus migrate verify"}, nil
	}
	return []string{
		"Run these commands on each of these nodes of the origin: " + strings.Join(unsent(m.Snapshots), ", "),
		"    nodetool snapshot -t " + m.Snapshots.Tag,
		"    helenus migrate send DATA-DIRECTORY --host NODE-OF-THIS-CLUSTER",
		"When all have ended: helenus migrate verify",
	}, nil
}

// toRepeat returns the tables that a further copy from snapshots takes. These are the tables that the operator has named. Without names,
// a copy that is under way merely goes on. After the copy, the tables with flaws are taken, or all tables if no flaws tell them apart.
func toRepeat(m *metadata.Migration, tables []*schema.Table, names []string) []*schema.Table {
	if len(names) == 0 && m.Phase == metadata.Verifying {
		if names = flawed(m, anyFlaw); len(names) == 0 || !m.Audited {
			return tables
		}
	}
	return sliceutil.Filter(tables, func(t *schema.Table) bool { return slices.Contains(names, nameOf(t)) })
}

// newTag picks a name for the origin's snapshots, and leaves it in the origin's memtables as a witness of their next flush.
func (r *run) newTag(ctx context.Context) (string, error) {
	tag := fmt.Sprintf("%s%016x", snapshot.MigrationTagPrefix, r.random())
	return tag, r.origin.LeaveWitness(ctx, tag)
}

func hostIDs(nodes []*ring.Node) []schema.UUID {
	return sliceutil.Map(nodes, func(n *ring.Node) schema.UUID { return n.ID })
}

func unsent(c *metadata.SnapshotCopy) []string { return slices.Sorted(maps.Values(c.Unsent)) }

// askForSnapshots changes the record m so that it asks for new snapshots with the given tag. It notes that every node of the
// origin still has to send its files.
func (r *run) askForSnapshots(m *metadata.Migration, tag string) {
	nodes := r.origin.Nodes()
	c := &metadata.SnapshotCopy{Tag: tag, Tables: m.Snapshots.Tables, Nodes: hostIDs(nodes), Unsent: map[schema.UUID]string{}}
	for _, n := range nodes {
		c.Unsent[n.ID] = n.Native.Addr().String()
	}
	m.Snapshots = c
}

var errNoSnapshots = errors.New("no snapshots are expected now: helenus migrate copy --from-snapshots names the one to take")

// This method describes what one node of the origin must send. The parameter "sender" is that node's host id or address, and may be "" if
// the origin has only one node.
func (r *run) shipment(ctx context.Context, sender string) (*operations.Shipment, error) {
	state, _ := r.port.State()
	m, nodes := &state.Migration, r.origin.Nodes()
	c := m.Snapshots
	if m.Phase != metadata.Copying || c == nil || c.Tag == "" {
		return nil, errNoSnapshots
	}
	out := &operations.Shipment{Tag: c.Tag, Tables: c.Tables, Spans: map[string][]operations.Span{}, Ring: ringHash(state)}
	if !slices.Equal(c.Nodes, hostIDs(nodes)) {
		return nil, errors.New("a node has joined or left the origin: run helenus migrate copy --from-snapshots again")
	}
	i := slices.IndexFunc(nodes, func(n *ring.Node) bool {
		return sender == n.ID.String() || sender == n.Native.Addr().String() || sender == "" && len(nodes) == 1
	})
	if sender == "" && i < 0 {
		// The sender has not said which node it is, so it gets only the snapshot's tag. It finds the snapshot by that tag, reads its own
		// host id from the snapshot, and asks again.
		return out, nil
	}
	if i < 0 {
		return nil, fmt.Errorf("the origin has no node %s", sender)
	}
	theirs, _, err := r.origin.WholeSchema(ctx, m.Keyspaces)
	if err != nil {
		return nil, err
	}
	out.Host, out.Job = nodes[i].ID, c.Tag+"-"+nodes[i].ID.String()
	for _, name := range m.Keyspaces {
		k := theirs.Keyspaces.At(name)
		if k == nil {
			return nil, fmt.Errorf("the origin has no keyspace %s any more", name)
		}
		strategy, err := ring.ParseStrategy(k.Replication)
		if err != nil {
			return nil, err
		}
		out.Spans[name] = operations.SpansOf(ring.NewPlacement(ring.New(nodes), strategy, nodes[i]), out.Host, r.node.Partitioner())
	}
	// The snapshot may be taken again, and then needs a new witness. Without one, its evidence is merely weaker.
	_ = r.origin.LeaveWitness(ctx, fmt.Sprint(c.Tag, "-", r.clock.Wall().UnixMicro()))
	// After an error no table is known to be unwritten, and each one needs evidence of a flush.
	unwritten, _ := r.origin.Unwritten(ctx, out.Host)
	flush := &operations.FlushCheck{Optional: m.AcceptInexact}
	for _, t := range r.tablesWith(m, c.Tables) {
		if len(out.Spans[t.Keyspace]) > 0 && !unwritten[nameOf(t)] {
			flush.Unproved = append(flush.Unproved, t.ID)
		}
		if there := theirs.ByID.At(t.ID); there != nil && len(there.Dropped) > len(t.Dropped) && maps.EqualFunc(t.ByName, there.ByName, sameColumn) {
			out.Altered = append(out.Altered, schema.AppendChange(nil, &schema.PutTable{Table: there}))
		}
	}
	// If an older version has chosen the tag, the origin has no witness of the flush.
	if m.Audited {
		out.Flush = flush
	}
	return out, nil
}

// tablesWith returns the migrating tables that have the given ids.
func (s *Service) tablesWith(m *metadata.Migration, ids []schema.UUID) []*schema.Table {
	return sliceutil.Filter(tablesOf(s.node.Schema(), m.Keyspaces), func(t *schema.Table) bool { return slices.Contains(ids, t.ID) })
}

// noteSent records that the files of one origin node have been imported, and reports whether all nodes of the origin have now sent their
// files.
func (s *Service) noteSent(ctx context.Context, sent *operations.Shipment) (complete bool, err error) {
	m, err := s.update(ctx, s.record().ID, func(m *metadata.Migration) error {
		state, _ := s.port.State()
		switch {
		case sent == nil || m.Snapshots == nil || m.Snapshots.Tag != sent.Tag:
			return errors.New("the snapshot is not the one that is expected now: see helenus migrate status")
		case sent.Ring != ringHash(state) || !state.AtRest():
			return errors.New("a node has joined or left this cluster meanwhile, and may lack rows: send the files again")
		}
		c := *m.Snapshots
		if sent.Flush != nil {
			addFlaws(m, flawUnflushed, sliceutil.Map(s.tablesWith(m, sent.Flush.Unproved), nameOf)...)
			addFlaws(m, flawDoubtful, sliceutil.Map(s.tablesWith(m, sent.Flush.Doubtful), nameOf)...)
		} else if m.Audited {
			addFlaws(m, flawOldSender, sliceutil.Map(s.tablesWith(m, c.Tables), nameOf)...)
		}
		c.Unsent = maps.Clone(c.Unsent)
		delete(c.Unsent, sent.Host)
		m.Snapshots, m.Held = &c, false
		return nil
	})
	return err == nil && m.Snapshots.Complete(), err
}
