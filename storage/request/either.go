package request

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// HasOr reports whether one of the filters is an OR.
func HasOr(filters []Filter) bool {
	return slices.ContainsFunc(filters, func(f Filter) bool { return f.Op == OpOr })
}

// Leaves returns the filters that test a column, including those within each OR. The result may be the given list.
func Leaves(filters []Filter) (list []Filter) {
	if !HasOr(filters) {
		return filters
	}
	for _, f := range filters {
		list = f.AppendLeaves(list)
	}
	return list
}

// AppendLeaves appends f itself, or all filters within an OR that test a column.
func (f *Filter) AppendLeaves(dst []Filter) []Filter {
	if f.Op != OpOr {
		return append(dst, *f)
	}
	for _, branch := range f.Either {
		for i := range branch {
			dst = branch[i].AppendLeaves(dst)
		}
	}
	return dst
}

// NeedRow reports whether only rows can match all filters. Otherwise a partition's key and static row may be enough.
func NeedRow(filters []Filter) bool {
	return slices.ContainsFunc(filters, func(f Filter) bool {
		if f.Op == OpOr {
			return sliceutil.All(f.Either, NeedRow)
		}
		return !f.OfPartition()
	})
}

func matchAll(filters []Filter, t *schema.Table, key []byte, static, r *row.Row) bool {
	for i := range filters {
		if !filters[i].Match(t, key, static, r) {
			return false
		}
	}
	return true
}

// BranchIndex is IndexOf for a filter within an OR, where a classic index can serve too.
func (f *Filter) BranchIndex(t *schema.Table) *schema.Index {
	if x := f.IndexOf(t); x != nil || f.Op == OpOr {
		return x
	}
	return sliceutil.Find(t.Indexes, func(x *schema.Index) bool {
		served, _ := IndexFilter(x, nil)
		return x.IsClassic() && x.Column.ID == f.Column.ID && served.Op == f.Op
	})
}

// indexOfBranches returns an index of the last branch of an OR, or nil unless each branch has one.
func (f *Filter) indexOfBranches(t *schema.Table) (x *schema.Index) {
	for _, branch := range f.Either {
		x = nil
		for i := 0; i < len(branch) && x == nil; i++ {
			x = branch[i].BranchIndex(t)
		}
		if x == nil {
			return nil
		}
	}
	return x
}
