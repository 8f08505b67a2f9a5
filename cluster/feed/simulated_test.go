package feed_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestFeeds runs a change feed while clients write and delete rows, ranges and partitions, also with old timestamps and at the level ONE.
// Nodes crash, pause and are cut off, the ring changes, notices overflow, and the sink fails and delays. The consumer's copy must reflect
// all acknowledged writes at each mark, must never go back, and must equal the table in the end.
func TestFeeds(t *testing.T) {
	seen := map[string]int{}
	simring.Many(t, 24, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = feedOf(t, seed, seen) })
		return got
	})
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		t.Logf("%7d %s", seen[what], what)
	}
}

// fed is a simulated cluster with a change feed.
type fed struct {
	*simring.MovingRing
	feedSetup
	table    *schema.Table
	consumer *consumer
	got      simring.Tally
	// clock is the timestamp of the last write that does not have an old one.
	clock int64
	// lagging has the outdated metadata by which some nodes run and serve the feed.
	lagging map[*simring.Member]*metadata.State
}

// The table has so many partitions, with so many rows each. The row "static" stands for the static column.
const fedKeys, fedRows, static = 24, 4, -1

const (
	fedValue, fedStatic schema.ColumnID = 3, 4
	home                                = "dc1"
)

// feedSetup has the circumstances of a run.
type feedSetup struct {
	// forgets says that the commit log is not synced, so that a crash loses acknowledged writes. purges says that tombstones go at once.
	forgets, purges bool
	// hints and readRepair say whether the replicas are brought level without the feed.
	hints, readRepair bool
	initialScan       bool
	// space limits the bytes of a node's notices, unless it is 0.
	space int64
	// batch is feed.Options.Batch. Under a small one, the replicas refuse some answers, and a round sends several batches.
	batch int
	// memory is feed.Options.Memory. With 0, a runner has no timers for TTLs, and finds all expiries by sweeps.
	memory int
	// with has further options of the feed.
	with []schema.Property
}

// newFed starts the cluster that a seed draws, with a table that has no feed yet.
func newFed(r *simring.Ring, seed uint64, setup feedSetup, seen map[string]int) *fed {
	f := &fed{feedSetup: setup, table: simring.NewTable(7, types.TInt), lagging: map[*simring.Member]*metadata.State{}}
	simring.AddColumn(f.table, "s", schema.Static, types.TInt)
	f.table.Options, f.table.Static[0].Position, f.table.Regular[0].Position = schema.DefaultOptions(), -1, -1
	if f.table.Finish(); !f.readRepair {
		f.table.Options.ReadRepair = "NONE"
	}
	if f.purges {
		f.table.Options.GCGraceSeconds = 0
	}
	r.More, r.Configure = []*schema.Table{f.table}, func(n *simring.Node, o *storage.Options) {
		s := n.Member.Machine.State()
		o.Compaction.ExpiryLimit = func(t *schema.Table) int64 { return feed.ExpiryLimit(n.Metadata(), n.Self.ID, t) }
		if o.Feeds = (storage.FeedOptions{Feeds: feed.Queues(s, n.Self), Epoch: s.Epoch, Space: f.space}); f.forgets {
			o.Sync = storage.SyncPeriodic
		}
	}
	f.MovingRing = simring.NewMovingRing(r, seed, map[string]int{})
	f.Hintless, f.Returned, f.Opened = !f.hints, func(*simring.Member) {}, f.serve
	f.consumer = newConsumer(f, seen)
	for _, m := range f.Members {
		f.serve(m)
	}
	f.Alter(f.Members[0], &schema.PutTable{Table: f.table})
	f.Run(time.Second)
	return f
}

// smallSpace holds about twenty notices.
const smallSpace = 400

func feedOf(t *testing.T, seed uint64, seen map[string]int) simring.Tally {
	r := simring.Empty(t, seed, simring.NewTable(1, types.TInt))
	random := r.World.Rand()
	moves := random.IntN(2) == 0
	f := newFed(r, seed, feedSetup{
		forgets: random.IntN(4) == 0, purges: seed%3 == 0 && !moves, // such a seed has one replica
		hints: random.IntN(4) == 0, readRepair: random.IntN(2) == 0, initialScan: true, space: []int64{0, 0, smallSpace}[random.IntN(3)],
		batch: []int{0, 1000}[random.IntN(2)],
	}, seen)
	defer f.Close()
	if random.IntN(3) == 0 {
		f.consumer.sinkLimits = drawLimits(f)
	}
	f.load(f.write)
	f.shake(moves)
	return f.end()
}

// shake runs the load, while the ring changes or the network loses messages.
func (f *fed) shake(moves bool) {
	if moves {
		f.Change()
	} else {
		f.World.Faults.Drop = f.World.Rand().Float64() * 0.02
		f.Run(simring.Competing)
		f.World.Faults.Drop = 0
	}
}

// serve gives a node its part in the feed.
func (f *fed) serve(m *simring.Member) {
	state := func() *metadata.State { return cmp.Or(f.lagging[m], m.Machine.State()) }
	post := func(run func()) { m.Host.AfterFunc(0, run) }
	m.Feeds = feed.New(m.Host, feed.Options{
		Self: m.Self.ID, State: state, Placement: func(*schema.Table) *ring.Placement { return m.KnownPlacement() },
		Table: func(id schema.UUID) *schema.Table { return state().Schema.ByID.At(id) },
		Token: token.Murmur3{}.Token, Alive: m.Alive, Serving: func() bool { return !m.Away && !m.Left }, Trusted: m.Host.Now,
		Propose: func(c *metadata.FeedChange, done func(metadata.Outcome, error)) {
			m.Propose(&metadata.Command{Feed: c}, func(o metadata.Outcome) { post(func() { done(o, nil) }) })
		},
		Level: m.Coord.StartLevelling, Sink: func(*metadata.Feed) feed.Sink { return &simulatedSink{consumer: f.consumer, on: m} },
		Batch: f.batch, Memory: f.memory, Post: post, Spawn: func(run func()) { run() },
		Notices: m.Engine.Notices(), SyncLog: m.Engine.Sync, Await: m.Await, Fence: m.Fence, Log: m.Logger(),
	})
	for _, v := range feed.Verbs {
		m.Host.Handle(v, m.Feeds.Serve(v))
	}
	post(m.Feeds.Look)
}

// load schedules the writes, the statements and the faults.
func (f *fed) load(write func()) {
	w, random := f.World, f.World.Rand()
	quiet := []int{0, 4, 12}[random.IntN(3)] // so many writes are left out for each one that is made
	for at := time.Duration(0); at < simring.Competing; at += time.Duration(random.IntN(60)) * time.Millisecond {
		if at < 2*time.Second || random.IntN(1+quiet) == 0 {
			w.After(at, write)
		}
	}
	w.After(time.Duration(random.IntN(4000))*time.Millisecond, func() { f.state(schema.CreateFeed) })
	for at := time.Duration(0); at < simring.Competing-simring.LongestFault; at += time.Duration(random.IntN(1200)) * time.Millisecond {
		w.After(at, f.trouble)
	}
}

// state runs a statement about the feed until it has had its effect.
func (f *fed) state(action schema.FeedAction) {
	again := func() { f.state(action) }
	if action == schema.CreateFeed && f.Newest.Feed("f") != nil {
		return
	}
	serving := f.Serving()
	if action == schema.CreateFeed || len(serving) == 0 {
		f.World.After(time.Second, again)
	}
	if len(serving) == 0 {
		return
	}
	f.execute(serving[f.World.Rand().IntN(len(serving))], &schema.FeedDef{
		Action: action, Name: "f", If: true, Sink: "s", HasSink: true, Tables: []schema.FeedTable{{Keyspace: "ks", Name: f.table.Name}},
		With: append([]schema.Property{{Name: "initial_scan", Value: fmt.Sprint(f.initialScan)}, {Name: "datacenter", Value: home}}, f.with...),
	})
}

// execute tries a statement about the feed once. A node that is behind may refuse it.
func (f *fed) execute(m *simring.Member, d *schema.FeedDef) {
	c, err := feed.Plan(m.Machine.State(), d, feed.Site{
		HasExactKeys: func() bool { return true },
		Self:         m.Self, Now: m.Host.Now(), NewID: m.NewID(), Sinks: map[string]bool{"s": false},
		Placement: func(*schema.Table) *ring.Placement { return m.KnownPlacement() },
	})
	if c != nil && err == nil {
		m.Propose(&metadata.Command{Feed: c}, func(metadata.Outcome) {})
	}
}

// runner returns the node that runs the feed, or nil.
func (f *fed) runner() *simring.Member {
	x := f.Newest.Feed("f")
	return sliceutil.Find(f.Members, func(m *simring.Member) bool { return x != nil && m.Self != nil && m.Self.ID == x.Runner })
}

// trouble does one of the things that may disturb a feed.
func (f *fed) trouble() {
	w, random := f.World, f.World.Rand()
	m := f.Members[random.IntN(len(f.Members))]
	if random.IntN(2) == 0 {
		m = cmp.Or(f.runner(), m)
	}
	switch kind := random.IntN(16); {
	case !m.Host.Up() || m.Engine == nil || m.Gone:
	case kind < 4:
		f.Hit(m)
	case kind < 5: // long enough for another node to take over
		m.Host.Pause(5*time.Second + time.Duration(random.IntN(5000))*time.Millisecond)
	case kind < 6:
		f.Isolate(m, time.Duration(random.IntN(9000))*time.Millisecond)
	case kind < 8:
		f.consumer.downUntil = w.Now().Add(time.Duration(random.IntN(6000)) * time.Millisecond)
	case kind < 9:
		f.state([]schema.FeedAction{schema.PauseFeed, schema.RescanFeed}[random.IntN(2)])
		w.After(time.Duration(random.IntN(3000))*time.Millisecond, func() { f.state(schema.ResumeFeed) })
	case kind < 10 && random.IntN(2) == 0:
		if err := m.Engine.Notices().OrderAll([]notice.Cause{notice.Lost, notice.Restored, notice.Missed, notice.Missed}[random.IntN(4)]); err != nil {
			f.T.Error(err)
		}
		w.After(2*time.Second, func() { f.state(schema.ResumeFeed) })
	case kind < 12:
		if err := m.Engine.Notices().Checkpoint(); err != nil {
			f.T.Error(err)
		}
	default:
		f.compactAll()
	}
}

func (f *fed) compactAll() {
	for _, m := range f.Serving() {
		m.CompactedAt.Store(f.World.Now().Unix())
		if err := errors.Join(m.Engine.Flush(m.Life, f.table.ID), m.Engine.Compactions().Major(m.Life, f.table.ID, false)); err != nil {
			f.T.Error(err)
		}
	}
}

// fedWrite is a write or a deletion. A write stores its timestamp as its value.
type fedWrite struct {
	key, first, last int
	timestamp        int64
	deletes          bool
	level            cql.Consistency
	// stays says that a write at ONE reaches no other replica than that of its coordinator.
	stays bool
	// acked is when the client got its answer, or zero.
	acked time.Time
}

func (c *fedWrite) covers(at cell) bool {
	return at.key == c.key && at.row >= c.first && at.row <= c.last
}

// write makes a random write or deletion through a random node.
func (f *fed) write() {
	random, serving := f.World.Rand(), f.Serving()
	if len(serving) == 0 {
		return
	}
	f.clock += 1000
	c := &fedWrite{key: random.IntN(fedKeys), first: random.IntN(fedRows+1) - 1, timestamp: f.clock, level: cql.LocalQuorum}
	if c.last = c.first; random.IntN(5) == 0 && !f.purges {
		c.timestamp = random.Int64N(f.clock/1000)*1000 + f.clock/1000%999 + 1
	}
	if random.IntN(3) == 0 {
		c.level, c.stays = cql.LocalOne, random.IntN(2) == 0
	}
	kind := random.IntN(10)
	if c.deletes = kind < 3; kind == 0 || c.deletes && c.first == static {
		c.first, c.last = static, fedRows
	} else if kind == 1 {
		c.last += 1 + random.IntN(2)
	}
	f.send(serving[random.IntN(len(serving))], c)
}

// send makes a write through a node.
func (f *fed) send(m *simring.Member, c *fedWrite) {
	var b request.Builder
	b.Reset(f.table, simring.IntBytes(c.key), token.Murmur3{}.Token(simring.IntBytes(c.key)))
	deletion := row.Deletion{Timestamp: c.timestamp, Local: f.World.Now().Unix()}
	value := row.Cell{Column: fedValue, Value: simring.IntBytes(int(c.timestamp)), Timestamp: c.timestamp, Local: row.NoLocal}
	switch {
	case c.deletes && c.first == static:
		b.DeletePartition(deletion)
	case c.last > c.first:
		b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{simring.IntBytes(c.first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{simring.IntBytes(c.last + 1)}}}, deletion)
	case c.deletes:
		b.Row([][]byte{simring.IntBytes(c.first)})
		b.DeleteRow(deletion)
	case c.first == static:
		value.Column = fedStatic
		b.Static()
		b.Cell(value)
	default:
		b.Row([][]byte{simring.IntBytes(c.first)})
		b.Cell(value)
	}
	ms := []request.Mutation{b.Mutation()}
	f.consumer.changes[c.key] = append(f.consumer.changes[c.key], c)
	if c.stays && ring.Has(m.KnownPlacement().Replicas(ms[0].Token), m.Self.ID) && m.KnownPlacement().Other() == nil {
		f.Refuses = func(messaging.Verb) bool { return true }
		defer func() { f.Refuses = nil }()
	}
	m.Coord.StartWrite(m.KnownPlacement(), ms, c.level, cql.WriteSimple, func(err error) {
		if f.World.Note("%v writes %+v: %v", m, *c, err); err != nil {
			f.got.Failed++
			return
		}
		if f.got.Writes++; m.Self.DC == home {
			c.acked = f.World.Now()
		}
	})
}

// end judges the end of a run, and returns its tally.
func (f *fed) end() simring.Tally {
	f.checkEnd()
	f.got.Trace = f.World.Trace()
	return f.got
}

// checkEnd waits for a mark of the level ALL, after which the consumer must have what the replicas have.
func (f *fed) checkEnd() {
	f.Run(15 * time.Second)
	var differs string
	for range 20 { // a hint may still bring a write that no replica had
		f.state(schema.ResumeFeed)
		asked := f.World.Now()
		if !f.Until(10*time.Second, func() bool { return f.consumer.complete.After(asked) }) {
			differs = fmt.Sprintf("no mark comes: %+v, %+v", f.Newest.Feed("f"), f.Serving()[0].Feeds.Statuses())
			continue
		}
		want := f.stored()
		if maps.Equal(want, f.consumer.rows) {
			return
		}
		maps.DeleteFunc(want, func(at cell, v int64) bool { return f.consumer.rows[at] == v })
		if differs = fmt.Sprintf("the consumer has %v, but the table has %v", f.consumer.rows, want); f.Hintless {
			break
		}
	}
	f.T.Error(differs)
}

// stored returns the values of the table.
func (f *fed) stored() map[cell]int64 {
	out := map[cell]int64{}
	f.eachStored(f.table, func(key int, r *row.Row) {
		at := cell{key, static}
		if len(r.Clustering) > 0 {
			at.row = int(types.Int32(r.Clustering[0]))
		}
		out[at] = int64(types.Int32(r.Cells[0].Value))
	})
	return out
}

// eachStored merges what the replicas of the feed's home have, and visits the live rows and static rows. Unlike a read, it repairs nothing.
func (f *fed) eachStored(t *schema.Table, visit func(key int, r *row.Row)) {
	layout := row.NewLayout(t)
	for key := range fedKeys {
		rd := &request.Read{Table: t, Keys: [][]byte{simring.IntBytes(key)}, Now: f.World.Now().Unix()}
		var answers []*answer.Answer
		for _, m := range f.Serving() {
			if !m.Left && m.Self.DC == home && ring.Has(m.KnownPlacement().Replicas(token.Murmur3{}.Token(rd.Keys[0])), m.Self.ID) {
				answers = append(answers, must(answer.Decode(must(m.Engine.Answer(m.Life, nil, rd)), t)))
			}
		}
		it := row.LiveFilter(merge.Rows(f.T.Context(), layout, must(answer.Merge(layout, answers, false)).Source()), t, rd.Now)
		for it.NextPartition() {
			if s := it.Static(); s != nil {
				visit(key, s)
			}
			for r := it.NextRow(); r != nil; r = it.NextRow() {
				visit(key, r)
			}
		}
		it.Close()
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
