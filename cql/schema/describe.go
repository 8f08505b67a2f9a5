package schema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// DescribeDef is a DESCRIBE statement. The flags Full, Only and Internals stand for the keywords FULL SCHEMA, ONLY KEYSPACE and WITH
// INTERNALS. The fields Keyspace and Name hold the name of the described object as it is written. If that object is a keyspace, its name
// can be in either field. The field Current is the session's keyspace, or "".
type DescribeDef struct {
	Kind                  cql.DescribeKind
	Full, Only, Internals bool
	Keyspace, Name        string
	Current               string
}

// Description is a row of DESCRIBE. Names are quoted if CQL requires it. Type is "keyspace", "type", "table", "index",
// "materialized_view", "function" or "aggregate".
type Description struct {
	Keyspace, Type, Name string
	create               func() string
}

// Create prints the create_statement. It is empty in listings, which do not have this column.
func (d Description) Create() string {
	if d.create == nil {
		return ""
	}
	return d.create()
}

// described is the result of a DESCRIBE.
type described struct {
	def  DescribeDef
	rows []Description
}

// Describe returns the rows of any DESCRIBE except DESCRIBE CLUSTER, in Cassandra's order. The caller must not change the slice, because s
// caches the last long result for the requests that fetch its further pages. Source:
// org.apache.cassandra.cql3.statements.DescribeStatement.
func Describe(s *Snapshot, d DescribeDef) ([]Description, error) {
	if last := s.described.Load(); last != nil && last.def == d {
		return last.rows, nil
	}
	rows, err := describe(s, d)
	if len(rows) >= longDescription {
		s.described.Store(&described{d, rows})
	}
	return rows, err
}

// longDescription is the minimum number of rows for which the result of a DESCRIBE is cached. The cache serves the requests for the later
// pages.
const longDescription = 32

func describe(s *Snapshot, d DescribeDef) ([]Description, error) {
	w := &describer{s: s, d: d}
	switch d.Kind {
	case cql.DescribeKeyspaces:
		for _, k := range s.sortedKeyspaces() {
			w.row(k, "keyspace", k.Name, nil)
		}
		return w.rows, nil
	case cql.DescribeTables, cql.DescribeTypes, cql.DescribeFunctions, cql.DescribeAggregates:
		return w.listing()
	case cql.DescribeSchema:
		for _, k := range s.sortedKeyspaces() {
			if d.Full || !IsSystem(k.Name) {
				w.keyspace(k)
			}
		}
		return w.rows, nil
	case cql.DescribeKeyspace:
		return w.named(d.Name + d.Keyspace)
	case cql.DescribeGeneric:
		if d.Keyspace == "" && s.Keyspaces.At(d.Name) != nil {
			return w.named(d.Name)
		}
	}
	return w.element()
}

// describer collects the rows of one DESCRIBE.
type describer struct {
	s    *Snapshot
	d    DescribeDef
	rows []Description
}

func (w *describer) row(k *Keyspace, kind, name string, create func() string) {
	w.rows = append(w.rows, Description{types.QuoteIdent(k.Name), kind, types.QuoteIdent(name), create})
}

// This method describes the keyspace that has the given name. An empty name means the session's current keyspace.
func (w *describer) named(name string) ([]Description, error) {
	name = cmp.Or(name, w.d.Current)
	if name == "" {
		return nil, cql.Invalidf("No keyspace specified and no current keyspace")
	}
	k := w.s.Keyspaces.At(name)
	if k == nil {
		return nil, cql.Invalidf("'%s' not found in keyspaces", name)
	}
	w.keyspace(k)
	return w.rows, nil
}

// This method lists the tables, types, functions or aggregates of the session's current keyspace. If no keyspace is in use, it lists them
// for all keyspaces.
func (w *describer) listing() ([]Description, error) {
	keyspaces := w.s.sortedKeyspaces()
	if w.d.Current != "" {
		k := w.s.Keyspaces.At(w.d.Current)
		if k == nil {
			return nil, cql.Invalidf("'%s' not found in keyspaces", w.d.Current)
		}
		keyspaces = []*Keyspace{k}
	}
	for _, k := range keyspaces {
		switch w.d.Kind {
		case cql.DescribeTables:
			for _, n := range ignoringCase(k.TableNames()) {
				if k.Tables.At(n).View == nil {
					w.row(k, "table", n, nil)
				}
			}
		case cql.DescribeTypes:
			for _, n := range ignoringCase(k.TypeNames()) {
				w.row(k, "type", n, nil)
			}
		case cql.DescribeFunctions:
			w.functions(k, "function", k.Functions)
		case cql.DescribeAggregates:
			w.functions(k, "aggregate", k.Functions)
		}
	}
	return w.rows, nil
}

// element describes an element of a keyspace.
func (w *describer) element() ([]Description, error) {
	d := w.d
	ks := cmp.Or(d.Keyspace, d.Current)
	if ks == "" {
		if d.Kind == cql.DescribeGeneric {
			return nil, cql.Invalidf("'%s' not found in keyspaces", d.Name)
		}
		return nil, cql.Invalidf("No keyspace specified and no current keyspace")
	}
	k := w.s.Keyspaces.At(ks)
	if k == nil {
		return nil, cql.Invalidf("'%s' not found in keyspaces", ks)
	}
	t, indexed := k.Tables.At(d.Name), w.s.IndexTable(ks, d.Name)
	switch d.Kind {
	case cql.DescribeTable:
		if t == nil || t.View != nil {
			return nil, cql.Invalidf("Table '%s' not found in keyspace '%s'", d.Name, ks)
		}
		w.table(k, t)
	case cql.DescribeIndex:
		if indexed == nil {
			return nil, cql.Invalidf("Table for existing index '%s' not found in '%s'", d.Name, ks)
		}
		w.index(k, indexed, indexed.Index(d.Name))
	case cql.DescribeType:
		if k.Types[d.Name] == nil {
			return nil, cql.Invalidf("User defined type '%s' not found in '%s'", d.Name, ks)
		}
		w.row(k, "type", d.Name, func() string { return k.describeType(k.Types[d.Name]) })
	case cql.DescribeView:
		if t != nil && t.View != nil {
			w.view(k, t)
			break
		}
		return nil, cql.Invalidf("Materialized view '%s' not found in '%s'", d.Name, ks)
	case cql.DescribeFunction, cql.DescribeAggregate:
		kind := map[cql.DescribeKind]string{cql.DescribeFunction: "function", cql.DescribeAggregate: "aggregate"}[d.Kind]
		if !w.functions(k, kind, k.Overloads(d.Name)) {
			return nil, cql.Invalidf("User defined %s '%s' not found in '%s'", kind, d.Name, ks)
		}
	default:
		switch {
		case t != nil && t.View != nil:
			w.view(k, t)
		case t != nil:
			w.table(k, t)
		case indexed != nil:
			w.index(k, indexed, indexed.Index(d.Name))
		default:
			return nil, cql.Invalidf("'%s' not found in keyspace '%s'", d.Name, ks)
		}
	}
	return w.rows, nil
}

// This method describes the keyspace k and its content. For DESCRIBE ONLY KEYSPACE, it leaves out the content.
func (w *describer) keyspace(k *Keyspace) {
	w.row(k, "keyspace", k.Name, func() string {
		return createKeyspace(k) + k.Notes[Subject{}].statements("KEYSPACE", types.QuoteIdent(k.Name))
	})
	if w.d.Only {
		return
	}
	for _, t := range k.typesInOrder() {
		w.row(k, "type", t.Name, func() string { return k.describeType(t) })
	}
	w.functions(k, "function", k.Functions)
	w.functions(k, "aggregate", k.Functions)
	for _, n := range ignoringCase(k.TableNames()) {
		if t := k.Tables.At(n); t.View == nil {
			w.table(k, t)
		}
	}
}

func (w *describer) table(k *Keyspace, t *Table) {
	w.row(k, "table", t.Name, func() string { return w.printTable(t) })
	names := sliceutil.Map(t.Indexes, func(x *Index) string { return x.Name })
	for _, n := range ignoringCase(names) {
		w.index(k, t, t.Index(n))
	}
	for _, v := range t.Views {
		w.view(k, v)
	}
}

// printTable returns the statements that create t. It caches the text only for DESCRIBE TABLE, so that one DESCRIBE SCHEMA does not fill
// the memory with the texts of all tables.
func (w *describer) printTable(t *Table) string {
	if w.d.Kind != cql.DescribeTable || w.d.Internals {
		return createTable(t, w.d.Internals) + t.noteStatements()
	}
	text, ok := w.s.printed.Load(t)
	if !ok {
		text, _ = w.s.printed.LoadOrStore(t, createTable(t, false)+t.noteStatements())
	}
	return text.(string)
}

func (w *describer) view(k *Keyspace, t *Table) {
	w.row(k, "materialized_view", t.Name, func() string { return createView(t, w.s.ByID.At(t.View.Base), w.d.Internals) })
}

func (w *describer) index(k *Keyspace, t *Table, x *Index) {
	w.row(k, "index", x.Name, func() string { return createIndex(t, x) })
}

// sortedKeyspaces returns all keyspaces in the order of DESCRIBE.
func (s *Snapshot) sortedKeyspaces() []*Keyspace {
	return sliceutil.Append(nil, ignoringCase(s.KeyspaceNames()), s.Keyspaces.At)
}

// ignoringCase sorts names in place, ignoring case, and returns them.
func ignoringCase(names []string) []string {
	slices.SortStableFunc(names, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
	return names
}

// typesInOrder returns the user types in the order of their names, except that each type comes after the types that it uses.
func (k *Keyspace) typesInOrder() []*UserType {
	var order []*UserType
	seen := make(map[string]bool)
	var add func(t *types.Type)
	add = func(t *types.Type) {
		if t.Kind == types.UDT {
			if seen[t.Name] {
				return
			}
			seen[t.Name] = true
		}
		for _, e := range t.Elems {
			add(e)
		}
		if u := k.Types[t.Name]; t.Kind == types.UDT && u != nil {
			order = append(order, u)
		}
	}
	for _, n := range k.TypeNames() {
		add(k.Types[n])
	}
	return order
}

// DescribeAll executes DESCRIBE SCHEMA.
func DescribeAll(s *Snapshot) ([]Description, error) {
	return Describe(s, DescribeDef{Kind: cql.DescribeSchema})
}
