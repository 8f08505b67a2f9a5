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

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Others fetches from other nodes what a Filler needs besides rows.
type Others interface {
	// Inherit copies the Paxos state that another node has for a range of a keyspace.
	Inherit(ctx context.Context, from *ring.Node, keyspace string, r token.Range) error
}

// Options connect a Filler to its node. All must be set.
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
	// NeedsConsent reports whether the node must ask an operator before it serves those rows of an older copy of its data folder that have
	// no other replica.
	NeedsConsent func(*schema.Table) bool
	// Others is called once each time the Filler tries to fetch all lost rows. The returned value may cache the other nodes' answers for
	// that attempt.
	Others func() Others
	// Testify asks the other nodes about a table. It fails unless all sources answer.
	Testify func(ctx context.Context, t *schema.Table, sources []*ring.Node) (Testimony, error)
	// Snapshot takes the snapshot that precedes a removal of data. Its name begins with SnapshotPrefix.
	Snapshot func(ctx context.Context, t *schema.Table) error
	// Refilled is called before a table serves ranges again in which it had lost rows.
	Refilled func(context.Context, *schema.Table, token.Ranges) error
	// Abandoned is called before a gap ends in ranges of which this node is no replica, if it may have lost tombstones there.
	Abandoned func(context.Context, *schema.Table, token.Ranges) error
	Log       *slog.Logger
}

// saveEvery is how often the Filler saves its progress while it fetches a large range of lost rows.
const saveEvery = 10 * time.Second

// Filler fetches the rows that this node has lost, and so closes the gaps. It fetches from all other replicas, because an acknowledged
// write may be on any one of them. It is safe for concurrent use.
type Filler struct {
	opts Options
	// setbacks is keyed by the id of the gap. Only Run uses it.
	setbacks map[int]*setback

	mu    sync.Mutex // guards the rest
	waits []string
	idle  chan struct{} // closed at the end of the next pass
}

// setback delays the next attempt at a gap after errNotDiscarded.
type setback struct {
	pause backoff.Pause
	until time.Time
	waits []string
}

// NewFiller returns a Filler. Call Run.
func NewFiller(o Options) *Filler {
	return &Filler{opts: o, idle: make(chan struct{}), setbacks: map[int]*setback{}}
}

// Run fetches rows from other replicas whenever this node is found to have lost some, until ctx ends.
func (f *Filler) Run(ctx context.Context) {
	g := f.opts.Gaps
	pause := backoff.Pause{First: 50 * time.Millisecond, Most: time.Second}
	for noted := false; ; {
		if g.Any() && !noted {
			noted = true
			event.Event{Kind: event.Sick, Subject: event.Rows, Text: "This node may lack rows, and fetches them from the other replicas"}.Note(f.opts.Log)
		}
		waits := f.pass(ctx)
		if ctx.Err() != nil {
			return
		}
		f.tell(waits)
		var again <-chan time.Time
		if g.Any() {
			again = time.After(pause.Next())
		} else if pause.Reset(); noted {
			noted = false
			f.opts.Log.InfoContext(event.Ends(event.Rows), "This node has no rows left to fetch, and answers all reads again")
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
		clear(f.setbacks)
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
		waits = append(waits, f.attempt(ctx, &filling{Options: &f.opts, others: others, gap: x, table: tables[x.Table], saved: time.Now()})...)
	}
	return waits
}

// attempt tries to close one gap, and returns messages about the ranges that have to wait.
func (f *Filler) attempt(ctx context.Context, w *filling) []string {
	s := cmp.Or(f.setbacks[w.gap.id], &setback{pause: backoff.Pause{First: time.Second, Most: 10 * time.Minute}})
	if w.table != nil && w.gap.Discards && time.Now().Before(s.until) {
		return s.waits
	}
	err := w.run(ctx)
	if err != nil && ctx.Err() == nil {
		w.waits = append(w.waits, fmt.Sprintf("This node has lost rows, and tries again to fetch them: %v.", err))
	}
	if errors.Is(err, errNotDiscarded) {
		s.until, s.waits, f.setbacks[w.gap.id] = time.Now().Add(s.pause.Next()), w.waits, s
	}
	return w.waits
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
				r.Gaps = append(r.Gaps, Gap{Table: t.ID, Ranges: g.Everything(), Since: r.Since, Held: held, OldCopy: held, Discards: r.Discards})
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
	done   []token.Range
	saved  time.Time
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
		return w.save(ctx)
	}
	// The suspicious ranges are finished together, so that each SSTable is rewritten only once.
	var suspicious []fetched
	err := w.each(p, func(r token.Range, sources []*ring.Node) error {
		if len(sources) == 0 && w.gap.Held {
			w.waits = append(w.waits, w.heldAdvice())
			return nil
		}
		x, err := w.fetch(ctx, r, sources)
		if err != nil {
			return err
		}
		if !x.suspicious() {
			return w.filled(ctx, r)
		}
		suspicious = append(suspicious, x)
		return nil
	})
	if err == nil && len(suspicious) > 0 {
		err = w.settle(ctx, suspicious)
	}
	err = errors.Join(err, w.abandon(ctx, w.gap.Ranges.Without(w.own(p))))
	if err != nil {
		err = fmt.Errorf("%s.%s: %w", w.table.Keyspace, w.table.Name, err)
	}
	return errors.Join(err, w.save(ctx))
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

// abandon ends the gap in ranges of which this node is no replica.
func (w *filling) abandon(ctx context.Context, ranges token.Ranges) error {
	if w.gap.LostTombstones() {
		if err := w.Abandoned(ctx, w.table, ranges); err != nil {
			return err
		}
	}
	w.done = append(w.done, ranges...)
	return nil
}

// This method records that a range has all its rows again. It also saves the progress if the last save is older than saveEvery.
func (w *filling) filled(ctx context.Context, r token.Range) error {
	if w.done = append(w.done, r); time.Since(w.saved) > saveEvery {
		return w.save(ctx)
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
func (w *filling) save(ctx context.Context) error {
	if len(w.done) == 0 {
		return nil
	}
	done := token.Union(w.Gaps.by, w.done...)
	if w.table != nil {
		if err := w.Refilled(ctx, w.table, done); err != nil {
			return err
		}
	}
	if err := w.Engine.Sync(); err != nil {
		return err
	}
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
	return w.save(ctx)
}

// fetch merges a range of the sources into the table. A source that has lost rows itself is asked for whatever it has, because two such
// replicas would otherwise wait for each other.
func (w *filling) fetch(ctx context.Context, r token.Range, sources []*ring.Node) (fetched, error) {
	x := fetched{Range: r, sources: sources, facts: facts{lostTombstones: w.gap.LostTombstones()}}
	if len(sources) == 0 { // all rows are on this node alone
		x.surplus, x.oldest = true, row.NoTimestamp
		return x, nil
	}
	for lacking := []*ring.Node(nil); ; {
		surplus, err := repair.Refill(ctx, w.Coordinator, w.table, request.Between(r), sources, lacking)
		e, ok := errors.AsType[*coordinator.ReplicaError](err)
		if !ok || !coordinator.IsLacking(err) || ring.Has(lacking, e.Node.ID) {
			x.surplus, x.oldest, x.secondLoss = surplus.Any, surplus.Oldest, len(lacking) > 0
			return x, err
		}
		lacking = append(lacking, e.Node)
	}
}
