package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// Guarded returns a function that does what p.Change does, and also checks the guardrails of g.
func (p *SchemaPlan) Guarded(g *guardrail.Guard) func(*schema.Snapshot, *schema.Env) (schema.Result, error) {
	if g == nil || p.statement == nil {
		return p.Change
	}
	mark := g.Mark()
	return func(snap *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		g.Rewind(mark)
		c := &schemaGuard{g: g, scope: &scope{snap: snap, keyspace: p.keyspace, env: p.env}}
		st := c.before(p.statement)
		if c.err != nil {
			return schema.Result{}, c.err
		}
		change, _, err := c.prepareSchema(st)
		if err != nil {
			return schema.Result{}, err
		}
		res, err := change(snap, env)
		if err != nil {
			return res, err
		}
		if c.after(st, res.Change); c.err != nil {
			return schema.Result{}, c.err
		}
		return res, nil
	}
}

// DropsData reports whether the statement is DROP KEYSPACE or DROP TABLE.
func (p *SchemaPlan) DropsData() bool {
	switch p.statement.(type) {
	case *ast.DropKeyspace, *ast.DropTable:
		return true
	}
	return false
}

// schemaGuard checks a schema statement. It skips all checks after the first failure, which is in err.
type schemaGuard struct {
	*scope
	g   *guardrail.Guard
	err error
}

func (c *schemaGuard) limit(r guardrail.Rule, n int, what string) {
	if c.err == nil {
		c.err = c.g.Limit(r, int64(n), what)
	}
}

func (c *schemaGuard) use(r guardrail.Rule, used bool) {
	if c.err == nil && used {
		c.err = c.g.Use(r)
	}
}

// This method checks the guardrails that can be checked before the schema change is computed. It returns the statement without the
// properties that the guardrails say to ignore.
func (c *schemaGuard) before(st ast.Statement) ast.Statement {
	switch st := st.(type) {
	case *ast.CreateKeyspace:
		keyspaces, _ := c.counts()
		c.limit(guardrail.Keyspaces, keyspaces+1, st.Name)
		c.use(guardrail.SimpleStrategy, hasClass(st.With, "replication", "SimpleStrategy"))
	case *ast.AlterKeyspace:
		c.use(guardrail.SimpleStrategy, c.snap.Keyspaces.At(st.Name) != nil && hasClass(st.With, "replication", "SimpleStrategy"))
	case *ast.DropKeyspace:
		c.use(guardrail.DropKeyspace, true)
	case *ast.DropTable:
		c.use(guardrail.DropTable, true)
	case *ast.CreateIndex:
		c.use(guardrail.CreateIndex, true)
	case *ast.CreateType:
		c.limit(guardrail.Fields, len(st.Fields), st.Type.Name)
		for i, t := range st.Types {
			c.vectors(t, "Field "+st.Fields[i])
		}
	case *ast.CreateTable:
		kept := *st
		kept.With = c.properties(st.With)
		c.limit(guardrail.Columns, len(st.Columns), st.Table.Name)
		_, tables := c.counts()
		c.limit(guardrail.Tables, tables+1, st.Table.Name)
		c.use(guardrail.CompactTables, st.CompactStorage)
		c.definitions(kept.With, st.Columns)
		return &kept
	case *ast.CopyTable:
		kept := *st
		kept.With = c.properties(st.With)
		_, tables := c.counts()
		c.limit(guardrail.Tables, tables+1, st.Table.Name)
		return &kept
	case *ast.AlterTable:
		kept := *st
		kept.With = c.properties(st.With)
		c.definitions(kept.With, st.Add)
		_, err := c.tableOf(st.Table)
		c.use(guardrail.AlterTable, err == nil && len(st.Add)+len(st.Drop)+len(st.Renames) > 0)
		return &kept
	case *ast.CreateView:
		kept := *st
		kept.With = c.properties(st.With)
		return &kept
	case *ast.AlterView:
		kept := *st
		kept.With = c.properties(st.With)
		return &kept
	}
	return st
}

// This method checks the guardrails that depend on the computed schema change.
func (c *schemaGuard) after(st ast.Statement, change schema.Change) {
	switch change := change.(type) {
	case *schema.PutKeyspace:
		for _, name := range slices.Sorted(maps.Keys(change.Replication)) {
			if name != "class" && !schema.IsSystem(change.Name) {
				n := schema.ReplicationFactor(map[string]string{"class": change.Replication["class"], name: change.Replication[name]})
				c.limit(guardrail.MinReplication, n, change.Name)
				c.limit(guardrail.MaxReplication, n, change.Name)
			}
		}
	case *schema.PutType:
		if st, ok := st.(*ast.AlterUserType); ok && st.Kind == cql.TypeAdd {
			c.limit(guardrail.Fields, len(change.Type.Elems), st.Type.Name)
			c.vectors(st.NewType, "Field "+st.Field)
		}
	case *schema.PutTable:
		c.changedTable(st, change.Table)
	case *schema.PutTables:
		c.changedTable(st, change.Tables[0])
	}
}

func (c *schemaGuard) changedTable(st ast.Statement, t *schema.Table) {
	uncompressed := t.Options.Compression["enabled"] == "false"
	switch st := st.(type) {
	case *ast.CreateTable:
		c.use(guardrail.Uncompressed, uncompressed)
	case *ast.CopyTable:
		c.use(guardrail.Uncompressed, uncompressed)
		c.use(guardrail.CompactTables, t.Compact != schema.NotCompact)
		c.use(guardrail.CreateIndex, len(t.Indexes) > 0)
		c.limit(guardrail.Columns, len(t.ByName), t.Name)
		for _, column := range t.AllColumns() {
			if column.Type.Kind == types.Vector {
				c.vectors(&ast.TypeName{Name: "vector", Dim: column.Type.Dim}, column.Name)
			}
		}
	case *ast.AlterTable:
		c.use(guardrail.Uncompressed, uncompressed && len(st.With) > 0)
		if len(st.Add) > 0 {
			c.limit(guardrail.Columns, len(t.ByName), t.Name)
		}
	case *ast.CreateIndex:
		c.limit(guardrail.Indexes, len(t.Indexes), strings.TrimSpace(st.Name+" on table "+t.Name))
	case *ast.CreateView:
		base := c.snap.ByID.At(t.View.Base)
		c.limit(guardrail.Views, len(base.Views)+1, t.Name+" on table "+base.Name)
	}
}

// This method returns the number of user keyspaces, and the number of tables and views in those keyspaces.
func (c *schemaGuard) counts() (keyspaces, tables int) {
	keyspaces, tables = c.snap.Keyspaces.Len(), c.snap.ByID.Len()
	for name := range schema.SystemKeyspaces() {
		if k := c.snap.Keyspaces.At(name); k != nil {
			keyspaces, tables = keyspaces-1, tables-k.Tables.Len()
		}
	}
	return keyspaces, tables
}

// This method checks the guardrails for table properties. It returns the given properties without the ones that the guardrails say to
// ignore. It must run before the other checks, because it overwrites c.err.
func (c *schemaGuard) properties(with []ast.Property) []ast.Property {
	var names, ignored []string
	names = sliceutil.Append(names, with, func(p ast.Property) string { return p.Name })
	ignored, c.err = c.g.Properties(names)
	return slices.DeleteFunc(slices.Clone(with), func(p ast.Property) bool { return slices.Contains(ignored, p.Name) })
}

// This method checks the guardrails for new properties and columns. Like Cassandra, it does not consider a TTL that the table already has.
func (c *schemaGuard) definitions(with []ast.Property, columns []ast.ColumnDef) {
	expires := slices.ContainsFunc(properties(with), func(p schema.Property) bool {
		return p.Name == "default_time_to_live" && strings.Trim(p.Value, "+-0") != ""
	})
	c.use(guardrail.ZeroTTL, !expires && hasClass(with, "compaction", "TimeWindowCompactionStrategy"))
	for _, column := range columns {
		c.vectors(column.Type, "Column "+column.Name)
	}
}

// vectors checks the vector types in t.
func (c *schemaGuard) vectors(t *ast.TypeName, what string) {
	vector, dimension := t.Name == "vector" && !t.IsUser, t.Dim
	if t.Class != "" {
		if named, err := c.resolveType(t); err == nil {
			vector, dimension = named.Kind == types.Vector, named.Dim
		}
	}
	if vector && c.err == nil {
		c.err = c.g.UseAs(guardrail.VectorType, what)
		c.limit(guardrail.VectorDimensions, dimension, what)
		return
	}
	for _, p := range t.Params {
		c.vectors(p, what)
	}
}

// hasClass reports whether the named property, such as compaction, selects the given Java class. The property may spell the class with or
// without its package.
func hasClass(with []ast.Property, name, class string) bool {
	for _, p := range with {
		for i, key := range p.Keys {
			if p.Name == name && key == "class" && strings.HasSuffix("."+p.Values[i], "."+class) {
				return true
			}
		}
	}
	return false
}
