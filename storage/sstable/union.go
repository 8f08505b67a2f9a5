package sstable

import (
	"fmt"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql/schema"
)

// Union builds a table definition that has all columns in the headers of the given SSTables. There must be at least one SSTable, and all
// must belong to the same table. The key columns get made-up names.
func Union(readers ...*Reader) (*schema.Table, error) {
	h := readers[0].stats.Header
	h.Static, h.Regular = slices.Clone(h.Static), slices.Clone(h.Regular)
	for _, r := range readers[1:] {
		o := &r.stats.Header
		if o.KeyType != h.KeyType || !slices.Equal(o.ClusteringTypes, h.ClusteringTypes) {
			return nil, fmt.Errorf("%s has a different primary key than %s", r.desc, readers[0].desc)
		}
		h.Static, h.Regular = unite(h.Static, o.Static), unite(h.Regular, o.Regular)
	}
	return h.table()
}

// This function adds the columns of b to a, unless a already has them, and returns the sorted result. If a and b have different versions
// of a column's user type, it takes the version with more fields.
func unite(a, b []HeaderColumn) []HeaderColumn {
	for _, c := range b {
		if i := slices.IndexFunc(a, func(x HeaderColumn) bool { return x.Name == c.Name }); i < 0 {
			a = append(a, c)
		} else if len(c.typ.Fields) > len(a[i].typ.Fields) {
			a[i] = c
		}
	}
	sort.SliceStable(a, func(i, j int) bool { return columnBefore(&a[i], &a[j]) })
	return a
}
