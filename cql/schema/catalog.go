package schema

import "sort"

// Catalog makes the rows of one table of system_schema or system_virtual_schema. A row has its values in the order of
// SELECT *, nil for null. Source: org.apache.cassandra.schema.SchemaKeyspace.
type Catalog struct {
	// This field is true if the catalog describes only the virtual keyspaces.
	virtual bool
	// The functions ofKeyspace, ofTable and ofType return the rows that describe one keyspace, table or user type. At most one of the
	// three is set. In the rows that describe a table or type, the first clustering column holds the name of that table or type.
	ofKeyspace func(*Keyspace) [][][]byte
	ofTable    func(*Keyspace, *Table) [][][]byte
	ofType     func(*Keyspace, *UserType) [][][]byte
}

var catalogs = map[[2]string]*Catalog{
	{"system_schema", "keyspaces"}:         {ofKeyspace: keyspaceRows},
	{"system_schema", "tables"}:            {ofTable: tableRows},
	{"system_schema", "columns"}:           {ofTable: columnRows},
	{"system_schema", "dropped_columns"}:   {ofTable: droppedRows},
	{"system_schema", "indexes"}:           {ofTable: indexRows},
	{"system_schema", "types"}:             {ofType: typeRows},
	{"system_schema", "column_masks"}:      {ofTable: maskRows},
	{"system_schema", "functions"}:         {ofKeyspace: functionRows},
	{"system_schema", "aggregates"}:        {ofKeyspace: aggregateRows},
	{"system_schema", "triggers"}:          {},
	{"system_schema", "views"}:             {ofTable: viewRows},
	{"system_virtual_schema", "keyspaces"}: {virtual: true, ofKeyspace: virtualKeyspaceRows},
	{"system_virtual_schema", "tables"}:    {virtual: true, ofTable: virtualTableRows},
	{"system_virtual_schema", "columns"}:   {virtual: true, ofTable: columnRows},
}

// CatalogOf returns the Catalog of a table, or nil.
func CatalogOf(keyspace, table string) *Catalog { return catalogs[[2]string{keyspace, table}] }

// Rows returns all rows, in the order of their keys as text.
func (c *Catalog) Rows(s *Snapshot) (all [][][]byte) {
	for _, name := range s.KeyspaceNames() {
		g := c.Groups(s.Keyspaces.At(name), nil, nil)
		for rows, ok := g.Next(false); ok; rows, ok = g.Next(false) {
			all = append(all, rows...)
		}
	}
	return all
}

// Groups is a sequence of groups of rows of a schema table. The rows of a group are computed only when Next returns the group. The zero
// value is empty.
type Groups struct {
	start, end int
	rows       func(i int) [][][]byte
}

// Next removes one group from the sequence and returns the group's rows. It takes the group from the end if the parameter "last" is true,
// and otherwise from the front. A group may have no rows. The result "ok" is false if no group is left.
func (g *Groups) Next(last bool) (rows [][][]byte, ok bool) {
	switch {
	case g.start >= g.end:
		return nil, false
	case last:
		g.end--
		return g.rows(g.end), true
	}
	g.start++
	return g.rows(g.start - 1), true
}

// Groups returns the catalog's rows that describe the keyspace k, sorted by their keys as text. The parameters "from" and "to" are
// inclusive bounds on the first clustering value, and nil means no bound. The result contains all rows within the bounds, and may contain
// more.
func (c *Catalog) Groups(k *Keyspace, from, to *string) Groups {
	one := from != nil && to != nil && *from == *to
	switch {
	case k.Virtual != c.virtual:
	case c.ofKeyspace != nil:
		return Groups{0, 1, func(int) [][][]byte { return c.ofKeyspace(k) }}
	case c.ofTable != nil && one:
		if t := k.Tables.At(*from); t != nil {
			return Groups{0, 1, func(int) [][][]byte { return c.ofTable(k, t) }}
		}
	case c.ofTable != nil:
		tables := k.SortedTables()
		return between(len(tables), from, to, func(i int) string { return tables[i].Name }, func(i int) [][][]byte { return c.ofTable(k, tables[i]) })
	case c.ofType != nil && one:
		if u := k.Types[*from]; u != nil {
			return Groups{0, 1, func(int) [][][]byte { return c.ofType(k, u) }}
		}
	case c.ofType != nil:
		names := k.TypeNames()
		return between(len(names), from, to, func(i int) string { return names[i] }, func(i int) [][][]byte { return c.ofType(k, k.Types[names[i]]) })
	}
	return Groups{}
}

// This function takes n groups that are sorted by name, and returns the groups whose names lie within the bounds "from" and "to". The
// bounds are inclusive, and nil means no bound.
func between(n int, from, to *string, name func(int) string, rows func(int) [][][]byte) Groups {
	return Groups{
		sort.Search(n, func(i int) bool { return from == nil || name(i) >= *from }),
		sort.Search(n, func(i int) bool { return to != nil && name(i) > *to }),
		rows,
	}
}
