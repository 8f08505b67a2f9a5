package schema

import (
	"math"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// AlterTable executes ALTER TABLE.
// Source: org.apache.cassandra.cql3.statements.schema.AlterTableStatement.
func AlterTable(s *Snapshot, env *Env, d TableAlter) (Result, error) {
	p, err := newProperties(d.With)
	if err != nil {
		return Result{}, err
	}
	if err := CheckModifiable(d.Keyspace, "ALTER", tableResource(d.Keyspace, d.Name)); err != nil {
		return Result{}, err
	}
	if d.Kind == AlterMask && !env.Masking {
		return Result{}, errMaskingDisabled
	}
	old := s.Table(d.Keyspace, d.Name)
	if old == nil {
		return missing(d.IfExists, "Table '%s.%s' doesn't exist", d.Keyspace, d.Name)
	}
	if old.View != nil {
		return Result{}, cql.Invalidf("Cannot use ALTER TABLE on a materialized view; use ALTER MATERIALIZED VIEW instead")
	}
	a := &alteration{s: s, env: env, d: d, old: old, t: old.clone()}
	switch d.Kind {
	case AlterAdd:
		err = a.add()
	case AlterDrop:
		err = a.drop()
	case AlterRename:
		err = a.rename()
	case AlterWith:
		err = a.with(p)
	case AlterColumnType:
		err = cql.Invalidf("Altering column types is no longer supported")
	case AlterMask, AlterDropMask:
		err = a.mask()
	case AlterChecks:
		err = a.checks()
	case AlterDropCompact:
		err = a.dropCompact()
	}
	if err != nil {
		return Result{}, err
	}
	if !a.changed {
		return noOp()
	}
	a.t.Finish()
	r, err := done(&PutTable{a.t}, event("UPDATED", "TABLE", d.Keyspace, d.Name))
	if d.Kind == AlterAdd || d.Kind == AlterMask || d.Kind == AlterDropMask { // Cassandra checks the indexes again
		r.Warnings = a.t.vectorWarnings()
	}
	if views := a.alterViews(); len(views) > 0 {
		r.Change = &PutTables{append([]*Table{a.t}, views...)}
		r.Events = sliceutil.Append(r.Events, views, func(v *Table) Event { return event("UPDATED", "TABLE", v.Keyspace, v.Name) })
	}
	return r, err
}

// alteration holds the state of a running ALTER TABLE. The field "old" is the table before the statement, and t is the copy that is being
// edited.
type alteration struct {
	s       *Snapshot
	env     *Env
	d       TableAlter
	old, t  *Table
	changed bool
}

// replace stores the column c in the table, instead of the column that has the same id.
func (a *alteration) replace(c *Column) {
	a.changed = a.t.edit(func(old *Column) *Column {
		if old.ID == c.ID {
			return c
		}
		return old
	})
}

func (a *alteration) add() error {
	taken := make(map[string]bool)
	var wrong error // reported last, because Cassandra finds this error only when it validates the whole table
	for _, c := range a.d.Add {
		if a.old.ByName[c.Name] != nil || taken[c.Name] {
			if a.d.ColumnIf {
				continue
			}
			return cql.Invalidf("Column with name '%s' already exists", c.Name)
		}
		taken[c.Name] = true
		typ, err := ResolveType(a.s, a.d.Keyspace, c.Type)
		if err != nil {
			return err
		}
		if a.old.Compact != NotCompact {
			return cql.Invalidf("Cannot add new column to a COMPACT STORAGE table")
		}
		if c.Static && len(a.t.Clustering) == 0 {
			return cql.Invalidf(errStatic)
		}
		if hasNestedCollection(typ) {
			return cql.Invalidf("Non-frozen UDTs with nested non-frozen collections are not supported for column %s", c.Name)
		}
		if err := a.addColumn(c, typ); err != nil {
			return err
		}
		if counter := typ.Kind == types.Counter; counter != a.old.Counter && wrong == nil {
			wrong = wrongCounter(a.t, c.Name, counter)
		}
	}
	return wrong
}

func wrongCounter(t *Table, column string, counter bool) error {
	if counter {
		return cql.Configf(`%s.%s: Cannot have a counter column ("%s") in a non counter table`, t.Keyspace, t.Name, column)
	}
	return cql.Configf(`%s.%s: Cannot have a non counter column ("%s") in a counter table`, t.Keyspace, t.Name, column)
}

// addColumn adds a column to the table. If a column of this name was dropped before, it gets the old id.
func (a *alteration) addColumn(d ColumnDef, typ *types.Type) error {
	c := &Column{
		Keyspace: a.d.Keyspace, Table: a.d.Name, Name: d.Name, ID: a.t.NextColumn, Kind: Regular, Position: -1, Type: typ,
		DroppedAt: math.MinInt64,
	}
	if d.Static {
		c.Kind = Static
	}
	err := setChecks(c, d.Checks)
	// As in Cassandra, the mask is added even while masking is disabled.
	if err == nil && d.Mask != nil {
		c.Mask, err = d.Mask(a.s, c)
	}
	if err != nil {
		return err
	}
	if was, ok := a.t.Dropped[d.Name]; ok {
		if err := checkReadd(c, was.Column); err != nil {
			return err
		}
		c.ID, c.DroppedAt = was.Column.ID, was.At
		delete(a.t.Dropped, d.Name)
		if a.t.Readded == nil {
			a.t.Readded = make(map[string]DroppedColumn)
		}
		a.t.Readded[d.Name] = was
	} else {
		a.t.NextColumn++
	}
	if d.Static {
		a.t.Static = append(a.t.Static, c)
	} else {
		a.t.Regular = append(a.t.Regular, c)
	}
	a.changed = true
	return nil
}

// checkReadd returns an error if the new column c cannot take the place of a dropped column with the same name. The parameter "was" is the
// dropped column. The new column must be able to read the dropped column's cells.
func checkReadd(c, was *Column) error {
	kinds := map[ColumnKind]string{Static: "STATIC", Regular: "REGULAR"}
	switch {
	case !c.Type.IsSerializationCompatibleWith(was.Type):
		return cql.Invalidf("Cannot re-add previously dropped column '%s' of type %s, incompatible with previous type %s",
			c.Name, c.Type, was.Type)
	case c.Kind != was.Kind:
		return cql.Invalidf("Cannot re-add previously dropped column '%s' of kind %s, incompatible with previous kind %s",
			c.Name, kinds[c.Kind], kinds[was.Kind])
	case c.Type.Kind == types.Counter:
		return cql.Invalidf("Cannot re-add previously dropped counter column %s", c.Name)
	}
	return nil
}

func (a *alteration) drop() error {
	at := a.env.Now
	if a.d.Timestamp != "" {
		n, err := strconv.ParseInt(a.d.Timestamp, 10, 64)
		if err != nil {
			return cql.Invalidf(`For input string: "%s"`, a.d.Timestamp)
		}
		at = n
	}
	for _, name := range a.d.Drop {
		c := a.old.ByName[name]
		if c == nil {
			if a.d.ColumnIf {
				continue
			}
			return cql.Invalidf("Column %s was not found in table '%s.%s'", name, a.d.Keyspace, a.d.Name)
		}
		var indexes []string
		for _, x := range a.old.Indexes {
			if x.Column == c {
				indexes = append(indexes, x.Name)
			}
		}
		switch {
		case c.IsPrimaryKey():
			return cql.Invalidf("Cannot drop PRIMARY KEY column %s", name)
		case c.Type.Kind == types.UDT && c.Type.IsMultiCell():
			return cql.Invalidf("Cannot drop non-frozen column %s of user type %s", name, c.Type)
		case a.old.Compact != NotCompact && c.Kind == Regular: // Cassandra fails with an AssertionError
			return cql.Invalidf("Cannot drop column %s, which holds the values of a COMPACT STORAGE table", name)
		case len(indexes) > 0:
			return cql.Invalidf("Cannot drop column %s because it has dependent secondary indexes (%s)", name, join(indexes))
		case len(a.old.Views) > 0:
			return cql.Invalidf("Cannot drop column %s on base table %s with materialized views", name, a.d.Name)
		}
		gone := *c
		gone.Type, gone.Mask, gone.Checks = withoutUDTs(c.Type), nil, nil
		a.t.Notes = withNote(a.t.Notes, c.ID, Note{})
		if a.t.Dropped == nil {
			a.t.Dropped = make(map[string]DroppedColumn)
		}
		a.t.Dropped[name] = DroppedColumn{Column: &gone, At: at}
		delete(a.t.Readded, name)
		same := func(x *Column) bool { return x.Name == name }
		a.t.Static, a.t.Regular = slices.DeleteFunc(a.t.Static, same), slices.DeleteFunc(a.t.Regular, same)
		a.changed = true
	}
	return nil
}

// withoutUDTs returns t with its user types replaced by tuples, so that a dropped column does not depend on them. It
// does not change vectors. Source: AbstractType.expandUserTypes.
func withoutUDTs(t *types.Type) *types.Type {
	switch t.Kind {
	case types.List, types.Set, types.Map, types.Tuple, types.UDT:
	default:
		return t
	}
	n := *t
	n.Elems = make([]*types.Type, len(t.Elems))
	for i, e := range t.Elems {
		n.Elems[i] = withoutUDTs(e)
	}
	if t.Kind == types.UDT {
		n = types.Type{Kind: types.Tuple, Frozen: true, Elems: n.Elems}
		return n.Freeze()
	}
	return &n
}

func (a *alteration) rename() error {
	for _, r := range a.d.Renames {
		c := a.old.Visible(r.From)
		switch {
		case c == nil:
			return cql.Invalidf("Undefined column name %s in table %s.%s", types.QuoteIdent(r.From), a.d.Keyspace, a.d.Name)
		case !c.IsPrimaryKey():
			return cql.Invalidf("Cannot rename non PRIMARY KEY column %s", types.QuoteIdent(r.From))
		case a.old.ByName[r.To] != nil:
			return cql.Invalidf("Cannot rename column %s to %s in table '%s.%s'; another column with that name already exists",
				types.QuoteIdent(r.From), types.QuoteIdent(r.To), a.d.Keyspace, a.d.Name)
		}
		var indexes []string
		for _, x := range a.old.Indexes {
			if x.Column == c {
				indexes = append(indexes, x.Name)
			}
		}
		if len(indexes) > 0 {
			return cql.Invalidf("Can't rename column %s because it has dependent secondary indexes (%s)",
				types.QuoteIdent(r.From), join(indexes))
		}
		found, taken := false, false
		a.t.edit(func(x *Column) *Column {
			taken = taken || x.Name == r.To
			if x.ID != c.ID {
				return x
			}
			n := *x
			n.Name = r.To
			found = true
			return &n
		})
		if taken || !found {
			return cql.Invalidf("Cannot rename column %s to %s in table '%s.%s'; another column with that name already exists",
				types.QuoteIdent(r.From), types.QuoteIdent(r.To), a.d.Keyspace, a.d.Name)
		}
		a.changed = true
	}
	return nil
}

func (a *alteration) with(p properties) error {
	if err := p.allow(tableOptions); err != nil {
		return err
	}
	if a.d.HasID || p.has("id") {
		if v, ok, err := p.text("id"); err != nil {
			return err
		} else if ok {
			if err := new(UUID).Parse(v); err != nil {
				return err
			}
		}
		return cql.Configf("Cannot alter table id.")
	}
	if err := changeOptions(a.env, p, a.t); err != nil {
		return err
	}
	o := &a.t.Options
	o.Transactions = a.old.Options.Transactions.toward(o.Transactions.Mode)
	if len(a.old.Views) > 0 && o.GCGraceSeconds == 0 {
		return cql.Invalidf("Cannot alter gc_grace_seconds of the base table of a materialized view to 0, %s", undeliveredIn)
	}
	a.changed = !o.equal(&a.old.Options)
	return nil
}

// changeOptions applies the properties p of a WITH clause to the options of t. It changes t in place, so t must not be in a Snapshot yet.
func changeOptions(env *Env, p properties, t *Table) error {
	if err := setOptions(env, p, &t.Options, false); err != nil {
		return err
	}
	if err := t.Options.validate(); err != nil {
		return err
	}
	if t.Counter && t.Options.DefaultTTL > 0 {
		return cql.Invalidf(errCounterTTL)
	}
	return setMode(p, t)
}
