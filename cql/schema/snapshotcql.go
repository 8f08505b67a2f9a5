package schema

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

// SnapshotCQL prints the statements that recreate a table, including its id, dropped columns and indexes. It also prints the user types
// that the table needs. A snapshot stores these statements as schema.cql. Source: org.apache.cassandra.db.SchemaCQLHelper.
func SnapshotCQL(k *Keyspace, t *Table) string {
	var b strings.Builder
	used := map[string]bool{}
	for _, c := range t.ByID {
		usedTypes(c.Type, used)
	}
	for _, d := range t.Dropped {
		usedTypes(d.Column.Type, used)
	}
	if k != nil {
		// Go backwards, because each type comes after those that it uses.
		all := k.typesInOrder()
		for _, u := range slices.Backward(all) {
			if used[u.Name] {
				for _, e := range u.Elems {
					usedTypes(e, used)
				}
			}
		}
		for _, u := range all {
			if used[u.Name] {
				b.WriteString(strings.Replace(createType(u), "CREATE TYPE ", "CREATE TYPE IF NOT EXISTS ", 1) + "\n\n")
			}
		}
	}
	if t.View != nil && k != nil {
		s := createView(t, k.Tables.At(t.View.BaseName), true)
		b.WriteString(strings.Replace(s, "CREATE MATERIALIZED VIEW ", "CREATE MATERIALIZED VIEW IF NOT EXISTS ", 1) + "\n")
		return b.String()
	}
	b.WriteString(strings.Replace(createTable(t, true), "CREATE TABLE ", "CREATE TABLE IF NOT EXISTS ", 1) + "\n")
	for _, x := range t.Indexes {
		s := strings.Replace(createIndex(t, x), "CREATE INDEX ", "CREATE INDEX IF NOT EXISTS ", 1)
		b.WriteString(strings.Replace(s, "CREATE CUSTOM INDEX ", "CREATE CUSTOM INDEX IF NOT EXISTS ", 1) + "\n")
	}
	return b.String()
}

// usedTypes finds the user types within t, and adds their names to the given set.
func usedTypes(t *types.Type, used map[string]bool) {
	if t.Kind == types.UDT {
		used[t.Name] = true
	}
	for _, e := range t.Elems {
		usedTypes(e, used)
	}
}
