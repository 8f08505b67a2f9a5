package admin

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// An admin operation (a verb) can race with a drain of the node, or with the DROP of a table. If the verb loses the race, its caller gets
// the same answer as a call after the drain or the DROP. This file arranges that for all verbs, so that their handlers need not.

// Changer lets the server find out whether the node was drained, or the schema has changed, while an admin operation ran.
type Changer interface {
	operations.Schemer
	// Undrained returns a context that ends when a drain begins.
	Undrained() context.Context
	// Reachable reports whether other nodes can see this node through gossip. A node without peers counts as reachable even if gossip is
	// off.
	Reachable() bool
	// SchemaAfterChange returns the schema. If the node is applying a schema change, the result already includes that change.
	SchemaAfterChange() *schema.Snapshot
}

// This method carries out an admin operation (a verb), unless the node's state forbids the operation.
func (s *Server) call(ctx context.Context, v Handler, body []byte) (any, error) {
	if v.traits&detached != 0 {
		ctx = s.base //nolint:contextcheck // such a verb outlives its caller
	}
	return whileAble(ctx, s.node, v.Name, v.traits, func(ctx context.Context) (any, error) { return v.inTime(ctx, body) })
}

// whileAble runs the callback "call", which carries out an admin operation, if the node's state allows that. The parameter "needs" holds
// the operation's flags. The flag "undrained" requires that the node is not drained. The flag "reachable" also requires that the node's
// peers can see the node. With either flag, the callback is cancelled if a drain begins meanwhile. With neither flag, the callback always
// runs.
func whileAble[R any](ctx context.Context, node any, name string, needs traits, call func(context.Context) (R, error)) (none R, _ error) {
	n, ok := partOf[Changer](node)
	if !ok || needs&(undrained|reachable) == 0 {
		return call(ctx)
	}
	if n.Undrained().Err() != nil {
		return none, operations.Failed("Cannot run %s: the node was drained. Start it again first", name)
	}
	if needs&reachable != 0 && !n.Reachable() {
		return none, operations.Failed("Cannot run %s: gossip is disabled on this node. Run nodetool enablegossip first", name)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.Undrained(), cancel)()
	result, err := call(ctx)
	if err != nil && n.Undrained().Err() != nil {
		err = operations.Failed("The node was drained before %s had ended. Start it again first", name)
	}
	return result, err
}

// The interface "naming" is implemented by the argument types that hold table names.
type naming interface{ Selected() operations.Names }

// Selected returns the table on which the command works.
func (a TableArguments) Selected() operations.Names {
	return operations.Names{Keyspace: a.Keyspace, Tables: []string{a.Table}}
}

// pastDrops runs the callback "call", which carries out an admin operation on the tables that "arguments" names. The callback may fail
// because one of these tables or their indexes was dropped or replaced meanwhile. In that case pastDrops runs the callback once more, so
// that the caller gets the answer that fits the new schema.
func pastDrops[R any](node, arguments any, call func() (R, error)) (R, error) {
	n, changes := partOf[Changer](node)
	a, names := arguments.(naming)
	if !changes || !names {
		return call()
	}
	before := n.Schema()
	r, err := call()
	if err == nil {
		return r, nil
	}
	// If the tables did not exist before the call, the verb's own error already says so.
	tables, _ := new(a.Selected()).Find(before, operations.Argument)
	if len(tables) == 0 {
		return r, err
	}
	after := n.SchemaAfterChange()
	if slices.ContainsFunc(tables, func(was *schema.Table) bool {
		is := after.ByID.At(was.ID)
		return is == nil || is != was && slices.ContainsFunc(was.Indexes, func(x *schema.Index) bool { return is.Index(x.Name) != x })
	}) {
		return call()
	}
	return r, err
}
