package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
)

// IndexTargets returns the targets, as CREATE INDEX spells them, of the storage-attached indexes that could serve the statement's filters
// and do not exist. It returns the targets for ranges only if no filter tests for equality, because equality usually selects fewer rows.
func (p *SelectPlan) IndexTargets() []string {
	w := p.Where
	if w == nil || w.Index != nil || !w.KeyRange && w.KeyIN() || w.Table.View != nil || w.Table.Counter || schema.IsSystem(w.Table.Keyspace) {
		return nil
	}
	var equal, ranges []string
	filters := slices.Clip(w.filters)
	for _, x := range w.slices { // in a scan, a slice is sought in every partition
		if w.KeyRange && !x.multi {
			filters = append(filters, x.asFilters()...)
		}
	}
	for i := range filters {
		f, list := &filters[i], &equal
		if f.op >= request.OpLT && f.op <= request.OpGE {
			list = &ranges
		}
		if target := f.indexTarget(w.Table); target != "" && w.indexOf(f) == nil && !slices.Contains(*list, target) {
			*list = append(*list, target)
		}
	}
	if equal != nil {
		return equal
	}
	return ranges
}

// indexTarget returns the target of an index that would serve the filter, or "".
func (f *filterTerm) indexTarget(t *schema.Table) string {
	c, isBlob := f.column, func(t *types.Type) bool { return t.Kind == types.Blob || t.Kind == types.Custom }
	typ, name := c.Type, types.QuoteIdent(c.Name)
	if c.Kind == schema.PartitionKey && len(t.PartitionKey) == 1 || t.Compact != schema.NotCompact || typ.ReferencesDuration() ||
		typ.Kind == types.Vector || isBlob(typ) || slices.ContainsFunc(typ.Elems, isBlob) {
		return ""
	}
	switch whole := f.op == request.OpEQ || f.op == request.OpIN; {
	case typ.IsMultiCell():
		if part := map[request.Op]string{request.OpContains: "values", request.OpContainsKey: "keys", request.OpMapEntry: "entries"}[f.op]; part != "" {
			return part + "(" + name + ")"
		}
	case whole && typ.IsCollection():
		return "full(" + name + ")"
	case whole, f.op <= request.OpGE && len(typ.Elems) == 0 && !typ.IsString():
		return name
	}
	return ""
}
