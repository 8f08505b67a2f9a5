package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// This file has the functions by which a client reads and writes what CQL otherwise hides of a row. Each needs the keyspace system before
// its name, so that it takes no name from a user's function.

// storedFunctions has what each selector fetches.
var storedFunctions = map[string]What{"stored": FetchStored, "stored_or_deleted": FetchStoredOrDeleted}

// storedSelectable is a call of one of the storedFunctions.
type storedSelectable struct {
	table    *schema.Table
	function string
}

func (x *storedSelectable) exactType() *types.Type { return stored.Type }
func (x *storedSelectable) assignable(recv Spec) (types.Assignability, error) {
	return typeMatch(stored.Type, recv)
}
func (x *storedSelectable) name() string { return "system." + x.function + "()" }
func (x *storedSelectable) columns(f func(*schema.Column)) {
	for _, c := range x.table.VisibleColumns() {
		f(c)
	}
}

func (x *storedSelectable) build(b *selectionBuilder, _ *types.Type) (Selector, error) {
	t := x.table
	if t.Counter || t.View != nil || t.Virtual || t.Compact != schema.NotCompact || schema.IsSystem(t.Keyspace) {
		return nil, cql.Invalidf("%s does not go with counters, materialized views, compact tables or system tables", x.name())
	}
	x.columns(func(c *schema.Column) { b.read(Fetch{Column: c}) })
	selector := &columnSelector{b.read(Fetch{Column: t.PartitionKey[0], What: storedFunctions[x.function]}), stored.Type}
	if slices.ContainsFunc(t.AllColumns(), b.s.masks.covers) { // a path is a value
		return unmaskedOnly{selector}, nil
	}
	return selector, nil
}

// planStored sets p.Stored. A deleted row can be asked for only by its key.
func (p *SelectPlan) planStored() error {
	for _, f := range p.Fetch {
		if f.What >= FetchStored {
			p.Stored = max(p.Stored, f.What)
		}
	}
	w := p.Where
	namesOne := !w.KeyRange && !w.KeyIN() && !w.ClusteringIN() && (w.FullClustering() || !w.HasClustering())
	if p.Stored == FetchStoredOrDeleted && (!namesOne || p.Group != nil || p.Nearest != nil || p.Distinct) {
		return ErrStoredKey
	}
	return nil
}

// ErrStoredKey is the error for a query of system.stored_or_deleted() that does more than to name a row or a partition.
var ErrStoredKey = cql.Invalidf("system.stored_or_deleted() needs a plain SELECT whose only condition is one primary key or one partition key")

// listPathOf returns the argument of system.list_path(), which names an element of a list by its path. It returns nil for any other key.
func listPathOf(key ast.Expr) ast.Expr {
	call, isCall := key.(*ast.Call)
	if !isCall || call.Func != (ast.Name{Keyspace: "system", Name: "list_path"}) || len(call.Args) != 1 {
		return nil
	}
	return call.Args[0]
}
