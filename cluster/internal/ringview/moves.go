package ringview

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// AwaitReplication waits until a keyspace's data have reached their new replicas after an ALTER KEYSPACE. Repair, rebuild and cleanup call
// it, because operators run these commands right after that statement.
func (v *View) AwaitReplication(ctx context.Context, keyspace string) error {
	return v.AwaitMetadata(ctx, func(s *metadata.State) bool { return s.Placed[keyspace] == nil })
}

// MovedSince reports whether data may have moved between nodes since the metadata state "before". That is the case if a move was in
// progress in that state, or if a move has begun since.
func (v *View) MovedSince(before *metadata.State) bool {
	return len(before.Moves) > 0 || before.LastMove != v.Metadata().LastMove
}

// RangesMovedSince reports whether the replicas of some ranges of a keyspace may have changed since the state "before", or are changing.
func (v *View) RangesMovedSince(before *State, keyspace string, ranges token.Ranges) bool {
	now, by := v.State(), v.opts.Partitioner
	was, is := before.Placements.Of(keyspace), now.Placements.Of(keyspace)
	// Two moves that neither state shows may have taken a range away and brought it back.
	running := sliceutil.Count(now.Meta.Moves, func(m *metadata.Move) bool { return m.ID > before.Meta.LastMove })
	if was == nil || is == nil || now.Meta.LastMove-before.Meta.LastMove-uint64(running) > 1 {
		return v.MovedSince(before.Meta)
	}
	return ring.Differ(by, was, was.Other(), ranges) || ring.Differ(by, was, is, ranges) || ring.Differ(by, is, is.Other(), ranges)
}

// HashOwnRanges returns a hash of the token ranges of a user's keyspace of which this node is a replica. It is "" for other keyspaces.
func (v *View) HashOwnRanges(keyspace string) string {
	p := v.State().Placements.Of(keyspace)
	if p == nil || schema.IsSystem(keyspace) {
		return ""
	}
	return operations.HashSpans(operations.SpansOf(p, v.opts.Self.ID, v.opts.Partitioner))
}

// Joining reports whether the node has yet to take over its share of the data.
func (v *View) Joining() bool { return StateOf(v.Metadata(), v.opts.Self.ID) == "JOINING" }

// RefuseWhileMoving returns an error if a move is transferring a table's data to or from this node. Other nodes may already have copied
// this node's rows. They would miss rows that are imported now, because an import bypasses the write path.
func (v *View) RefuseWhileMoving(t *schema.Table) error {
	s := v.state.Load()
	p := s.Placements.Of(t.Keyspace)
	if p == nil || s.Meta.AtRest() {
		return nil
	}
	// Collect all tokens that can be the end of a moving range.
	var ends []token.Token
	for _, x := range s.Topology.Nodes() {
		ends = append(ends, x.Tokens...)
	}
	for _, m := range s.Meta.Moves {
		for _, change := range m.Tokens {
			ends = slices.Concat(ends, change.Before, change.After)
		}
	}
	moves := func(at token.Token) bool {
		// When the number of replicas falls, a range leaves this node although no other node gains it.
		leaves := p.Other() != nil && !ring.Has(p.Other().Replicas(at), v.opts.Self.ID)
		return (leaves || len(p.Pending(at)) > 0) && ring.Has(p.Writers(at), v.opts.Self.ID)
	}
	if slices.ContainsFunc(ends, moves) {
		return operations.Failed("Data of keyspace %s are moving to or from this node, so imported rows could be lost. Try again when the move has ended", t.Keyspace)
	}
	return nil
}

// Owes reports whether this node has yet to deliver rows of a keyspace.
func (v *View) Owes(keyspace string) bool {
	return len(v.Metadata().Held(v.opts.Self.ID, keyspace, metadata.Owed)) > 0
}
