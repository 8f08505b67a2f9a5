package admin

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
)

// A verb that loses a race gets the answer that it would have got a moment later. This file sees to that for all verbs, so
// that none has to know what a drain or a DROP does to it.

// Changer tells what has happened to a node while a verb ran.
type Changer interface {
	Schemer
	// Undrained returns a context that ends when a drain begins.
	Undrained() context.Context
	// Reachable reports whether other nodes can see this one. A node without peers needs no gossip for that.
	Reachable() bool
	// SchemaAfterChange returns the schema after the change that the node is carrying out, if any.
	SchemaAfterChange() *schema.Snapshot
}

// call carries out a verb unless the state of the node rules that out.
func (s *Server) call(ctx context.Context, v Handler, body []byte) (any, error) {
	if v.traits&detached != 0 {
		ctx = s.base //nolint:contextcheck // such a verb outlives its caller
	}
	return whileAble(ctx, s.node, v.Name, v.traits, func(ctx context.Context) (any, error) { return v.inTime(ctx, body) })
}

// whileAble calls a verb if the node has what its traits need, and ends it when the node is drained.
func whileAble[R any](ctx context.Context, node any, name string, needs traits, call func(context.Context) (R, error)) (none R, _ error) {
	n, ok := partOf[Changer](node)
	if !ok || needs&(undrained|reachable) == 0 {
		return call(ctx)
	}
	if n.Undrained().Err() != nil {
		return none, Failed("Cannot run %s: the node was drained. Start it again first", name)
	}
	if needs&reachable != 0 && !n.Reachable() {
		return none, Failed("Cannot run %s: gossip is disabled on this node. Run nodetool enablegossip first", name)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.Undrained(), cancel)()
	result, err := call(ctx)
	if err != nil && n.Undrained().Err() != nil {
		err = Failed("The node was drained before %s had ended. Start it again first", name)
	}
	return result, err
}

// naming is implemented by the arguments that name tables.
type naming interface{ names() Names }

func (n Names) names() Names { return n }

func (a TableArguments) names() Names { return Names{a.Keyspace, []string{a.Table}} }

// pastDrops calls a verb, and once more if it has failed while a table that it names, or an index of that table, was dropped or replaced.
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
	tables, _ := new(a.names()).find(before, Argument) // without tables the verb has said so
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
