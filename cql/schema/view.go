package schema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// View holds the additional properties of a table that is a materialized view. Its columns have the same ids as those
// of the base table, so cells can be copied unchanged. It is immutable. Source:
// org.apache.cassandra.schema.ViewMetadata.
type View struct {
	Base     UUID
	BaseName string
	// The flag All is set if the view selects all columns of its base table, including columns that are added later.
	All bool
	// Strict is true if the view's primary key has a column that is not in the base table's primary key. A view row then exists only while
	// that column has the same value in the base row. The view row's marker is live exactly during that time. So a view row without a live
	// marker is dead, even if it has live cells. Source: TableMetadata.enforceStrictLiveness.
	Strict bool
	// OneForm lists the columns of the partition key whose values the view stores in their types.Type.OneForm. Equal values would otherwise
	// lie in different partitions. Views from before format 15 have no such column.
	OneForm []ColumnID
	Where   []ViewTerm
}

// NotNull is the Text of an IS NOT NULL term.
const NotNull = "IS NOT NULL"

// ViewTerm is a term of a view's WHERE clause.
type ViewTerm struct {
	// Columns lists the term's columns. Tuple says that they are written as a tuple, as in (a, b) > (1, 2).
	Columns []ColumnID
	Tuple   bool
	// Text is the CQL text after the columns.
	Text string
	// Filters holds the conditions that the term puts on the rows of the base table. It is empty for IS NOT NULL, because the view's
	// primary key already excludes nulls.
	Filters []ViewFilter
}

// ComparesTuples reports whether the term compares several columns at once, by IN or by their order. Each of its filters then has the
// components of its tuples in Values. An equality of tuples has one filter for each column instead.
func (x ViewTerm) ComparesTuples() bool {
	const opEQ = 0
	return len(x.Columns) > 1 && len(x.Filters) > 0 && x.Filters[0].Op != opEQ
}

// tupleFormat is the first format version that has views whose terms compare tuples.
const tupleFormat = 14

// ViewFilter compares a primary key column of the base table with constants. Op is a request.Op; its number is stored
// in the schema.
type ViewFilter struct {
	Column ColumnID
	Op     uint8
	Value  []byte
	Values [][]byte // for IN, and for ViewTerm.ComparesTuples
}

// IsStrict reports whether rows of t exist only as long as their row markers are live.
func (t *Table) IsStrict() bool { return t.View != nil && t.View.Strict }

// HasOneForm reports whether t is a view with a column in View.OneForm.
func (t *Table) HasOneForm() bool { return t.View != nil && len(t.View.OneForm) > 0 }

// InKey returns the value of a column as the primary key of the view t holds it.
func (t *Table) InKey(c *Column, value []byte) []byte {
	if slices.Contains(t.View.OneForm, c.ID) {
		return c.Type.OneForm(value)
	}
	return value
}

// ViewDef is a CREATE MATERIALIZED VIEW statement. Columns is empty for SELECT *. The callback Terms resolves the WHERE clause against the
// base table.
type ViewDef struct {
	Keyspace, Name string
	IfNotExists    bool
	Base           string
	Columns        []ViewColumn
	Terms          func(base *Table) ([]ViewTerm, error)
	Key            KeyDef
	Order          []OrderDef
	With           []Property
}

// ViewColumn is an entry of a view's SELECT clause. Text is the text as written. An entry that is not a simple column
// has no Name.
type ViewColumn struct {
	Name, Text string
	Alias      bool
}

// ViewAlter is ALTER MATERIALIZED VIEW.
type ViewAlter struct {
	Keyspace, Name string
	IfExists       bool
	With           []Property
}

const (
	warnViews     = "Materialized views are experimental and are not recommended for production use."
	undeliveredIn = "since this value is used to TTL undelivered updates. Setting gc_grace_seconds too low might cause undelivered updates " +
		"to expire before being replayed."
)

// CreateView executes CREATE MATERIALIZED VIEW.
// Source: org.apache.cassandra.cql3.statements.schema.CreateViewStatement.
func CreateView(s *Snapshot, env *Env, d ViewDef) (Result, error) {
	p, err := newProperties(d.With)
	if err != nil {
		return Result{}, err
	}
	if err := CheckModifiable(d.Keyspace, "ALTER", tableResource(d.Keyspace, d.Base)); err != nil {
		return Result{}, err
	}
	if !env.Views {
		return Result{}, cql.Invalidf("Materialized views are disabled. Enable in cassandra.yaml to use.")
	}
	k := s.Keyspaces.At(d.Keyspace)
	if k == nil {
		return Result{}, cql.Invalidf("Keyspace '%s' doesn't exist", d.Keyspace)
	}
	base := k.Tables.At(d.Base)
	if base == nil || base.View != nil {
		return Result{}, cql.Invalidf("Base table '%s' doesn't exist", d.Base)
	}
	if old := k.Tables.At(d.Name); old != nil {
		switch {
		case old.View == nil:
			return Result{}, cql.Invalidf("Cannot create materialized view '%s' - a table with the same name already exists", d.Name)
		case d.IfNotExists:
			return noOp(warnViews)
		}
		return Result{}, cql.TableExists(d.Keyspace, d.Name)
	}
	switch {
	case base.Counter:
		return Result{}, cql.Invalidf("Materialized views are not supported on counter tables")
	case base.Options.GCGraceSeconds == 0:
		return Result{}, cql.Invalidf("Cannot create materialized view '%s' for base table '%s' with gc_grace_seconds of 0, %s", d.Name, d.Base, undeliveredIn)
	}
	b := &viewBuilder{d: d, base: base, t: &Table{
		Keyspace: d.Keyspace, Name: d.Name, NextColumn: base.NextColumn,
		View: &View{Base: base.ID, BaseName: base.Name, All: len(d.Columns) == 0},
	}}
	if err := b.build(); err != nil {
		return Result{}, err
	}
	if err := p.allow(tableOptions); err != nil {
		return Result{}, err
	}
	if b.t.ID, err = tableID(s, env, p, ""); err != nil {
		return Result{}, err
	}
	b.t.Options = DefaultOptions()
	if err := setOptions(env, p, &b.t.Options, true); err != nil {
		return Result{}, err
	}
	if err := cmp.Or(b.t.Options.validate(), setMode(p, b.t)); err != nil {
		return Result{}, err
	}
	if b.t.Options.DefaultTTL > 0 {
		return Result{}, cql.Invalidf("Cannot set default_time_to_live for a materialized view. Data in a materialized view always expire at the same " +
			"time than the corresponding data in the parent table.")
	}
	if err := checkTableName(d.Keyspace, d.Name); err != nil {
		return Result{}, err
	}
	return done(&PutTable{b.t}, event("CREATED", "TABLE", d.Keyspace, d.Name), warnViews)
}

// viewBuilder creates the columns of a new view.
type viewBuilder struct {
	d       ViewDef
	base, t *Table
	chosen  map[string]*Column // selected columns of the base table
}

func (b *viewBuilder) build() error {
	if err := b.choose(); err != nil {
		return err
	}
	if err := b.placeKey(); err != nil {
		return err
	}
	if err := b.where(); err != nil {
		return err
	}
	for _, c := range b.base.Regular {
		if b.chosen[c.Name] != nil && b.t.column(c.ID) == nil {
			b.t.Regular = append(b.t.Regular, b.column(c, Regular, -1))
		}
	}
	b.t.Finish()
	return nil
}

// This method returns the view's copy of c, which is a column of the base table.
func (b *viewBuilder) column(c *Column, kind ColumnKind, position int) *Column {
	n := *c
	n.Table, n.Kind, n.Position, n.Desc, n.Checks = b.d.Name, kind, position, false, nil
	return &n
}

// choose finds the columns of the SELECT clause.
func (b *viewBuilder) choose() error {
	b.chosen = map[string]*Column{}
	if len(b.d.Columns) == 0 {
		for _, c := range b.base.AllColumns() {
			b.chosen[c.Name] = c
		}
	}
	for _, c := range b.d.Columns {
		switch {
		case c.Alias:
			return cql.Invalidf("Cannot use aliases when defining a materialized view (got %s)", c.Text)
		case c.Name == "":
			return cql.Invalidf("Can only select columns by name when defining a materialized view (got %s)", c.Text)
		case b.base.Visible(c.Name) == nil:
			return cql.Invalidf("Undefined column name %s in table %s.%s", types.QuoteIdent(c.Name), b.base.Keyspace, b.base.Name)
		}
		b.chosen[c.Name] = b.base.ByName[c.Name]
	}
	for _, c := range b.base.Static {
		if b.chosen[c.Name] != nil {
			return cql.Invalidf("Cannot include static column '%s' in materialized view '%s'", c.Name, b.d.Name)
		}
	}
	return nil
}

// placeKey creates the primary key: all primary key columns of the base table, and at most one other column.
func (b *viewBuilder) placeKey() error {
	in := map[string]bool{}
	var others []string
	for i, name := range slices.Concat(b.d.Key.Partition, b.d.Key.Clustering) {
		c := b.chosen[name]
		switch {
		case c == nil:
			return cql.Invalidf("Unknown column '%s' referenced in PRIMARY KEY for materialized view '%s'", name, b.d.Name)
		case in[name]:
			return cql.Invalidf("Duplicate column '%s' in PRIMARY KEY clause for materialized view '%s'", name, b.d.Name)
		case c.Type.IsMultiCell() && c.Type.IsCollection():
			return cql.Invalidf("Invalid non-frozen collection type '%s' for PRIMARY KEY column '%s'", c.Type.JavaName(), name)
		case c.Type.IsMultiCell():
			return cql.Invalidf("Invalid non-frozen user-defined type '%s' for PRIMARY KEY column '%s'", c.Type.JavaName(), name)
		case c.Type.ReferencesDuration():
			return cql.Invalidf("duration type is not supported for PRIMARY KEY column '%s'", name)
		}
		in[name] = true
		if !c.IsPrimaryKey() {
			others = append(others, name)
		}
		if n := len(b.d.Key.Partition); i < n {
			b.t.PartitionKey = append(b.t.PartitionKey, b.column(c, PartitionKey, i))
		} else {
			b.t.Clustering = append(b.t.Clustering, b.column(c, Clustering, i-n))
		}
	}
	if !slices.EqualFunc(b.d.Order, b.d.Key.Clustering, func(o OrderDef, name string) bool { return o.Column == name }) && len(b.d.Order) > 0 {
		return cql.Invalidf("Clustering key columns must exactly match columns in CLUSTERING ORDER BY directive")
	}
	for i, c := range b.t.Clustering {
		if of := b.base.ByID[c.ID]; len(b.d.Order) > 0 {
			c.Desc = b.d.Order[i].Desc
		} else {
			c.Desc = of.Desc
		}
	}
	var missing []string
	for _, c := range slices.Concat(b.base.PartitionKey, b.base.Clustering) {
		if !in[c.Name] {
			missing = append(missing, c.Name)
		}
	}
	switch {
	case len(missing) > 0:
		return cql.Invalidf("Cannot create materialized view '%s' without primary key columns %s from base table '%s'", b.d.Name, join(missing), b.base.Name)
	case len(others) > 1:
		slices.Sort(others)
		return cql.Invalidf("Cannot include more than one non-primary key column in materialized view primary key (got %s)", join(others))
	}
	b.t.View.Strict = len(others) == 1
	// A row of the base table may show any of the forms in which its clustering was written. Its partition key has only one.
	for _, c := range b.t.PartitionKey {
		if kind := b.base.ByID[c.ID].Kind; (kind == Clustering && c.Type.HasEqualForms()) || (kind == Regular && c.Type.FirstUserType() != nil) {
			b.t.View.OneForm = append(b.t.View.OneForm, c.ID)
		}
	}
	return nil
}

// This method prepares the WHERE clause, which must require each primary key column of the view to be not null.
func (b *viewBuilder) where() error {
	terms, err := b.d.Terms(b.base)
	if err != nil {
		return err
	}
	restricted := map[ColumnID]bool{}
	for _, x := range terms {
		for _, id := range x.Columns {
			restricted[id] = true
		}
	}
	var missing []string
	for _, c := range slices.Concat(b.t.PartitionKey, b.t.Clustering) {
		if !restricted[c.ID] {
			missing = append(missing, c.Name)
		}
	}
	if len(missing) > 0 {
		slices.Sort(missing)
		return cql.Invalidf("Primary key columns %s must be restricted with 'IS NOT NULL' or otherwise", join(missing))
	}
	var illegal []string
	for _, x := range terms {
		if c := b.base.ByID[x.Columns[0]]; !c.IsPrimaryKey() && x.Text != NotNull {
			illegal = append(illegal, c.Name)
		}
	}
	if len(illegal) > 0 {
		return cql.Invalidf("Non-primary key columns can only be restricted with 'IS NOT NULL' (got: %s restricted illegally)", strings.Join(illegal, ","))
	}
	b.t.View.Where = terms
	return nil
}

// This method refreshes a base table's list of views (Table.Views) in the keyspace k. The parameter "changed" is the table that has
// changed, which is either the base table or one of its views.
func (s *Snapshot) link(k *Keyspace, changed *Table) {
	id := changed.ID
	if changed.View != nil {
		id = changed.View.Base
	}
	base, views := s.ByID.At(id), s.having(viewOf(k.Name, id))
	if base != nil && base.Keyspace == k.Name && base.View == nil && !slices.Equal(views, base.Views) {
		n := *base
		n.Views = views
		s.replace(k, &n)
	}
}

// view returns a materialized view, or nil.
func (s *Snapshot) view(ks, name string) *Table {
	if t := s.Table(ks, name); t != nil && t.View != nil {
		return t
	}
	return nil
}

// AlterView executes ALTER MATERIALIZED VIEW. Source: org.apache.cassandra.cql3.statements.schema.AlterViewStatement.
func AlterView(s *Snapshot, env *Env, d ViewAlter) (Result, error) {
	p, err := newProperties(d.With)
	if err != nil {
		return Result{}, err
	}
	if err := CheckModifiable(d.Keyspace, "ALTER", tableResource(d.Keyspace, d.Name)); err != nil {
		return Result{}, err
	}
	old := s.view(d.Keyspace, d.Name)
	if old == nil {
		return missing(d.IfExists, "Materialized view '%s.%s' doesn't exist", d.Keyspace, d.Name)
	}
	if err := p.allow(tableOptions); err != nil {
		return Result{}, err
	}
	t := old.clone()
	if err := setOptions(env, p, &t.Options, false); err != nil {
		return Result{}, err
	}
	if err := cmp.Or(t.Options.validate(), setMode(p, t)); err != nil {
		return Result{}, err
	}
	switch {
	case t.Options.GCGraceSeconds == 0:
		return Result{}, cql.Invalidf("Cannot alter gc_grace_seconds of a materialized view to 0, %s", undeliveredIn)
	case t.Options.DefaultTTL > 0:
		return Result{}, cql.Invalidf("Forbidden default_time_to_live detected for a materialized view. Data in a materialized view always expire at the " +
			"same time than the corresponding data in the parent table. default_time_to_live must be set to zero, see CASSANDRA-12868 for more information")
	case t.Options.equal(&old.Options):
		return noOp()
	}
	t.Finish()
	return done(&PutTable{t}, event("UPDATED", "TABLE", d.Keyspace, d.Name))
}

// DropView executes DROP MATERIALIZED VIEW. Source: org.apache.cassandra.cql3.statements.schema.DropViewStatement.
func DropView(s *Snapshot, d DropDef) (Result, error) {
	if err := CheckModifiable(d.Keyspace, "DROP", tableResource(d.Keyspace, d.Name)); err != nil {
		return Result{}, err
	}
	if s.view(d.Keyspace, d.Name) == nil {
		return missing(d.IfExists, "Materialized view '%s.%s' doesn't exist", d.Keyspace, d.Name)
	}
	return done(&RemoveTable{d.Keyspace, d.Name}, event("DROPPED", "TABLE", d.Keyspace, d.Name))
}

// alterViews updates the views of an altered table, and returns the views that changed. A view that selects all columns gets the table's
// new columns. Every view gets the table's new column names and masks.
func (a *alteration) alterViews() (changed []*Table) {
	for _, old := range a.old.Views {
		v := old.clone()
		differs := v.edit(func(c *Column) *Column {
			if now := a.t.column(c.ID); now.Name != c.Name || !now.Mask.Equal(c.Mask) {
				n := *c
				n.Name, n.Mask = now.Name, now.Mask
				return &n
			}
			return c
		})
		for _, c := range a.t.Regular {
			if old.View.All && old.ByID[c.ID] == nil {
				n := *c
				n.Table, n.Checks, differs = v.Name, nil, true
				v.Regular = append(v.Regular, &n)
			}
		}
		if differs {
			v.NextColumn = a.t.NextColumn
			v.Finish()
			changed = append(changed, v)
		}
	}
	return changed
}

// column returns the column that has the given id, or nil. Unlike the map Table.ByID, it works before Table.Finish has been called.
func (t *Table) column(id ColumnID) *Column {
	return sliceutil.Find(t.AllColumns(), func(c *Column) bool { return c.ID == id })
}

// whereText prints a view's WHERE clause with the current column names of its base table.
func (v *View) whereText(base *Table) string {
	terms := make([]string, len(v.Where))
	for i, x := range v.Where {
		columns := make([]*Column, len(x.Columns))
		for j, id := range x.Columns {
			if columns[j] = base.ByID[id]; columns[j] == nil {
				columns[j] = &Column{} // only in schemas built by tests
			}
		}
		if terms[i] = names(columns); x.Tuple {
			terms[i] = "(" + terms[i] + ")"
		}
		terms[i] += " " + x.text(columns)
	}
	return strings.Join(terms, " AND ")
}
