package viewcheck

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/viewdiff"
)

var (
	errBusy         = errors.New("another check is running")
	errInconclusive = errors.New("too many rows were changing, or are not repaired, and those that were read again agree")
)

// CheckView implements admin.ViewChecker. It waits for its turn if another check is running.
func (c *Checker) CheckView(ctx context.Context, view *schema.Table) (operations.ViewOutcome, error) {
	for {
		outcome, err := c.check(ctx, view)
		if !errors.Is(err, errBusy) {
			return outcome, err
		}
		if err := backoff.Sleep(ctx, time.Second); err != nil {
			return "", err
		}
	}
}

// check leads one check of a view.
func (c *Checker) check(ctx context.Context, view *schema.Table) (operations.ViewOutcome, error) {
	state := c.opts.Cluster.State()
	l := &leader{Checker: c, id: c.opts.UUIDs.Next(), view: view, state: state, nodes: state.Topology.Nodes()}
	l.log = c.opts.Log.With(slog.String("view", nameOf(view)))
	outcome, err := l.lead(ctx)
	if err != nil && !errors.Is(err, errBusy) && ctx.Err() == nil && c.noteFailure(view.ID, err) {
		l.log.Info("A materialized view cannot be compared with its table, or rebuilt, for now", slog.Any("reason", err))
	}
	return outcome, err
}

// leader holds the state of the node that leads a check.
type leader struct {
	*Checker
	id    schema.UUID
	view  *schema.Table
	state *ringview.State
	nodes []*ring.Node
	// preferred lists the nodes whose replicas are read if possible, the most wanted first.
	preferred []*ring.Node
	log       *slog.Logger
}

func (l *leader) lead(ctx context.Context) (operations.ViewOutcome, error) {
	if !ring.Has(l.nodes, l.opts.Self.ID) {
		return "", errors.New("this node is not in the ring")
	}
	if i := slices.IndexFunc(l.nodes, func(n *ring.Node) bool { return !l.opts.Cluster.Alive(n) }); i >= 0 {
		return "", fmt.Errorf("node %v is down", l.nodes[i].Internode)
	}
	defer l.close()
	condemned, err := l.open(ctx)
	if err != nil {
		return "", err
	}
	if l.opts.Cluster.RangesMovedSince(l.state, l.view.Keyspace, l.opts.Gaps.Everything()) { // from now on, the sessions notice that
		return "", errMoving
	}
	ctx, stop := context.WithCancelCause(ctx)
	var keeping sync.WaitGroup
	defer keeping.Wait()
	defer stop(nil)
	keeping.Go(func() {
		for backoff.Sleep(ctx, keepEvery) == nil {
			if err := l.tell(ctx, stepKeep); err != nil {
				stop(err)
			}
		}
	})
	outcome, err := l.compareAndRebuild(ctx, condemned)
	if err == nil {
		_, err = l.ask(ctx, l.nodes, order{Step: stepConclude, Agrees: outcome != operations.ViewDiffersAgain}, nil)
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return outcome, err
}

// open opens the sessions, and reports whether an earlier check has left a rebuild unfinished. Of two leaders, the one that reaches the
// first node first goes on.
func (l *leader) open(ctx context.Context) (condemned bool, err error) {
	for _, group := range [][]*ring.Node{l.nodes[:1], l.nodes[1:]} {
		results, err := l.ask(ctx, group, order{Step: stepOpen, View: l.view.ID}, nil)
		if err != nil {
			return false, err
		}
		for i, r := range results {
			if r.Busy {
				return false, errBusy
			}
			if condemned = condemned || r.Condemned; r.Suspects {
				l.preferred = append(l.preferred, group[i])
			}
		}
	}
	l.preferred = append(l.preferred, l.opts.Self)
	return condemned, nil
}

// close ends the sessions. A node that misses this ends its session when the lease runs out.
func (l *leader) close() {
	var all sync.WaitGroup
	for _, n := range l.nodes {
		all.Go(func() { _, _ = l.send(l.life, n, order{Session: l.id, Step: stepClose}) })
	}
	all.Wait()
}

// ask has some nodes take a step, and returns their results in order. The callback, unless nil, completes the order for each node.
func (l *leader) ask(ctx context.Context, nodes []*ring.Node, o order, adapt func(*ring.Node, *order)) ([]result, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	o.Session = l.id
	results := make([]result, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() {
			own := o
			if adapt != nil {
				adapt(n, &own)
			}
			r, err := l.send(ctx, n, own)
			for err == nil && r.Running && ctx.Err() == nil {
				r, err = l.send(ctx, n, order{Session: l.id, Step: stepPoll})
			}
			if results[i] = r; err != nil {
				fail(fmt.Errorf("node %v: %w", n.Internode, err))
			}
		})
	}
	all.Wait()
	return results, context.Cause(ctx)
}

// tell has all nodes take some steps that have no arguments and no results. No node begins a step before all have ended the previous one.
func (l *leader) tell(ctx context.Context, steps ...step) error {
	for _, s := range steps {
		if _, err := l.ask(ctx, l.nodes, order{Step: s}, nil); err != nil {
			return err
		}
	}
	return nil
}

// rebuildSteps lists the steps of a rebuild. The first stepSettle keeps old copies and old updates out of the new data. The second ends the
// writes whose updates may be among the old data. The third delivers the new rows.
var rebuildSteps = []step{stepCondemn, stepHold, stepSettle, stepClaim, stepRepair, stepSettle, stepFill, stepSettle, stepDiscard}

func (l *leader) compareAndRebuild(ctx context.Context, condemned bool) (operations.ViewOutcome, error) {
	if !condemned {
		wrong, err := l.compare(ctx)
		if err != nil || len(wrong) == 0 {
			return operations.ViewAgrees, err
		}
		l.log.Warn("A materialized view differs from its table, and is rebuilt", slog.Any("partitions_of_the_table", wrong))
	}
	if err := l.tell(ctx, rebuildSteps...); err != nil {
		return "", err
	}
	l.log.Info("Rebuilt a materialized view")
	wrong, err := l.compare(ctx)
	if err != nil || len(wrong) == 0 {
		return operations.ViewRebuilt, err
	}
	l.log.Warn("A materialized view differs from its table again after its rebuild", slog.Any("partitions_of_the_table", wrong))
	return operations.ViewDiffersAgain, nil
}

// confirmedAtOnce is how many suspect rows share one stepSettle. namedKeys is how many keys of wrong rows are logged.
const confirmedAtOnce, namedKeys = 1000, 5

// compare returns the base partition keys of some rows in which the view differs. It returns none if the view agrees.
func (l *leader) compare(ctx context.Context) ([]string, error) {
	suspects, all, err := l.findSuspects(ctx)
	if err != nil {
		return nil, err
	}
	for keys := range slices.Chunk(suspects, confirmedAtOnce) {
		if wrong, err := l.confirm(ctx, keys); err != nil || len(wrong) > 0 {
			return wrong, err
		}
	}
	if !all {
		return nil, errInconclusive
	}
	return nil, nil
}

// findSuspects returns the keys of the rows that differ between snapshots of the two tables, or of some of them.
func (l *leader) findSuspects(ctx context.Context) (keys []viewdiff.Key, all bool, err error) {
	ranges := l.shareRanges()
	results, err := l.ask(ctx, l.nodes, order{Step: stepSketch, Now: l.opts.Clock.Wall().Unix()}, func(n *ring.Node, o *order) {
		o.Ranges = token.Union(l.opts.Partitioner, ranges[n.ID]...)
	})
	if err != nil {
		return nil, false, err
	}
	sum := new(viewdiff.Sketch)
	for _, r := range results {
		if r.Sketch == nil {
			continue
		}
		sketch, err := viewdiff.DecodeSketch(r.Sketch)
		if err != nil {
			return nil, false, err
		}
		sum.Merge(sketch)
	}
	unmatched, all := sum.List()
	if results, err = l.ask(ctx, l.nodes, order{Step: stepFind, Unmatched: unmatched}, nil); err != nil {
		return nil, false, err
	}
	seen := map[string]bool{}
	for _, r := range results {
		all = all && !r.MoreKeys
		for _, key := range r.Keys {
			if len(key) != len(l.view.PartitionKey)+len(l.view.Clustering) {
				return nil, false, errors.New("a node has sent a key that does not fit the view")
			}
			if text := key.String(); !seen[text] {
				seen[text], keys = true, append(keys, key)
			}
		}
	}
	return keys, all, nil
}

// shareRanges chooses one replica of each range, and returns the ranges by node.
func (l *leader) shareRanges() map[schema.UUID][]token.Range {
	shares := map[schema.UUID][]token.Range{}
	placement := l.state.Placements.Of(l.view.Keyspace)
	if placement == nil {
		return nil
	}
	for _, r := range l.state.Topology.Ranges() {
		replicas := placement.Replicas(r.End)
		candidates := slices.Concat(l.preferred, replicas)
		if i := slices.IndexFunc(candidates, func(n *ring.Node) bool { return ring.Has(replicas, n.ID) }); i >= 0 {
			shares[candidates[i].ID] = append(shares[candidates[i].ID], r.Range)
		}
	}
	return shares
}

// confirm reads suspect rows from all replicas. A row is wrong if it has the same difference before and after the view updates that are
// under way have arrived. The result has the base partition keys of the first few wrong rows.
func (l *leader) confirm(ctx context.Context, keys []viewdiff.Key) (wrong []string, err error) {
	now := l.opts.Cluster.Schema()
	base, view := now.ByID.At(l.view.View.Base), now.Views().At(l.view.ID)
	if base == nil || view == nil {
		return nil, errors.New("the view was dropped")
	}
	pair := viewdiff.NewPair(base, view, l.opts.Partitioner)
	compare := func(key viewdiff.Key) (viewdiff.Difference, error) {
		return pair.Compare(key, l.opts.Clock.Wall().Unix(), func(r *request.Read) (row.Iterator, error) { return l.opts.Proxy.Read(ctx, r, cql.All) })
	}
	var differing []viewdiff.Key
	var before []viewdiff.Difference
	for _, key := range keys {
		d, err := compare(key)
		if err != nil {
			return nil, err
		}
		if len(d) > 0 {
			differing, before = append(differing, key), append(before, d)
		}
	}
	if len(differing) == 0 {
		return nil, nil
	}
	if err := l.tell(ctx, stepSettle); err != nil {
		return nil, err
	}
	for i := 0; i < len(differing) && len(wrong) < namedKeys; i++ {
		d, err := compare(differing[i])
		if err != nil {
			return nil, err
		}
		if d.Overlaps(before[i]) {
			wrong = append(wrong, request.KeyText(base, pair.Locate(base, differing[i], 0).Keys[0]))
		}
	}
	return wrong, nil
}
