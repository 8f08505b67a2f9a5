package refill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Others fetches from other nodes what a Filler needs besides rows.
type Others interface {
	// Inherit copies the Paxos state that another node has for a range of a keyspace.
	Inherit(ctx context.Context, from *ring.Node, keyspace string, r token.Range) error
	// Purged asks another replica up to which time it may have purged the tombstones of a table.
	Purged(ctx context.Context, of *ring.Node, t *schema.Table) (Purged, error)
	// Arrivals asks another replica which rows of a table it may be alone with.
	Arrivals(ctx context.Context, of *ring.Node, t *schema.Table) (Arrivals, error)
}

// Options connect a Filler to its node. All but Refilled must be set.
type Options struct {
	Gaps        *Gaps
	Self        schema.UUID
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator
	// Placement returns nil for a table of a dropped keyspace.
	Placement func(*schema.Table) *ring.Placement
	// Alive reports whether another node is up. Lost reports whether an operator has declared the node dead for good.
	Alive, Lost func(*ring.Node) bool
	// Rejoin updates the node's schema, its ring and its record of truncations. It is called after the node was started from an older copy
	// of its data folder.
	Rejoin func(context.Context) error
	// NeedsConsent reports whether the node must ask an operator before it serves rows of a table that may have been deleted. Such rows are
	// in an older copy of the data folder if they have no other replica, and in a range whose record of late arrivals is lost.
	NeedsConsent func(*schema.Table) bool
	// Others is called once each time the Filler tries to fetch all lost rows. The returned value may cache the other nodes' answers for
	// that attempt.
	Others func() Others
	// ByAge reports whether a table purges tombstones without a repair.
	ByAge func(*schema.Table) bool
	// Arrivals returns which rows of a table this node may be alone with.
	Arrivals func(*schema.Table) Arrivals
	// Backdated returns the timestamps of a row that do not show that they were written since a time (see backdated.Log.Since).
	Backdated func(ctx context.Context, micros int64, table schema.UUID, key []byte, r *row.Row) ([]int64, error)
	// Pruning is called before the Filler removes deleted rows from a table. Such rows survive here because this node has lost their
	// tombstones, and the other replicas have already purged those tombstones.
	Pruning func(ctx context.Context, t *schema.Table) error
	// Refilled is called before a table serves ranges again in which it had lost rows. It may be nil.
	Refilled func(*schema.Table) error
	Log      *slog.Logger
}

// saveEvery is how often the Filler saves its progress while it fetches a large range of lost rows.
const saveEvery = 10 * time.Second

// Filler fetches the rows that this node has lost, and so closes the gaps. It fetches from all other replicas, because an acknowledged
// write may be on any one of them. It is safe for concurrent use.
type Filler struct {
	opts Options

	mu     sync.Mutex // guards the rest
	waits  []string
	idle   chan struct{} // closed at the end of the next pass
	doubts map[int]doubt // by the id of the gap
}

// NewFiller returns a Filler. Call Run.
func NewFiller(o Options) *Filler {
	return &Filler{opts: o, idle: make(chan struct{}), doubts: map[int]doubt{}}
}

// Run fetches rows from other replicas whenever this node is found to have lost some, until ctx ends.
func (f *Filler) Run(ctx context.Context) {
	g := f.opts.Gaps
	pause := backoff.Pause{First: 50 * time.Millisecond, Most: time.Second}
	for {
		had := g.Any()
		waits := f.pass(ctx)
		if ctx.Err() != nil {
			return
		}
		f.tell(waits)
		var again <-chan time.Time
		if g.Any() {
			again = time.After(pause.Next())
		} else if pause.Reset(); had {
			f.opts.Log.Info("This node has no rows left to fetch, and answers all reads again")
		}
		select {
		case <-g.news:
			pause.Reset()
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

// Await waits until this node has no lost rows left to fetch, or until ctx ends.
func (f *Filler) Await(ctx context.Context) {
	for {
		f.mu.Lock()
		idle := f.idle
		f.mu.Unlock()
		if !f.opts.Gaps.Any() {
			return
		}
		select {
		case <-idle:
		case <-ctx.Done():
			return
		}
	}
}

// Waits returns messages for the operator that say why lost rows have not been fetched yet, and what would end the wait.
func (f *Filler) Waits() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case !f.opts.Gaps.Any():
		return nil
	case len(f.waits) == 0:
		return []string{"This node has lost rows, and fetches them from the other replicas."}
	}
	return slices.Clone(f.waits)
}

func (f *Filler) tell(waits []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	slices.Sort(waits)
	close(f.idle)
	f.waits, f.idle = slices.Compact(waits), make(chan struct{})
}

// This method tries once to fetch all rows that this node has lost. It returns messages about the ranges that have to wait.
func (f *Filler) pass(ctx context.Context) (waits []string) {
	g := f.opts.Gaps
	if err := f.spell(ctx); err != nil {
		return []string{fmt.Sprintf("This node has lost rows and answers no reads, because it cannot catch up: %v.", err)}
	}
	r := g.load()
	if r == nil {
		return nil
	}
	tables := map[schema.UUID]*schema.Table{}
	for _, t := range f.opts.Engine.Tables() {
		tables[t.ID] = t
	}
	// Fetch the system tables early, because logins need them. Fetch the Paxos state first of all, so that the data which are fetched
	// afterwards include every commit that the state mentions.
	rank := func(x Gap) int {
		t := tables[x.Table]
		return slices.Index([]bool{t == nil || isPaxos(t), t != nil && schema.IsSystem(t.Keyspace), true}, true)
	}
	damaged, others := f.opts.Engine.Damaged(), f.opts.Others()
	for _, x := range slices.SortedStableFunc(slices.Values(r.Gaps), func(a, b Gap) int { return cmp.Compare(rank(a), rank(b)) }) {
		if slices.ContainsFunc(damaged, func(t *schema.Table) bool { return t.ID == x.Table }) {
			// Skip the table while its damaged SSTable has not been replaced yet, because a cache could show rows that are about to be
			// removed.
			continue
		}
		t, d := tables[x.Table], f.doubtOf(x)
		if t != nil && time.Now().Before(d.until) {
			waits = append(waits, doubtAdvice(t))
			continue
		}
		w := &filling{Options: &f.opts, others: others, gap: x, table: t, verdict: d.verdict, purged: map[schema.UUID]Purged{}, saved: time.Now()}
		if err := w.run(ctx); err != nil && ctx.Err() == nil {
			w.waits = append(w.waits, fmt.Sprintf("This node has lost rows, and tries again to fetch them: %v.", err))
		}
		w.imports.close()
		if f.noteDoubt(x, w.doubted); w.doubted {
			waits = append(waits, doubtAdvice(t))
		}
		waits = append(waits, w.waits...)
	}
	return waits
}

// This method turns a loss that affects all tables into a separate Gap for each table. If the node was started from an older copy of its
// folder, the node's schema and truncations are brought up to date first.
func (f *Filler) spell(ctx context.Context) error {
	g := f.opts.Gaps
	before := g.load()
	if before == nil || before.All == "" {
		return nil
	}
	if before.All == OldCopy {
		if err := f.opts.Rejoin(ctx); err != nil {
			return err
		}
	}
	f.opts.Log.Warn("This node may have lost rows of all tables. It fetches them from the other replicas; without one they are gone",
		slog.String("cause", string(before.All)))
	return g.change(func(r *record) {
		if r.All != before.All {
			return
		}
		for _, t := range f.opts.Engine.Tables() {
			if hasCopies(t) {
				held := r.All == OldCopy && f.opts.NeedsConsent(t)
				r.Gaps = append(r.Gaps, Gap{Table: t.ID, Ranges: g.Everything(), Since: r.Since, Held: held, OldCopy: held})
			}
		}
		r.All, r.Since = "", 0
	})
}

// filling holds the state of one attempt to fetch the rows that one table has lost.
type filling struct {
	*Options
	others Others
	gap    Gap
	table  *schema.Table // nil if it was dropped
	waits  []string
	// These are the source replicas that have lost rows themselves.
	lacking []*ring.Node
	purged  map[schema.UUID]Purged // by node
	imports *imports               // nil until it is needed
	// doubted is set if a range stays closed because of errDoubt.
	doubted bool
	verdict verdict
	// removals counts the batches of deleted rows that were removed here because no replica has their tombstones any more.
	removals int
	done     []token.Range
	saved    time.Time
}

func (w *filling) run(ctx context.Context) error {
	if w.table != nil && isPaxos(w.table) {
		return w.paxos(ctx)
	}
	var p *ring.Placement
	if w.table != nil {
		p = w.Placement(w.table)
	}
	if p == nil || p.Strategy.Kind == ring.Local {
		w.done = w.gap.Ranges
		return w.save()
	}
	w.done = w.gap.Ranges.Without(w.own(p))
	// In these ranges, stale rows can be removed only after a wait. The ranges are finished together, so that one wait serves them all.
	var unfinished []halfPruned
	err := w.each(p, func(r token.Range, sources []*ring.Node) error {
		if len(sources) == 0 && w.gap.Held {
			w.waits = append(w.waits, w.heldAdvice())
			return nil
		}
		finish, err := w.fetch(ctx, r, sources)
		switch {
		case errors.Is(err, errDoubt):
			w.doubted = true
			return nil
		case err != nil:
			return err
		case finish == nil:
			return w.filled(r)
		}
		unfinished = append(unfinished, halfPruned{r, sources, finish})
		return nil
	})
	if err == nil {
		err = w.finishPruning(ctx, unfinished)
	}
	if err != nil {
		err = fmt.Errorf("%s.%s: %w", w.table.Keyspace, w.table.Name, err)
	}
	return errors.Join(err, w.save())
}

// heldAdvice tells the operator how to end the refusal of reads in a range that has no other replica.
func (w *filling) heldAdvice() string {
	if w.gap.OldCopy {
		return fmt.Sprintf("This node has lost rows of keyspace %[1]s, because its folder is an older copy. No other node has them, so reads "+
			"of them fail. If a newer folder exists, start the node from that folder. Then run nodetool scrub %[1]s, which accepts the "+
			"folder's rows, even those that were deleted after it was copied.", w.table.Keyspace)
	}
	return fmt.Sprintf("This node has lost rows of %[1]s.%[2]s that no other node has, and reads of them fail: "+
		"nodetool scrub %[1]s %[2]s gives them up.", w.table.Keyspace, w.table.Name)
}

// This type describes a range with rows that only this node has. The timestamps of those rows do not show whether they are new writes or
// deleted leftovers. The function "finish" comes from Coordinator.Prune, and completes the removal of the leftovers.
type halfPruned struct {
	token.Range
	sources []*ring.Node
	finish  func() error
}

// finishPruning completes the removal of stale rows in some ranges. The removal writes tombstones with high timestamps, which would hide
// later writes on this node. So finishPruning runs a compaction that purges those tombstones. It then fetches the ranges again, to recover
// any writes that the tombstones have hidden meanwhile.
func (w *filling) finishPruning(ctx context.Context, list []halfPruned) error {
	var pruned, closed []token.Range
	for _, d := range list {
		before := w.removals
		if err := d.finish(); errors.Is(err, errDoubt) {
			w.doubted, closed = true, append(closed, d.Range)
		} else if err != nil {
			return err
		}
		if w.removals > before {
			pruned = append(pruned, d.Range)
		}
	}
	if m := w.Engine.Compactions(); m != nil && len(pruned) > 0 {
		if err := w.Engine.Flush(ctx, w.table.ID); err != nil {
			return err
		}
		if err := m.Range(ctx, w.table.ID, pruned); err != nil {
			return err
		}
	}
	for _, d := range list {
		if slices.Contains(pruned, d.Range) {
			// A source that has lost tombstones too would send the removed rows again.
			intact := slices.DeleteFunc(slices.Clone(d.sources), func(n *ring.Node) bool { return ring.Has(w.lacking, n.ID) })
			if err := w.Coordinator.PullAsIs(ctx, w.table, request.Between(d.Range), intact, nil); err != nil {
				return err
			}
		}
		if slices.Contains(closed, d.Range) {
			continue
		}
		if err := w.filled(d.Range); err != nil {
			return err
		}
	}
	return nil
}

// This method records that a range has all its rows again. It also saves the progress if the last save is older than saveEvery.
func (w *filling) filled(r token.Range) error {
	if w.done = append(w.done, r); time.Since(w.saved) > saveEvery {
		return w.save()
	}
	return nil
}

func (w *filling) own(p *ring.Placement) token.Ranges {
	return p.Ranges(w.Gaps.by, func(replicas []*ring.Node) bool { return ring.Has(replicas, w.Self) })
}

// This method calls f for the lost ranges that can be fetched now. A range can be fetched if this node is one of its replicas and all
// other replicas are up. If a range must wait, a message is added to w.waits instead.
func (w *filling) each(p *ring.Placement, f func(r token.Range, sources []*ring.Node) error) error {
	mine := w.gap.Ranges.Within(w.own(p))
	for _, span := range p.Spans() {
		whole := span.Range(w.Gaps.by)
		sources := slices.DeleteFunc(slices.Clone(span.Replicas), func(n *ring.Node) bool { return n.ID == w.Self || w.Lost(n) })
		for _, r := range (token.Ranges{whole}).Within(mine) {
			if i := slices.IndexFunc(sources, func(n *ring.Node) bool { return !w.Alive(n) }); i >= 0 {
				w.waits = append(w.waits, fmt.Sprintf("This node has lost rows, and waits for node %v to fetch them: start that node, or run "+
					"nodetool removenode %v.", sources[i].Internode, sources[i].ID))
			} else if err := f(r, sources); err != nil {
				return err
			}
		}
	}
	return nil
}

// save syncs the fetched rows to disk, and then removes the finished ranges from the record of lost rows.
func (w *filling) save() error {
	if len(w.done) == 0 {
		return nil
	}
	if w.table != nil && w.Refilled != nil {
		if err := w.Refilled(w.table); err != nil {
			return err
		}
	}
	if err := w.Engine.Sync(); err != nil {
		return err
	}
	done := token.Union(w.Gaps.by, w.done...)
	w.done, w.saved = nil, time.Now()
	return w.Gaps.close(func(x *Gap) bool { return x.id == w.gap.id }, done)
}

// This method fetches the lost rows of system.paxos. That table holds the Paxos state of all keyspaces, so the sources depend on the
// keyspace.
func (w *filling) paxos(ctx context.Context) error {
	open, seen := token.Ranges{}, map[string]bool{}
	for _, t := range w.Engine.Tables() {
		p := w.Placement(t)
		if seen[t.Keyspace] || p == nil || p.Strategy.Kind == ring.Local {
			continue
		}
		seen[t.Keyspace] = true
		left := w.gap.Ranges.Within(w.own(p))
		err := w.each(p, func(r token.Range, sources []*ring.Node) error {
			for _, n := range sources {
				if err := w.others.Inherit(ctx, n, t.Keyspace, r); err != nil {
					return err
				}
			}
			left = left.Without(token.Ranges{r})
			return nil
		})
		if err != nil {
			return err
		}
		open = token.Union(w.Gaps.by, append(open, left...)...)
	}
	w.done = w.gap.Ranges.Without(open)
	return w.save()
}

// fetch copies a range of the table from the sources, and then removes stale rows. A source that has lost rows itself is asked for
// whatever it has, because two such replicas would otherwise wait for each other. If the result "finish" is not nil, the caller must call
// it to complete the removal: see Coordinator.Prune.
func (w *filling) fetch(ctx context.Context, r token.Range, sources []*ring.Node) (finish func() error, err error) {
	for len(sources) > 0 {
		err := w.Coordinator.PullAsIs(ctx, w.table, request.Between(r), sources, w.lacking)
		if err == nil {
			return w.prune(ctx, r, sources)
		}
		e, ok := errors.AsType[*coordinator.ReplicaError](err)
		if !ok || !coordinator.IsLacking(err) || ring.Has(w.lacking, e.Node.ID) {
			return nil, err
		}
		w.lacking = append(w.lacking, e.Node)
	}
	return nil, nil
}
