package request

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// IndexOf returns a storage-attached or SASI index that can find the rows which match the filter, or nil. It also accepts filters that a
// statement may use only with ALLOW FILTERING. For an OR it returns one of the indexes, if each branch has one.
func (f *Filter) IndexOf(t *schema.Table) *schema.Index {
	if f.Op == OpOr {
		return f.indexOfBranches(t)
	}
	for _, x := range t.Indexes {
		if !x.IsClassic() && x.Column.ID == f.Column.ID && f.isServedBy(t, x) {
			return x
		}
	}
	return nil
}

// Indexed reports whether an index finds the rows of a read.
func (r *Read) Indexed() bool {
	return r.Index != nil || slices.ContainsFunc(r.Filter, func(f Filter) bool { return f.IndexOf(r.Table) != nil })
}

func (f *Filter) isServedBy(t *schema.Table, x *schema.Index) bool {
	typ := x.Column.Type
	whole := x.Target == schema.TargetSimple || x.Target == schema.TargetFull
	switch f.Op {
	case OpEQ, OpIN:
		return whole && x.Analysis == nil && typ.Kind != types.Vector
	case OpLT, OpLE, OpGT, OpGE:
		return whole && len(typ.Elems) == 0 && !typ.IsString() && typ.Kind != types.Blob && typ.Kind != types.Custom
	case OpContains:
		return x.Target == schema.TargetValues && x.Analysis == nil
	case OpContainsKey:
		return x.Target == schema.TargetKeys && x.Analysis == nil
	case OpMapEntry:
		return x.Target == schema.TargetEntries
	case OpTerm:
		return whole && x.Attached != nil && x.Analysis != nil && !x.Analysis.Splits()
	case OpLike:
		_, how := SplitLike(f.Value)
		return x.Analysis == nil && typ.IsString() && (how&AnyBefore == 0 || HasGrams(x))
	case OpAnalyzed:
		named, how := f.Matcher(t)
		return named == x && (how&AnyBefore == 0 || HasGrams(x))
	}
	return false
}

// HasGrams reports whether an index stores n-grams, so that it can find a text by any substring.
func HasGrams(x *schema.Index) bool {
	return x.SASI != nil && x.SASI.Mode == schema.ModeContains && x.Column.Type.IsString()
}
