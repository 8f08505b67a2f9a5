package table

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
)

// Serving returns the store for a request that was planned with the definition t, or nil.
func (ts *Set) Serving(t *schema.Table) *Store {
	if st := ts.Get(t.ID); st != nil && st.Serves(t) {
		return st
	}
	return nil
}

// Serves reports whether the store can serve a request that was planned with the table definition t. It cannot if t was dropped meanwhile,
// and an incompatible table was created with the same id (CREATE TABLE ... WITH ID). The bytes of the request would then mean something
// else.
func (st *Store) Serves(t *schema.Table) bool {
	now := st.Schema()
	return now == t || follows(now, t)
}

// This function reports whether ALTER statements could have turned the table definition "was" into the definition "now".
func follows(now, was *schema.Table) bool {
	same := func(a, b *schema.Column) bool {
		return a.ID == b.ID && a.Kind == b.Kind && a.Desc == b.Desc && (a.Type == b.Type || a.Type.String() == b.Type.String())
	}
	if now.Name != was.Name || now.Keyspace != was.Keyspace ||
		!slices.EqualFunc(now.PartitionKey, was.PartitionKey, same) || !slices.EqualFunc(now.Clustering, was.Clustering, same) {
		return false
	}
	for _, columns := range [][]*schema.Column{was.Static, was.Regular} {
		for _, c := range columns {
			if x := now.ByID[c.ID]; x == nil && c.ID >= now.NextColumn || x != nil && (x.Name != c.Name || !same(x, c)) {
				return false
			}
		}
	}
	return true
}
