package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/undo"
)

// pastCopier is one call of RestorePast.
type pastCopier struct {
	Excerpt
	cluster *Cluster
	at      time.Time
	report  *Report
	// job names the staged files of this call, so that it imports none of another call.
	job string

	pasts pasts
	plan  *pastPlan
	// copy is the new table.
	copy *schema.Table
}

// RestorePast makes a new table with the rows that a table had at an earlier time, from the undo windows of the nodes. Some nodes may be
// down. After an error, calling it again with the same arguments continues.
func RestorePast(ctx context.Context, c *Cluster, e Excerpt, at time.Time, report *Report) error {
	p := &pastCopier{Excerpt: e, cluster: c, at: at.Truncate(time.Microsecond), report: report, job: "undo-" + rand.Text()}
	changes, err := p.check(ctx)
	if err != nil {
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	if err := p.run(ctx, changes); err != nil {
		return fmt.Errorf("%w\n%s.%s is not complete. Continue with --at %s, or drop it", err, e.Keyspace, e.AsTable, timeText(p.at))
	}
	report.printf("%s.%s is %s as of %s", e.Keyspace, e.AsTable, p.name(), timeText(p.at))
	return nil
}

func (p *pastCopier) name() string { return p.Keyspace + "." + p.Table }

// check plans the copy, and returns the schema changes that it needs.
func (p *pastCopier) check(ctx context.Context) ([]schema.Change, error) {
	c := p.cluster
	if p.AsKeyspace != p.Keyspace {
		return nil, errors.New("with --at, the copy must be in the keyspace of its original")
	}
	if _, err := c.agree(ctx, []string{p.Keyspace}, true); err != nil {
		return nil, err
	}
	current, err := decodeSchema(c.layout().Schema)
	if err != nil {
		return nil, err
	}
	if p.pasts.by, err = token.ByClass(c.layout().Partitioner); err != nil {
		return nil, err
	}
	keyspace := current.Keyspaces.At(p.Keyspace)
	if keyspace == nil {
		return nil, fmt.Errorf("keyspace %s does not exist. If it was dropped, create it again with the same replication", p.Keyspace)
	}
	if slices.Contains(c.layout().Migrating, p.Keyspace) {
		return nil, fmt.Errorf("keyspace %s is being migrated: wait for helenus migrate finish", p.Keyspace)
	}
	p.pasts.nodes = make([]admin.Past, len(c.nodes))
	err = c.each(func(i int, n *node) error {
		return n.Call(ctx, admin.UndoPastVerb.Name, operations.PastTable{Keyspace: p.Keyspace, Table: p.Table}, &p.pasts.nodes[i])
	})
	if err != nil {
		return nil, err
	}
	if p.plan, err = p.pasts.choose(p.name(), p.at); err != nil {
		return nil, err
	}
	return p.define(keyspace)
}

// define sets p.copy, and returns the changes that create it and its missing types.
func (p *pastCopier) define(k *schema.Keyspace) (changes []schema.Change, err error) {
	comment := fmt.Sprintf("%s%s as of %s", schema.IncompleteCopy+schema.PastCopy, p.name(), timeText(p.at))
	p.copy = k.Tables.At(p.AsTable)
	if p.copy != nil {
		if p.copy.Options.Comment != comment {
			return nil, fmt.Errorf("%s.%s exists: drop it, or give another name", k.Name, p.AsTable)
		}
		return nil, nil
	}
	old, err := undo.Definition(p.plan.newest.Definition)
	if err != nil {
		return nil, err
	}
	var id schema.UUID
	_, _ = rand.Read(id[:]) // never fails
	t, err := old.Moved(k.Name, p.AsTable, types.NewUUID(id))
	if err != nil {
		return nil, err
	}
	addMasks(t, k.Tables.At(p.Table))
	t.Indexes, t.Options.CDC, t.Options.Transactions, t.Options.Comment = nil, nil, schema.Transactions{}, comment
	// The table is built in a schema of its own, in which a type that has gained fields since can replace the old one.
	own := []schema.Change{&schema.PutKeyspace{Name: k.Name, Replication: k.Replication}}
	var grown []schema.Change
	for _, u := range userTypes(t) {
		own = append(own, &schema.PutType{Type: u})
		switch have := k.Types[u.Name]; {
		case have == nil:
			changes = append(changes, &schema.PutType{Type: u})
		case extends(have, u):
			grown = append(grown, &schema.PutType{Type: have})
		default:
			return nil, fmt.Errorf("type %s.%s has other fields than at that time: give them their old names and types", k.Name, u.Name)
		}
	}
	for _, column := range t.AllColumns() {
		if m := column.Mask; m != nil && m.Keyspace == k.Name && !slices.ContainsFunc(k.Functions, func(f *schema.Function) bool { return f.Name == m.Name }) {
			return nil, fmt.Errorf("function %s.%s has masked the column %s: create it again", k.Name, m.Name, column.Name)
		}
	}
	s, err := schema.Restore(systemSchema(), slices.Concat(own, []schema.Change{&schema.PutTable{Table: t}}, grown), 0)
	if err != nil {
		return nil, err
	}
	p.copy = s.ByID.At(t.ID)
	if err := checkGrownTable(p.copy, t); err != nil {
		return nil, err
	}
	return append(changes, &schema.PutTable{Table: p.copy}), nil
}

// userTypes returns the user types of a table's columns. Each comes after those that it contains.
func userTypes(t *schema.Table) (all []*types.Type) {
	var add func(*types.Type)
	add = func(x *types.Type) {
		for _, e := range x.Elems {
			add(e)
		}
		if x.Kind == types.UDT && !slices.ContainsFunc(all, func(u *types.Type) bool { return u.Name == x.Name }) {
			u := *x
			u.Frozen = false
			all = append(all, &u)
		}
	}
	for _, c := range t.AllColumns() {
		add(c.Type)
	}
	return all
}

func (p *pastCopier) run(ctx context.Context, changes []schema.Change) error {
	c := p.cluster
	for _, change := range changes {
		if err := c.nodes[0].Call(ctx, admin.CreateMissingVerb.Name, admin.SchemaChange{Change: schema.AppendChange(nil, change)}, nil); err != nil {
			return err
		}
	}
	// A node that fails is no source. The others may still suffice.
	failed := c.each(func(i int, n *node) error {
		err := p.copyOn(ctx, n, p.plan.sources[i].Ranges)
		if err != nil {
			p.plan.sources[i].Ranges = nil
		}
		return err
	})
	if err := ctx.Err(); err != nil || !p.plan.suffices(p.pasts.by) {
		return cmp.Or(err, failed)
	}
	if failed != nil {
		p.report.printf("Warning: %v", failed)
	}
	for i, n := range c.nodes {
		own := p.pasts.nodes[i].Ranges
		if len(own) == 0 || (c.hasAll() && len(own.Without(p.plan.sources[i].Ranges)) == 0) {
			continue
		}
		p.report.printf("Repairing the copy on node %s, because not all replicas have that time", n.address)
		if err := p.repair(ctx, n); err != nil {
			return fmt.Errorf("repair on node %s: %w", n.address, err)
		}
	}
	return p.end(ctx)
}

func (p *pastCopier) target(n *node) operations.RestoreTarget {
	return operations.RestoreTarget{Backup: p.job, TableID: p.copy.ID, Spans: operations.HashSpans(n.Spans[p.Keyspace])}
}

func (p *pastCopier) step(ctx context.Context, n *node, step string) error {
	return n.Call(ctx, admin.RestoreVerb.Name, operations.RestoreStep{RestoreTarget: p.target(n), Step: step}, nil)
}

// copyOn makes a node fill the copy with its own earlier rows in the given ranges. It does no harm if an earlier call has imported
// some of these rows.
func (p *pastCopier) copyOn(ctx context.Context, n *node, ranges token.Ranges) error {
	if len(ranges) == 0 {
		return nil
	}
	if err := p.step(ctx, n, operations.RestoreBegin); err != nil {
		return err
	}
	wish := operations.PastCopy{
		RestoreTarget: p.target(n), PastTable: operations.PastTable{Keyspace: p.Keyspace, Table: p.Table}, Original: p.plan.newest.ID, At: p.at, Ranges: ranges,
	}
	if err := n.Call(ctx, admin.UndoCopyVerb.Name, wish, nil); err != nil {
		return err
	}
	return p.step(ctx, n, operations.RestoreImport)
}

// repair makes the replicas that are up agree on a node's ranges of the copy.
func (p *pastCopier) repair(ctx context.Context, n *node) error {
	o := operations.RepairOptions{
		Names: operations.Names{Keyspace: p.Keyspace, Tables: []string{p.AsTable}}, Full: true, Force: !p.cluster.hasAll(), IgnoreUnreplicated: true,
	}
	var started admin.RepairStarted
	err := n.Call(ctx, admin.RepairVerb.Name, o, &started)
	for lines := 0; err == nil; {
		var progress operations.RepairProgress
		err = n.Call(ctx, admin.RepairProgressVerb.Name, admin.RepairArguments{ID: started.ID, Lines: lines}, &progress)
		lines += len(progress.Lines)
		if progress.Error != "" {
			return errors.New(progress.Error)
		}
		if progress.Ended {
			break
		}
	}
	return err
}

// end removes the staged files, and marks the copy as complete.
func (p *pastCopier) end(ctx context.Context) error {
	c := p.cluster
	err := c.each(func(_ int, n *node) error { return p.step(ctx, n, operations.RestoreEnd) })
	if err == nil {
		err = c.nodes[0].Call(ctx, admin.UndoEndVerb.Name, admin.TableID{ID: p.copy.ID}, nil)
	}
	for _, x := range c.members {
		if err == nil && c.node(x.Host) == nil {
			p.report.printf("Warning: node %s is down, and lacks the copy. When it is back, run nodetool repair --full %s %s there", x.Address, p.Keyspace, p.AsTable)
		}
	}
	return err
}
