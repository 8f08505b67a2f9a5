package backup

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Excerpt selects a part of a backup, and may give that part another name.
type Excerpt struct {
	// Table is "" for the whole keyspace.
	Keyspace, Table string
	// AsKeyspace and AsTable are the names in the cluster. They equal Keyspace and Table if the part keeps its name.
	AsKeyspace, AsTable string
}

func (e Excerpt) renames() bool { return e.Keyspace != e.AsKeyspace || e.Table != e.AsTable }

// RestoreExcerpt restores one table or keyspace as Restore does. Under another name, each table gets a new id. No change feed is created.
func RestoreExcerpt(ctx context.Context, c *Cluster, s Store, m *Manifest, e Excerpt, o RestoreOptions) error {
	part, err := m.excerpt(e, c.layout().Schema, o.Report)
	lacks := sliceutil.Filter(m.lacks([]string{e.Keyspace}), func(l lack) bool { return l.table == "" || e.Table == "" || l.table == e.Table })
	if err = cmp.Or(err, checkWhole(lacks, o.Partial)); err != nil {
		return fmt.Errorf("%w\nNothing was changed", err)
	}
	defer o.Report.warnOf(lacks)
	o.Keyspaces = part.Keyspaces
	return restorePart(ctx, c, s, m, part, o)
}

// excerpt returns the manifest that a backup of only the excerpt would have had under its new name. It refers to the objects of m.
func (m *Manifest) excerpt(e Excerpt, clusterSchema [][]byte, report *Report) (*Manifest, error) {
	if schema.IsSystem(e.Keyspace) || schema.IsSystem(e.AsKeyspace) {
		return nil, errors.New("a system keyspace is restored only as a whole, and under its own name")
	}
	_, unknown := choose(m.Keyspaces, []string{e.Keyspace})
	saved, damaged := decodeSchema(m.Schema)
	current, err := decodeSchema(clusterSchema)
	if err = cmp.Or(unknown, damaged, err, m.account()); err != nil {
		return nil, err
	}
	x := &excerptSchema{Excerpt: e, from: saved.Keyspaces.At(e.Keyspace), current: current, report: report, copies: map[schema.UUID]*schema.Table{}}
	s, err := x.build()
	if err != nil {
		return nil, err
	}
	// The nodes' receipts are kept by this id. They must not count for the SSTables of another source.
	id := fmt.Sprintf("%s-%.4x", m.ID, sha256.Sum256([]byte(e.Keyspace+"."+e.Table)))
	part := &Manifest{Name: m.Name, ID: id, Partitioner: m.Partitioner, Keyspaces: []string{e.AsKeyspace}, Spans: map[schema.UUID]map[string][]operations.Span{}}
	part.Schema = sliceutil.Map(s.ChangesOf(e.AsKeyspace), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
	for host, spans := range m.Spans {
		part.Spans[host] = map[string][]operations.Span{e.AsKeyspace: spans[e.Keyspace]}
	}
	for _, file := range m.SSTables {
		if t := x.copies[file.TableID]; t != nil {
			if e.renames() {
				file.original, file.TableID = saved.ByID.At(file.TableID), t.ID
			}
			part.SSTables = append(part.SSTables, file)
		}
	}
	return part, nil
}

// excerptSchema builds the schema of an excerpt.
type excerptSchema struct {
	Excerpt
	from    *schema.Keyspace // in the backup
	current *schema.Snapshot // of the cluster
	report  *Report
	// copies holds the tables and views of the excerpt, by their ids in the backup.
	copies map[schema.UUID]*schema.Table
}

func (x *excerptSchema) build() (*schema.Snapshot, error) {
	tables := sliceutil.Filter(baseTables(x.from), func(t *schema.Table) bool { return x.Table == "" || t.Name == x.Table })
	if x.Table != "" && len(tables) == 0 {
		names := sliceutil.Map(baseTables(x.from), func(t *schema.Table) string { return t.Name })
		return nil, fmt.Errorf("the backup has no table %s.%s, but only %s", x.Keyspace, x.Table, strings.Join(names, ", "))
	}
	changes := []schema.Change{&schema.PutKeyspace{Name: x.AsKeyspace, DurableWrites: x.from.DurableWrites, Replication: x.from.Replication}}
	changes = append(changes, x.definitions()...)
	for _, base := range tables {
		for _, t := range append([]*schema.Table{base}, base.Views...) {
			if t.View != nil && x.Table != "" && x.renames() {
				x.report.printf("View %s.%s is not copied", t.Keyspace, t.Name)
				continue
			}
			if err := x.copyTable(t); err != nil {
				return nil, err
			}
			changes = append(changes, &schema.PutTable{Table: x.copies[t.ID]})
		}
	}
	return schema.Restore(systemSchema(), changes, 0)
}

// definitions returns the types, functions and notes of the excerpt. A single table takes only the types and masking functions that it uses.
func (x *excerptSchema) definitions() (changes []schema.Change) {
	needed := func(uses func(*schema.Column) bool) bool {
		return x.Table == "" || slices.ContainsFunc(x.from.Tables.At(x.Table).AllColumns(), uses)
	}
	for _, name := range x.from.TypeNames() {
		if needed(func(c *schema.Column) bool { return c.Type.ReferencesUserType(x.Keyspace, name) }) {
			changes = append(changes, &schema.PutType{Type: schema.MovedType(x.from.Types[name], x.AsKeyspace)})
		}
	}
	for _, f := range x.from.FunctionsInOrder() {
		if needed(func(c *schema.Column) bool {
			return c.Mask != nil && c.Mask.Keyspace == f.Keyspace && c.Mask.Name == f.Name
		}) {
			changes = append(changes, &schema.PutFunction{Function: f.Moved(x.AsKeyspace)})
		}
	}
	for _, n := range x.from.NoteChanges() {
		if x.Table == "" {
			changes = append(changes, &schema.PutNote{Keyspace: x.AsKeyspace, Of: n.Of, Note: n.Note})
		}
	}
	return changes
}

// copyTable adds a table or view to x.copies. A view must come after its table.
func (x *excerptSchema) copyTable(t *schema.Table) error {
	if x.copies[t.ID] = t; !x.renames() {
		return nil
	}
	var id schema.UUID
	_, _ = rand.Read(id[:]) // never fails
	id = types.NewUUID(id)
	name := cmp.Or(x.AsTable, t.Name)
	if begun := x.current.Table(x.AsKeyspace, name); begun != nil {
		id = begun.ID
	}
	n, err := t.Moved(x.AsKeyspace, name, id)
	if x.AsKeyspace == x.Keyspace {
		addMasks(n, x.current.Table(x.Keyspace, t.Name))
	}
	if t.View != nil {
		n.View = new(*t.View)
		n.View.Base = x.copies[t.View.Base].ID
	}
	for i, index := range n.Indexes {
		renamed := *index
		renamed.Name = x.indexName(index.Name, t, n)
		n.Indexes[i] = &renamed
	}
	n.Finish()
	x.copies[t.ID] = n
	return err
}

// indexName names the copy of an index after the table "to", because the names of indexes are unique in a keyspace.
func (x *excerptSchema) indexName(old string, from, to *schema.Table) string {
	base := old
	if to.Name != from.Name {
		base = to.Name + "_" + strings.TrimPrefix(old, from.Name+"_")
	}
	for name, i := base, 1; ; name, i = fmt.Sprint(base, "_", i), i+1 {
		owner := x.current.IndexTable(to.Keyspace, name)
		if (owner == nil || owner.ID == to.ID) && (name == old || to.Index(name) == nil) {
			return name
		}
	}
}
