package repair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
)

// Sweep describes the repair of many ranges and tables.
type Sweep struct {
	Parts []Part
	// The fields Lane, Preview, Pull, Only and Tally mean the same here as in the type Repair.
	Lane          func(*ring.Node) string
	Preview, Pull bool
	Only          request.RepairState
	Tally         *Tally
	// Threads is how many tables are repaired at a time while the round trips to all replicas are short. 0 means 1.
	Threads int
	// Window limits the total size in bytes of the rows that are in flight to and from distant nodes. If it is 0, the sweep starts no
	// goroutine, which the simulator requires.
	Window int64
	// Rest is a factor that slows the repair down in favor of clients. If it is not 0, each node works in small steps. The pause after a
	// step is the duration of the step multiplied by this factor.
	Rest int
	// Reached and Ended are callbacks that report progress, and either may be nil. Reached gets each token range that has been repaired,
	// in any order. Ended gets the index of each entry of Parts that is complete. Their calls never overlap.
	Reached func(token.Range)
	Ended   func(part int)
	// Excused is an optional function that reports whether an error in the repair of a table can be ignored. If so, the sweep goes on.
	Excused func(ctx context.Context, t *schema.Table, err error) bool
}

// Part is a range of a table. The range does not wrap around.
type Part struct {
	Table *schema.Table
	Range token.Range
	// Token, unless nil, replaces Range by a single token.
	Token *token.Token
	// Since is a write timestamp. If it is positive, the repair covers only data with this timestamp or a higher one.
	Since int64
	// Among is a function that selects the replicas that take part. If it is nil, all replicas take part.
	Among func(replicas []*ring.Node) ([]*ring.Node, error)
	// Push makes the repair write only to the other nodes.
	Push bool
}

func (p *Part) keys() request.KeyRange {
	if p.Token == nil {
		return request.Between(p.Range)
	}
	at := request.KeyBound{Token: *p.Token, Inclusive: true}
	return request.KeyRange{Start: at, End: at}
}

const (
	// maxStretches and leastStretches bound how many ranges one Survey request may name. The actual limit lies between them, and adapts
	// while the repair runs.
	maxStretches, leastStretches = 4096, 64
	// surveyRows is how many live rows a replica reads at a time while it computes checksums. If Sweep.Rest is set, gentleRows is used
	// instead, to keep the latency of clients low.
	surveyRows, gentleRows = 1000, 200
	// surveyTries is how many times a request for checksums is sent to replicas that do not answer.
	surveyTries = 2
)

// Run repairs many ranges with few round trips. It first asks the replicas for checksums, with Survey requests. It then runs a Repair on
// the subranges whose checksums differ. It also runs a Repair on the ranges for which it got no checksums, for example because a replica
// does not answer in time.
func (what *Sweep) Run(ctx context.Context, by Coordinator) error {
	c := nodeOf(by)
	s := &sweep{Sweep: *what, c: c, window: newWindow(max(what.Threads, 1), what.Window), open: make([]int, len(what.Parts))}
	if s.Tally == nil {
		s.Tally = new(Tally)
	}
	// Lane is set if the operator has asked for a sequential repair. Sweep.Window is then ignored, so no extra jobs run at once.
	if s.Lane != nil {
		s.window.most = 0
	}
	ctx, s.fail = context.WithCancelCause(ctx)
	defer s.fail(nil)
	for _, g := range s.plan() {
		leave, err := s.window.enterGroup(ctx, slices.DeleteFunc(slices.Clone(g.nodes), c.isSelf))
		if err != nil {
			break
		}
		s.spawn(func() {
			defer leave()
			g.run(ctx)
		})
	}
	s.running.Wait()
	return context.Cause(ctx)
}

// sweep is the progress of one Sweep.
type sweep struct {
	Sweep
	c       *node
	window  *window
	running sync.WaitGroup
	fail    context.CancelCauseFunc

	mu sync.Mutex // guards open, and is held during Reached and Ended
	// open[i] counts the subranges of Parts[i] that are not repaired yet.
	open []int
}

// stretch is a subrange of a Part in which all keys have the same replicas. It covers only the keys whose checksums have not been compared
// yet, and so it shrinks as the repair advances.
type stretch struct {
	part      int
	keys      request.KeyRange
	placement *ring.Placement
}

// surveyGroup holds the ranges of one keyspace that have the same replicas. One Survey request asks for the checksums of many of these
// ranges.
type surveyGroup struct {
	*sweep
	nodes []*ring.Node // nil if they are not known
	left  []stretch
	// weight is roughly how many bytes of data the next Survey request may cover.
	weight int64
	// stretches is how many ranges the next Survey request may name.
	stretches int
}

// spawn runs f in a new goroutine. If the sweep's Window is 0, it runs f in the caller's goroutine instead.
func (s *sweep) spawn(f func()) {
	if s.Window == 0 {
		f()
		return
	}
	s.running.Go(f)
}

// plan cuts the ranges of the Sweep into subranges that each have one set of replicas. It groups the subranges by keyspace, thread and
// replicas.
func (s *sweep) plan() (groups []*surveyGroup) {
	byKey, threads := map[string]*surveyGroup{}, map[schema.UUID]int{}
	weight := int64(maxSurveyWeight)
	// A repair that only fetches data starts with a smaller Survey request, so that the first checksums arrive sooner. No data can be
	// transferred until they have arrived.
	if s.Pull {
		weight /= 8
	}
	for i, part := range s.Parts {
		if _, ok := threads[part.Table.ID]; !ok {
			threads[part.Table.ID] = len(threads) % s.window.threads
		}
		s.open[i]++
		r := repair{p: s.c.Cluster.Placement(part.Table), left: part.keys()}
		for last := r.p == nil; !last; {
			x := stretch{part: i, placement: r.p}
			var nodes []*ring.Node
			x.keys, nodes, last = r.span()
			r.left.Start = request.KeyBound{Token: x.keys.End.Token}
			nodes = part.among(nodes)
			key := fmt.Append(nil, part.Table.Keyspace, " ", threads[part.Table.ID], " ")
			for _, n := range nodes {
				key = append(key, n.ID[:]...)
			}
			g := byKey[string(key)]
			if g == nil {
				g = &surveyGroup{sweep: s, nodes: nodes, weight: weight, stretches: maxStretches}
				byKey[string(key)], groups = g, append(groups, g)
			}
			g.left = append(g.left, x)
			s.open[i]++
		}
		s.count(i, -1)
	}
	return groups
}

// This method returns the replicas that take part in the repair, sorted by id. If Part.Among fails, the method returns nil, and Repair
// reports the error later.
func (p *Part) among(replicas []*ring.Node) []*ring.Node {
	if p.Among != nil {
		var err error
		if replicas, err = p.Among(replicas); err != nil {
			return nil
		}
	}
	return slices.SortedFunc(slices.Values(replicas), func(a, b *ring.Node) int { return slices.Compare(a.ID[:], b.ID[:]) })
}

// This method adds the amount "by" to a part's number of unrepaired subranges. When that number reaches 0, it runs the callback
// Sweep.Ended.
func (s *sweep) count(part, by int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[part] += by; s.open[part] == 0 && s.Ended != nil {
		s.Ended(part)
	}
}

// reach reports that the keys between two tokens are repaired.
func (s *sweep) reach(from, to token.Token) {
	// An empty range is not reported, because a token.Range with equal ends would mean the whole ring.
	if s.Reached != nil && from != to {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.Reached(token.Range{Start: from, End: to})
	}
}

// job is a subrange that must be passed to Repair, because the replicas' checksums of it differ or could not be obtained.
type job struct {
	part int
	segment
}

// run compares the replicas' checksums of all ranges in the group, and starts a repair job for each subrange that differs. If a replica is
// distant, the next checksums are requested while these jobs are being started.
func (g *surveyGroup) run(ctx context.Context) {
	var starting sync.WaitGroup
	defer starting.Wait()
	for len(g.left) > 0 && ctx.Err() == nil {
		jobs := g.next(ctx)
		start := func() {
			for _, j := range jobs {
				g.start(ctx, j)
			}
		}
		if starting.Wait(); g.window.far() {
			starting.Go(start)
		} else {
			start()
		}
	}
}

// This method sends one Survey request for checksums. It removes the ranges that the replies cover from g.left, and returns the repair
// jobs for those ranges. The replies may cover several ranges, or only the beginning of the first range.
func (g *surveyGroup) next(ctx context.Context) (jobs []job) {
	profiles := g.survey(ctx)
	if profiles == nil {
		x := g.left[0]
		g.left = g.left[1:]
		return []job{{x.part, segment{keys: x.keys}}}
	}
	done, weight := 0, int64(0)
	for ; done < len(slices.MinFunc(profiles, func(a, b []profile) int { return cmp.Compare(len(a), len(b)) })); done++ {
		x, all := &g.left[done], make([]witness, len(g.nodes))
		for i, n := range g.nodes {
			all[i] = witness{n, profiles[i][done]}
		}
		segments, rest := g.c.segments(x.keys, all, g.Pull)
		for _, s := range segments {
			if weight += s.weight; s.equal {
				g.Tally.Pieces.Add(1)
				g.reach(s.keys.Start.Token, s.keys.End.Token)
				continue
			}
			g.count(x.part, 1)
			jobs = append(jobs, job{x.part, s})
		}
		if rest != nil {
			x.keys = *rest
			break
		}
		g.count(x.part, -1)
	}
	// If a fast replica reads further than the slowest replica, its extra work is wasted. So the next request asks for only a little more
	// than all replicas have covered this time.
	if done < min(g.stretches, len(g.left)) {
		g.weight = min(max(weight+weight/4, 4*mostWeight), maxSurveyWeight)
	}
	g.left, g.stretches = g.left[done:], min(max(2*done, leastStretches), maxStretches)
	return jobs
}

// This method asks the group's nodes for the checksums of the first ranges in g.left. The result has one list for each node, with an entry
// for each range. The result is nil if no checksums can be obtained for the first range.
func (g *surveyGroup) survey(ctx context.Context) [][]profile {
	for try := 1; len(g.nodes) > 1; try++ {
		q := &survey{only: g.Only, rows: surveyRows, rest: g.Rest, weight: g.weight, time: g.c.Timeouts().Range / 3}
		if g.Rest > 0 {
			q.rows = gentleRows
		}
		now := g.c.Time.Trusted().Unix()
		for i := 0; i < min(g.stretches, len(g.left)) && g.holds(&g.left[i], i == 0); i++ {
			part := &g.Parts[g.left[i].part]
			q.reads = append(q.reads, &request.Read{Table: part.Table, Range: g.left[i].keys, Now: now, Since: part.Since})
		}
		if len(q.reads) == 0 {
			break
		}
		profiles, err := g.ask(ctx, q, g.left[0].placement.Epoch)
		if err == nil {
			return profiles
		}
		if !coordinator.IsSilent(err) || try == surveyTries || g.c.sleep(ctx, repairPause) != nil {
			break
		}
	}
	return nil
}

// This method reports whether the group's nodes are still the replicas of the range x. If the placement has not changed, it skips the
// lookup and returns true. The parameter "anew" forces the lookup even then.
func (g *surveyGroup) holds(x *stretch, anew bool) bool {
	part := &g.Parts[x.part]
	r := repair{p: g.c.Cluster.Placement(part.Table), left: x.keys}
	if r.p == nil || r.p == x.placement && !anew {
		return r.p != nil
	}
	_, replicas, last := r.span()
	nodes := part.among(replicas)
	if !last || !slices.EqualFunc(nodes, g.nodes, func(a, b *ring.Node) bool { return a.ID == b.ID }) {
		return false
	}
	x.placement, g.nodes = r.p, nodes // an address may have changed
	return true
}

// ask sends a request for checksums to the group's nodes.
func (g *surveyGroup) ask(ctx context.Context, q *survey, epoch uint64) ([][]profile, error) {
	c, nodes, profiles := g.c, g.nodes, make([][]profile, len(g.nodes))
	m := messaging.Message{Verb: messaging.Survey, Body: q.append(nil), Timeout: c.Timeouts().Range, Epoch: epoch}
	took := make([]time.Duration, len(nodes))
	r := repair{Repair: &Repair{Lane: g.Lane}, c: c, ctx: ctx}
	return profiles, r.each(nodes, func(i int, done func([]byte, error)) {
		if c.isSelf(nodes[i]) {
			own := *q
			own.asIs = g.Pull
			var b []byte
			// This wait for a free slot ignores the context. It cannot hang, because the requests that hold the slots end when the context
			// is done.
			g.window.own <- struct{}{}
			defer func() { <-g.window.own }()
			err := c.Fenced(epoch, func() (err error) {
				b, err = own.answer(ctx, c.Replica, c.Clock.Now)
				return err
			})
			done(b, err)
			return
		}
		begun := c.Clock.Now()
		c.Call(nodes[i], m, func(b []byte, err error) {
			took[i] = c.Clock.Now().Sub(begun)
			g.Tally.Compared.Add(int64(len(m.Body) + len(b)))
			done(b, err)
		})
	}, func(i int, b []byte) (err error) {
		var worked time.Duration
		if profiles[i], worked, err = decodeProfiles(b, len(q.reads)); err == nil && !c.isSelf(nodes[i]) {
			g.window.heard(nodes[i], max(took[i]-worked, 0))
		}
		return err
	})
}

// start runs a repair job as soon as the limit on concurrent jobs (the window) allows it. If a job for distant nodes times out, the other
// jobs may have overloaded the link. The job then waits for room again, and is repeated.
func (s *sweep) start(ctx context.Context, j job) {
	leave, err := s.window.enter(ctx, j.weight)
	if err != nil {
		return
	}
	s.spawn(func() {
		hasty := j.weight > 0 && s.window.far()
		err := s.reconcile(ctx, j, hasty)
		timedOut := hasty && errors.Is(err, messaging.ErrTimeout)
		if leave(timedOut); timedOut {
			if leave, err = s.window.enter(ctx, j.weight); err == nil {
				err = s.reconcile(ctx, j, false)
				leave(false)
			}
		}
		t := s.Parts[j.part].Table
		if err != nil && (s.Excused == nil || !s.Excused(ctx, t, err)) {
			s.fail(fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, err))
			return
		}
		s.count(j.part, -1)
	})
}

// reconcile repairs the range of a job. If the parameter "hasty" is true, it gives up at the first timeout.
func (s *sweep) reconcile(ctx context.Context, j job, hasty bool) error {
	part, at := &s.Parts[j.part], j.keys.Start.Token
	what := &Repair{
		Table: part.Table, Range: j.keys, Among: part.Among, Lane: s.Lane, Preview: s.Preview, Pull: s.Pull, Only: s.Only, Tally: s.Tally,
		Since: part.Since, Push: part.Push, hasty: hasty, heard: s.window.heard,
	}
	reach := func(to token.Token) {
		s.reach(at, to)
		at = to
	}
	// A range without checksums has an unknown size and may be large, so its progress is reported after each step.
	if j.weight == 0 {
		what.Reached = reach
	}
	if s.Rest > 0 {
		what.Rest = func(worked time.Duration) time.Duration {
			return s.window.rest(s.c.Clock.Now(), worked*time.Duration(s.Rest))
		}
		if !s.window.far() {
			what.Rows = gentleRows
		}
	}
	if j.sources != nil && !s.Preview && s.Only == request.AllData {
		what.source = s.window.nearest(j.sources)
	}
	err := what.Run(ctx, s.c.Coordinator)
	if err == nil {
		reach(j.keys.End.Token)
	}
	return err
}
