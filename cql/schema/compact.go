package schema

import (
	"math"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// Compact is the layout of a table WITH COMPACT STORAGE. Such a table has clustering columns and exactly one regular column, as in
// Cassandra's files. If CREATE TABLE did not declare these columns, they are added as hidden columns. The table's rows have no row
// markers. Source: org.apache.cassandra.schema.TableMetadata.CompactTableMetadata.
type Compact uint8

// The layouts.
const (
	NotCompact Compact = iota
	// StaticCompact is the layout of a table that was declared without clustering columns. Its declared columns are stored as static
	// columns.
	StaticCompact
	// Dense has one clustering column, whose value cannot be empty.
	Dense
	// DenseCompound is the layout of a table with several clustering columns. The trailing clustering values of a row may be null.
	DenseCompound
)

// IsDense reports whether c is Dense or DenseCompound.
func (c Compact) IsDense() bool { return c >= Dense }

// Hidden reports whether c is one of the hidden columns of a compact table, which statements cannot name.
func (t *Table) Hidden(c *Column) bool {
	if t.Compact == StaticCompact {
		return c.Kind == Clustering || c.Kind == Regular
	}
	return t.Compact.IsDense() && c.Kind == Regular && c.Type.Kind == types.Empty
}

// Visible returns the column that has the given name, or nil if the column is missing or hidden from statements.
func (t *Table) Visible(name string) *Column {
	if c := t.ByName[name]; c != nil && !t.Hidden(c) {
		return c
	}
	return nil
}

// VisibleColumns returns the columns of SELECT *. The caller owns the slice.
func (t *Table) VisibleColumns() []*Column { return slices.DeleteFunc(t.AllColumns(), t.Hidden) }

// flags returns the flags of t in system_schema.tables.
func (t *Table) flags() (flags []string) {
	if t.Compact == NotCompact || t.Compact == DenseCompound {
		flags = append(flags, "compound")
	}
	if t.Counter {
		flags = append(flags, "counter")
	}
	if t.Compact.IsDense() {
		flags = append(flags, "dense")
	}
	return flags
}

// compactOf returns the layout that the flags in system_schema.tables describe.
func compactOf(flags []string) Compact {
	switch compound, dense := slices.Contains(flags, "compound"), slices.Contains(flags, "dense"); {
	case compound && dense:
		return DenseCompound
	case compound:
		return NotCompact
	case dense:
		return Dense
	}
	return StaticCompact
}

// fitsCompact reports whether t has the columns that its layout needs.
func (t *Table) fitsCompact() bool {
	return t.Compact == NotCompact || t.Compact <= DenseCompound && len(t.Clustering) > 0 && len(t.Regular) == 1
}

// checkCompact returns an error if the columns outside the primary key are not allowed in a COMPACT STORAGE table.
func (b *tableBuilder) checkCompact() error {
	names, dense := sortedKeys(b.columns), len(b.t.Clustering) > 0
	switch {
	case slices.ContainsFunc(names, func(n string) bool { return b.columns[n].Type.IsMultiCell() }):
		return cql.Invalidf("Non-frozen collections and UDTs are not supported with COMPACT STORAGE")
	case slices.ContainsFunc(names, func(n string) bool { return b.columns[n].Kind == Static }):
		return cql.Invalidf("Static columns are not supported in COMPACT STORAGE tables")
	case !dense && len(names) == 0:
		return cql.Invalidf("No definition found that is not part of the PRIMARY KEY")
	case dense && len(names) > 1:
		return cql.Invalidf("COMPACT STORAGE with composite PRIMARY KEY allows no more than one column not part of the PRIMARY KEY (got: %s)", join(names))
	}
	return nil
}

// makeCompact sets the layout and adds the hidden columns.
func (b *tableBuilder) makeCompact() {
	t, value := b.t, types.TEmpty
	switch len(t.Clustering) {
	case 0:
		t.Compact, t.Static, t.Regular = StaticCompact, t.Regular, nil
		for _, c := range t.Static {
			c.Kind = Static
		}
		t.Clustering = []*Column{b.hiddenColumn("column", 1, Clustering, types.TText)}
		if value = types.TBlob; t.Counter {
			value = types.TCounter
		}
	case 1:
		t.Compact = Dense
	default:
		t.Compact = DenseCompound
	}
	if len(t.Regular) == 0 {
		t.Regular = []*Column{b.hiddenColumn("value", 0, Regular, value)}
	}
}

// hiddenColumn returns a new hidden column of a compact table. The column's name is the given stem followed by a number, such as value1.
// The number 0 is left out. hiddenColumn tries the numbers from n upward, until the name differs from all columns that the statement
// declares.
func (b *tableBuilder) hiddenColumn(stem string, n int, kind ColumnKind, typ *types.Type) *Column {
	c := &Column{Keyspace: b.t.Keyspace, Table: b.t.Name, Name: stem, ID: b.t.NextColumn, Kind: kind, Position: -1, Type: typ, DroppedAt: math.MinInt64}
	if b.t.NextColumn++; kind == Clustering {
		c.Position = 0
	}
	for ; ; n++ {
		if n > 0 {
			c.Name = stem + strconv.Itoa(n)
		}
		if !slices.ContainsFunc(b.d.Columns, func(d ColumnDef) bool { return d.Name == c.Name }) {
			return c
		}
	}
}

// dropCompact executes DROP COMPACT STORAGE. The data stay unchanged, and the hidden columns become visible.
func (a *alteration) dropCompact() error {
	switch {
	case !a.env.DropCompact:
		return cql.Invalidf("DROP COMPACT STORAGE is disabled. Enable in cassandra.yaml to use.")
	case a.old.Compact == NotCompact:
		return cql.Invalidf("Cannot DROP COMPACT STORAGE on table without COMPACT STORAGE")
	}
	a.t.Compact, a.changed = NotCompact, true
	return nil
}

// inLegacyComment returns the output of DESCRIBE for a compact table. As in Cassandra, the CREATE TABLE statement is wrapped in a comment
// with a warning.
func inLegacyComment(name, statement string) string {
	return "/*\nWarning: Table " + name + " omitted because it has constructs not compatible with CQL (was created via legacy API).\n" +
		"Approximate structure, for reference:\n(this should not be used to reproduce this schema)\n\n" + statement + "\n*/"
}
