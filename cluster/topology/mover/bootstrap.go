package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
)

// This file copies the data that a node gains. That is the bootstrap of a new node, and the same work for each other kind of move.

// Acceptor is this node's Paxos acceptor.
type Acceptor interface {
	// Inherit copies another node's Paxos state to this node, for some ranges of a keyspace. The state consists of promises and accepted
	// proposals.
	Inherit(ctx context.Context, c *coordinator.Coordinator, from *ring.Node, keyspace string, ranges token.Ranges) error
}

// Learner copies the history of tables from a source node. That history says when tables were truncated or dropped, and when the given
// ranges of a keyspace were repaired. Learn may be called for several sources at once.
type Learner interface {
	Learn(ctx context.Context, from *ring.Node, keyspace string, ranges token.Ranges) error
	// LearnMarks copies the record of what a source has purged.
	LearnMarks(ctx context.Context, from *ring.Node) error
}

// Data copies and removes the data of one node. All exported fields but Learner and Gaps must be set.
type Data struct {
	Self        schema.UUID
	Partitioner token.Partitioner
	State       func() *metadata.State
	// Placement returns nil for a table of a dropped keyspace.
	Placement   func(*schema.Table) *ring.Placement
	Alive       func(*ring.Node) bool
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator
	Acceptor    Acceptor
	// Gaps records ranges in which this node may lack rows. It lets the replacement of a dead node finish while another replica that it
	// needs is down.
	Gaps *refill.Gaps
	// Learner returns a new Learner. A Learner asks each node only once.
	Learner func() Learner
	// Audit returns when the metadata have all debts of this node. Before that, "not owned" does not mean that the owner has a row.
	Audit func(context.Context) error
	// Snapshot takes a snapshot that never expires, and returns its name, which begins with the prefix. EndDoubt ends this node's
	// doubtful debts in some ranges. EndDoubt is called only on a node with such debts.
	Snapshot func(ctx context.Context, prefix string, tables []*schema.Table) (tag string, err error)
	EndDoubt func(ctx context.Context, keyspace string, ranges token.Ranges) error
	Streams  *stream.Service
	// Sessions is how many streams are open at once.
	Sessions int
	// Window limits the bytes in flight from distant nodes (see repair.Sweep.Window). The value 0 turns off all parallel requests,
	// including the requests for the Paxos state of the source nodes.
	Window   int64
	Receipts Receipts
	Log      *slog.Logger

	// cleaning is held during Clean, so that an operator's cleanup waits for the automatic one.
	cleaning longlock.Mutex
	progress progress
}

func (d *Data) usable(s *metadata.State, n *ring.Node) bool {
	return !s.IsLost(n.ID) && (n.ID == d.Self || d.Alive(n))
}

// Admit returns an error unless a stream belongs to a move that is in the phase Moving, in which data are copied.
func Admit(s *metadata.State, p stream.Plan) error {
	if m := s.Move(p.ID); m == nil || m.Phase != metadata.Moving {
		return &stream.Failure{Reason: fmt.Sprintf("move %d is not open in epoch %d", p.ID, s.Epoch), Retry: s.Epoch < p.Epoch}
	}
	return nil
}

// This method returns the nodes from which this node must copy a range to get every acknowledged write. These sources are old replicas of
// the range, and the best one comes first. Usually the only source is the node that hands the range over. If there is no such node, or if
// the parameter "majority" is true, all live old replicas are sources. They must then form a majority.
//
// A node that replaces a dead node may go on although a needed replica is down, because that replica may be dead too. The result "partial"
// is then true. For a system keyspace, the replacing node may even go on with no source at all. For a minor keyspace, any node may.
func (d *Data) sources(s *metadata.State, x *ring.Shift, majority bool, keyspace string) (nodes []*ring.Node, partial bool, err error) {
	up := slices.DeleteFunc(slices.Clone(x.Old), func(n *ring.Node) bool { return !d.usable(s, n) })
	losers, dc := x.Losers(), s.Node(d.Self).DC
	down := func(n *ring.Node) bool { return !s.IsLost(n.ID) && !ring.Has(up, n.ID) }
	if from := x.Predecessor(d.Self); from != nil && !majority && ring.Has(up, from.ID) {
		return []*ring.Node{from}, false, nil
	}
	// The nodes that lose the range are always needed, because their rows are removed after the move.
	needed := losers
	if len(up) <= len(x.Old)/2 {
		needed = x.Old
	} else if near := ring.InDC(x.Old, dc); len(ring.InDC(up, dc)) <= len(near)/2 {
		needed = append(near, losers...)
	}
	if i := slices.IndexFunc(needed, down); i >= 0 && !metadata.IsMinor(keyspace) {
		if partial = d.Gaps != nil && s.Replaces(d.Self) && (len(up) > 0 || schema.IsSystem(keyspace)); !partial {
			return nil, false, fmt.Errorf("node %v is down, and its data are needed: start it, or run nodetool removenode %v", needed[i].Internode, needed[i].ID)
		}
	}
	rank := func(n *ring.Node) int { return slices.Index([]bool{n.ID == d.Self, n.DC == dc, true}, true) }
	slices.SortStableFunc(up, func(a, b *ring.Node) int { return cmp.Compare(rank(a), rank(b)) })
	return up, partial, nil
}

// piece is a range of a table that this node must copy, with the nodes to copy from. The first source streams its SSTables. The other
// sources add the rows that the first one lacks.
type piece struct {
	table   *schema.Table
	ranges  token.Range
	sources []*ring.Node
	// streamed is set when the SSTables of the first source have arrived.
	streamed bool
	// partial is set if a replica that is down may have rows that the sources lack.
	partial bool
	// complete is set if the sources are all the nodes that can have rows of the range.
	complete bool
}

// Copy copies the data that this node needs for a move, and returns when they are durable.
func (d *Data) Copy(ctx context.Context, s *metadata.State, m *metadata.Move) error {
	if err := d.setDoubtfulAside(ctx, m.ID); err != nil {
		return err
	}
	pieces, err := d.prepare(ctx, s, m)
	if err != nil {
		return err
	}
	d.progress.begin(m.ID, d.Partitioner, pieces)
	var streaming []*ring.Node
	var group errgroup.Group
	group.SetLimit(d.Sessions)
	for _, n := range s.Topology.Nodes() {
		if mine := slices.DeleteFunc(slices.Clone(pieces), func(p *piece) bool { return len(p.sources) == 0 || p.sources[0].ID != n.ID }); len(mine) > 0 && n.ID != d.Self {
			streaming = append(streaming, n)
			group.Go(func() error {
				return d.stream(ctx, n, stream.Plan{ID: m.ID, Operation: string(m.Kind), Epoch: s.Epoch}, mine)
			})
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	rest := &repair.Sweep{Parts: d.owedParts(s, m), Pull: true, Window: d.Window}
	for _, p := range pieces {
		if p.streamed {
			p.sources = p.sources[1:]
		}
		if len(p.sources) > 0 {
			rest.Parts = append(rest.Parts, repair.Part{Table: p.table, Range: p.ranges, Among: repair.PullFrom(d.Coordinator, p.sources)})
		}
	}
	if err := rest.Run(ctx, d.Coordinator); err != nil {
		return err
	}
	if err := errors.Join(d.learnMarks(ctx, streaming), d.noteGaps(pieces), d.Engine.Sync()); err != nil {
		return err
	}
	d.keepCounterIDs(pieces)
	d.Log.InfoContext(event.Event{Kind: event.Ring, Subject: string(m.Kind)}.Mark(), "This node has its share of the data", slog.String("operation", string(m.Kind)))
	return nil
}

// keepCounterIDs lets the node go on with its counter ids in the ranges whose copy is sure to include the node's own newest shards.
func (d *Data) keepCounterIDs(copied []*piece) {
	ranges := map[schema.UUID][]token.Range{}
	for _, p := range copied {
		if p.table.Counter && p.complete {
			ranges[p.table.ID] = append(ranges[p.table.ID], p.ranges)
		}
	}
	for id, list := range ranges {
		d.Engine.CounterIDs().Regain(id, list)
	}
}

// owedParts returns the ranges of a move that this node also copies from nodes that owe their rows. The move does not wait for such a node
// if it is down, because its debt stays.
func (d *Data) owedParts(s *metadata.State, m *metadata.Move) (parts []repair.Part) {
	shifts := s.Shifts(m)
	for _, t := range sorted(d.Engine.Tables()) {
		for _, debt := range s.Debts[t.Keyspace] {
			holder := s.Node(debt.Holder)
			if debt.Stage != metadata.Owed || holder.ID == d.Self || !d.usable(s, holder) {
				continue
			}
			for _, x := range shifts[t.Keyspace] {
				for _, r := range (token.Ranges{x.Range}).Within(debt.Ranges) {
					if ring.Has(x.Takers(), d.Self) {
						parts = append(parts, repair.Part{Table: t, Range: r, Among: repair.PullFrom(d.Coordinator, []*ring.Node{holder})})
					}
				}
			}
		}
	}
	return parts
}

// learnMarks follows the copy, because a source may purge tombstones until then, and may leave the cluster afterwards.
func (d *Data) learnMarks(ctx context.Context, sources []*ring.Node) error {
	if d.Learner == nil {
		return nil
	}
	return forEach(ctx, sources, d.atOnce(), func(n *ring.Node) error { return d.Learner().LearnMarks(ctx, n) })
}

// noteGaps records the ranges that were copied while a needed replica was down. This node does not serve those ranges until that replica
// is back or has been removed.
func (d *Data) noteGaps(pieces []*piece) error {
	ranges, paxos := map[schema.UUID][]token.Range{}, schema.TableID("system", "paxos")
	for _, p := range pieces {
		if p.partial {
			ranges[p.table.ID], ranges[paxos] = append(ranges[p.table.ID], p.ranges), append(ranges[paxos], p.ranges)
		}
	}
	var gaps []refill.Gap
	for id, list := range ranges {
		gaps = append(gaps, refill.Gap{Table: id, Ranges: token.Union(d.Partitioner, list...), Since: math.MaxInt64})
	}
	if len(gaps) == 0 {
		return nil
	}
	return d.Gaps.Lose(gaps...)
}

// prepare chooses the sources for each range that this node gains, and copies their Paxos state. The state is copied before the data, so
// that the data include every commit that the state mentions.
func (d *Data) prepare(ctx context.Context, s *metadata.State, m *metadata.Move) (pieces []*piece, err error) {
	shifts, tables := s.Shifts(m), sorted(d.Engine.Tables())
	var legacies []*legacy
	for _, keyspace := range slices.Sorted(maps.Keys(shifts)) {
		of := map[schema.UUID]*legacy{}
		for _, x := range shifts[keyspace] {
			if !ring.Has(x.Takers(), d.Self) {
				continue
			}
			var asked []*ring.Node
			for _, t := range tables {
				if t.Keyspace != keyspace {
					continue
				}
				// A node that is not new may have been a replica of this range before, and may have led counter writes in it. The node
				// keeps its counter id only if it gets its newest shards back, so it copies counter tables from all live replicas.
				sources, partial, err := d.sources(s, &x, t.Counter && m.Kind != metadata.Joining, keyspace)
				if err != nil {
					return nil, err
				}
				if len(sources) == 0 && !partial {
					d.Log.Warn("No replica of a range is left, so it starts empty unless a former replica owes its rows", slog.String("keyspace", keyspace), slog.String("end", d.Partitioner.Format(x.End)))
					break
				}
				complete := len(sources) == len(x.Old) && len(s.Debts[keyspace]) == 0
				pieces = append(pieces, &piece{table: t, ranges: x.Range, sources: sources, partial: partial, complete: complete})
				for _, n := range sources {
					if n.ID == d.Self || ring.Has(asked, n.ID) {
						continue
					}
					if asked = append(asked, n); of[n.ID] == nil {
						of[n.ID] = &legacy{from: n, keyspace: keyspace}
						legacies = append(legacies, of[n.ID])
					}
					of[n.ID].ranges = append(of[n.ID].ranges, x.Range)
				}
			}
		}
	}
	return pieces, d.inherit(ctx, legacies)
}

// legacy names one source node and some ranges of a keyspace. Besides the rows, this node must copy two things from that source: the
// history of the tables, and the Paxos state.
type legacy struct {
	from     *ring.Node
	keyspace string
	ranges   token.Ranges
}

// answerBytes is the largest size of one answer with Paxos state. maxInheriting is the largest number of such answers that are requested
// at once.
const answerBytes, maxInheriting = 1 << 20, 32

func (d *Data) atOnce() int { return int(min(d.Window/answerBytes, maxInheriting)) }

// inherit copies two things from the source nodes: first their records of truncations, drops and repairs, and then their Paxos state. The
// records are needed to recognize rows in the Paxos state that have since been truncated or purged.
//
// One request covers many ranges. If there are few sources, each gets several requests at once, so that a large Paxos state uses the full
// bandwidth.
func (d *Data) inherit(ctx context.Context, legacies []*legacy) error {
	atOnce := d.atOnce()
	var sources []*ring.Node
	var parts []legacy
	for _, l := range legacies {
		if !ring.Has(sources, l.from.ID) {
			sources = append(sources, l.from)
		}
		l.ranges = token.Union(d.Partitioner, l.ranges...)
		for some := range slices.Chunk(l.ranges, len(l.ranges)/max(atOnce/len(legacies), 1)+1) {
			parts = append(parts, legacy{l.from, l.keyspace, some})
		}
	}
	if d.Learner != nil {
		learner := d.Learner()
		if err := forEach(ctx, sources, atOnce, func(n *ring.Node) (err error) {
			for _, l := range legacies {
				if l.from.ID == n.ID && err == nil {
					err = learner.Learn(ctx, n, l.keyspace, l.ranges)
				}
			}
			return err
		}); err != nil {
			return err
		}
	}
	return forEach(ctx, parts, atOnce, func(l legacy) error { return d.Acceptor.Inherit(ctx, d.Coordinator, l.from, l.keyspace, l.ranges) })
}

// forEach calls f for each element, with up to atOnce calls in parallel. After a failure, it makes one call at a time: it retries the
// failed elements and goes on with the rest. It returns the first error of those sequential calls.
func forEach[T any](ctx context.Context, all []T, atOnce int, f func(T) error) error {
	done := make([]bool, len(all))
	if atOnce > 1 {
		group, crowded := errgroup.WithContext(ctx)
		group.SetLimit(atOnce)
		for i, x := range all {
			group.Go(func() (err error) {
				if crowded.Err() == nil {
					err = f(x)
					done[i] = err == nil
				}
				return err
			})
		}
		// The error is ignored here. If it persists, the loop below returns it.
		_ = group.Wait()
	}
	for i, x := range all {
		if done[i] {
			continue
		}
		if err := f(x); err != nil {
			return err
		}
	}
	return nil
}

// This method copies the SSTables of some tables and ranges from one node. It skips the tables that an earlier attempt has already
// streamed.
func (d *Data) stream(ctx context.Context, from *ring.Node, plan stream.Plan, pieces []*piece) error {
	var wants []stream.Want
	index := map[schema.UUID]int{}
	for _, p := range pieces {
		i, ok := index[p.table.ID]
		if !ok {
			i, index[p.table.ID], wants = len(wants), len(wants), append(wants, stream.Want{Table: p.table.ID})
		}
		wants[i].Ranges = append(wants[i].Ranges, p.ranges)
	}
	for i := range wants {
		wants[i].Ranges = token.Union(d.Partitioner, wants[i].Ranges...)
	}
	wants = slices.DeleteFunc(wants, func(w stream.Want) bool { return d.Receipts.has(plan.ID, from.ID, w) })
	err := d.Streams.Pull(ctx, from.Internode, from.ID, plan, wants, func(i int) { d.Receipts.add(plan.ID, from.ID, wants[i]) })
	if errors.Is(err, stream.ErrNoFiles) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("stream from %v: %w", from.Internode, err)
	}
	for _, p := range pieces {
		p.streamed = true
	}
	d.progress.finish(from.Internode)
	return nil
}

var wholeRing = []token.Range{{}}

func sorted(tables []*schema.Table) []*schema.Table {
	return slices.SortedFunc(slices.Values(tables), func(a, b *schema.Table) int { return slices.Compare(a.ID[:], b.ID[:]) })
}
