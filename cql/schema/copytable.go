package schema

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// CopyDef is a CREATE TABLE ... LIKE statement. The fields Keyspace and Name give the new table, and the fields FromKeyspace and From give
// the source table.
type CopyDef struct {
	Keyspace, Name, FromKeyspace, From string
	IfNotExists, Indexes               bool
	// Notes, indexed by NoteKind, says whether the comments and the security labels are copied.
	Notes [2]bool
	With  []Property
}

// CopyTable executes CREATE TABLE LIKE. Source: org.apache.cassandra.cql3.statements.schema.CopyTableStatement of 6.0.
func CopyTable(s *Snapshot, env *Env, d CopyDef) (Result, error) {
	p, err := newProperties(d.With)
	if err == nil {
		err = CheckModifiable(d.Keyspace, "CREATE", allTablesResource(d.Keyspace))
	}
	if err == nil {
		err = p.allow(tableOptions)
	}
	from, k := s.Table(d.FromKeyspace, d.From), s.Keyspaces.At(d.Keyspace)
	switch {
	case err != nil:
		return Result{}, err
	case s.Keyspaces.At(d.FromKeyspace) == nil || s.Keyspaces.At(d.FromKeyspace).Virtual:
		return Result{}, cql.Invalidf("Source Keyspace '%s' doesn't exist", d.FromKeyspace)
	case from == nil:
		return Result{}, cql.Invalidf("Source Table '%s.%s' doesn't exist", d.FromKeyspace, d.From)
	case from.View != nil:
		return Result{}, cql.Invalidf("Cannot use CREATE TABLE LIKE on a materialized view '%s.%s'.", d.FromKeyspace, d.From)
	case k == nil:
		return Result{}, cql.Invalidf("Target Keyspace '%s' doesn't exist", d.Keyspace)
	case k.Tables.At(d.Name) != nil && d.IfNotExists:
		return noOp()
	case k.Tables.At(d.Name) != nil:
		return Result{}, cql.TableExists(d.Keyspace, d.Name)
	}
	t, err := copyColumns(from, k, d.Name)
	if err == nil {
		t.ID, err = tableID(s, env, p, "")
	}
	if err == nil {
		err = changeOptions(env, p, t)
	}
	if err == nil {
		err = checkTableName(d.Keyspace, d.Name)
	}
	if err != nil {
		return Result{}, err
	}
	for id, n := range from.Notes {
		for kind, wanted := range d.Notes {
			if !wanted {
				n[kind] = ""
			}
		}
		t.Notes = withNote(t.Notes, id, n)
	}
	if d.Indexes {
		copyIndexes(s, from, t)
	}
	t.Finish()
	return done(&PutTable{t}, event("CREATED", "TABLE", d.Keyspace, d.Name))
}

// copyColumns returns a new table in the keyspace k, with the same columns and options as the source table. The copy has no dropped
// columns, indexes, views or notes.
func copyColumns(from *Table, k *Keyspace, name string) (*Table, error) {
	used := map[string]bool{}
	t := from.clone()
	t.Keyspace, t.Name, t.Dropped, t.Readded, t.Indexes, t.Views, t.Notes = k.Name, name, nil, nil, nil, nil, nil
	t.Options.Transactions = Transactions{Mode: from.Options.Transactions.Mode}
	var err error
	t.edit(func(c *Column) *Column {
		n := *c
		n.Keyspace, n.Table, n.DroppedAt, n.Type = k.Name, name, math.MinInt64, MovedType(c.Type, k.Name)
		usedTypes(c.Type, used)
		if m := c.Mask; m != nil {
			n.Mask = NewMask(m.Keyspace, m.Name, movedTypes(m.Types, k.Name), m.Values)
			if m.Keyspace != "system" && m.Keyspace != k.Name {
				err = cql.Invalidf("Masking function %s doesn't belong to the same keyspace as the table %s.%s", m, k.Name, name)
			}
		}
		return &n
	})
	absent := slices.DeleteFunc(slices.Sorted(maps.Keys(used)), func(name string) bool { return k.Types[name] != nil })
	if len(absent) > 0 {
		return nil, cql.Invalidf("UDTs %s do not exist in target keyspace '%s'.", join(absent), k.Name)
	}
	for _, c := range t.AllColumns() {
		if other := k.differentType(c.Type); other != "" {
			return nil, cql.Invalidf("Target keyspace '%s' has same UDT name '%s' as source keyspace '%s' but with different structure.", k.Name, other, from.Keyspace)
		}
	}
	return t, err
}

// differentType returns the name of a user type within t that has a different definition in keyspace k, or "" if there is none.
func (k *Keyspace) differentType(t *types.Type) string {
	for _, e := range t.Elems {
		if name := k.differentType(e); name != "" {
			return name
		}
	}
	if t.Kind != types.UDT {
		return ""
	}
	own := k.Types[t.Name]
	if t.Frozen {
		own = own.Freeze()
	}
	if slices.Equal(appendType(nil, own), appendType(nil, t)) {
		return ""
	}
	return t.Name
}

// copyIndexes copies the indexes of the source table to the new table t. Each copy gets a name that is still free in the new table's
// keyspace.
func copyIndexes(s *Snapshot, from, t *Table) {
	for _, x := range from.Indexes {
		n, base := *x, x.Name
		if strings.HasPrefix(x.Name, wordChars(from.Name+"_"+x.Column.Name+"_idx")) {
			base = wordChars(t.Name + "_" + x.Column.Name + "_idx")
		}
		n.Name = base
		for i := 1; s.IndexTable(t.Keyspace, n.Name) != nil || t.Index(n.Name) != nil; i++ {
			n.Name = base + "_" + strconv.Itoa(i)
		}
		t.Indexes = append(t.Indexes, &n)
	}
}
