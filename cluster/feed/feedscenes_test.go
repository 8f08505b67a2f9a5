package feed_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/row"
)

// feedScenes are sequences of events that the random faults of TestFeeds seldom bring about. All of them concern the first row of the
// partition 0.
var feedScenes = []struct {
	name   string
	copies uint64
	setup  feedSetup
	play   func(*fed)
}{
	{"the only replica of a row that was sent goes down", 3, feedSetup{}, func(f *fed) {
		f.create()
		holder := f.holder()
		f.writeOn(holder, 2000)
		f.awaitMark()
		holder.Crash()
		f.send(f.Serving()[0], &fedWrite{timestamp: 1000, level: cql.LocalQuorum})
		f.awaitMark()
		f.revive(holder)
	}},
	{"all nodes lose power after a row was sent", 3, feedSetup{forgets: true}, func(f *fed) {
		f.create()
		f.send(f.holder(), &fedWrite{timestamp: 1000, level: cql.LocalQuorum})
		f.await("the row", func() bool { return len(f.consumer.rows) > 0 })
		for _, m := range f.Members {
			m.Crash()
		}
		f.revive(f.Members...)
	}},
	{"a former runner has not heard of its successor", 3, feedSetup{}, func(f *fed) {
		f.create()
		former := f.runner()
		f.lagging[former] = former.Machine.State()
		former.Host.Pause(12 * time.Second)
		f.Run(16 * time.Second)
		f.runner().Host.Pause(3500 * time.Millisecond)
		f.writeOn(f.holder(former), 1000)
		f.Run(4 * time.Second)
		clear(f.lagging)
	}},
	{"a node takes a write before it has heard of the feed", 3, feedSetup{}, func(f *fed) {
		holder := f.holder()
		f.Isolate(holder, 25*time.Second)
		f.create()
		f.writeOn(holder, 1000)
		f.Run(25 * time.Second)
	}},
	{"the only replica of a row is down during the scan", 3, feedSetup{initialScan: true}, func(f *fed) {
		holder := f.holder()
		f.writeOn(holder, 1000)
		f.state(schema.CreateFeed)
		f.await("the beginning", func() bool { return f.Newest.Feed("f") != nil && f.Newest.Feed("f").Begun })
		holder.Crash()
		f.awaitMark()
		f.revive(holder)
	}},
	{"a compaction meets a tombstone whose notice has overflowed", 1, feedSetup{purges: true, space: smallSpace}, func(f *fed) {
		f.create()
		f.writeOn(f.holder(), 1000)
		f.pause()
		f.send(f.holder(), &fedWrite{timestamp: 2000, deletes: true, level: cql.LocalQuorum})
		for i := range int64(smallSpace / 4) {
			f.send(f.holder(), &fedWrite{first: 1, last: 1, timestamp: 3000 + i, level: cql.LocalQuorum})
		}
		f.Run(3 * time.Second)
		f.compactAll()
	}},
	{"the only replica of a row crashes with its notice", 3, feedSetup{}, func(f *fed) {
		f.create()
		holder := f.holder()
		f.send(holder, &fedWrite{timestamp: 1000, level: cql.LocalOne, stays: true})
		holder.Crash()
		f.awaitMark()
		f.revive(holder)
	}},
	{"writes go on between the marks", 1, feedSetup{}, func(f *fed) {
		f.create()
		for i := range int64(120) {
			f.writeOn(f.holder(), 1000+i)
		}
	}},
	{"a node crashes while the sink fails", 3, feedSetup{}, func(f *fed) {
		f.create()
		holder := f.holder()
		f.failSinkAt(1000)
		holder.Crash()
		f.revive(holder)
	}},
	{"a former runner opens the sink again", 3, feedSetup{}, func(f *fed) {
		f.consumer.fences = true
		f.create()
		former := f.runner()
		f.failSinkAt(1000)
		f.lagging[former] = former.Machine.State()
		former.Host.Pause(15 * time.Second)
		f.send(f.holder(former), &fedWrite{timestamp: 2000, level: cql.LocalQuorum})
		f.Run(18 * time.Second)
		clear(f.lagging)
	}},
	{"a node is down for longer than max_lag", 3, feedSetup{purges: true, with: []schema.Property{{Name: "max_lag", Value: "20s"}}}, func(f *fed) {
		f.create()
		holder := f.holder()
		f.writeOn(holder, 1000)
		f.awaitMark()
		f.awaitMark()
		if err := holder.Engine.Notices().Checkpoint(); err != nil {
			f.T.Fatal(err)
		}
		holder.Crash()
		f.Run(2 * time.Second)
		f.send(f.Serving()[0], &fedWrite{timestamp: 2000, deletes: true, level: cql.LocalQuorum})
		deleted := f.World.Now().Unix()
		f.await("the release of the tombstone", func() bool { return feed.PurgeLimit(f.Newest, f.Serving()[0].Self.ID, f.table, row.NoLocal) > deleted })
		f.Run(time.Second)
		f.compactAll()
		f.revive(holder) // it brings the row back
	}},
	{"scans are ordered faster than they end", 1, feedSetup{batch: 1000}, func(f *fed) {
		f.create()
		for i := range fedKeys * fedRows {
			f.send(f.holder(), &fedWrite{key: i / fedRows, first: i % fedRows, last: i % fedRows, timestamp: 1000, level: cql.LocalQuorum})
		}
		f.consumer.slow = 100 * time.Millisecond
		var order func()
		order = func() {
			if err := f.holder().Engine.Notices().OrderAll(notice.Missed); err != nil {
				f.T.Error(err)
			}
			f.World.After(200*time.Millisecond, func() { order() })
		}
		order()
		f.awaitMark()
		order = func() {}
	}},
	{"a node leaves while the feed is paused", 1, feedSetup{}, func(f *fed) {
		f.create()
		f.pause()
		holder := f.holder()
		f.writeOn(holder, 1000)
		holder.Propose(&metadata.Command{Move: &metadata.MoveStep{Action: metadata.Leave, Node: holder.Self.ID}}, func(metadata.Outcome) {})
		f.await("the departure", func() bool { return holder.Left && f.AtRest() })
	}},
}

// TestFeedsInScenes plays the scenes before the consumer of TestFeeds. The seed draws the ring and the timing.
func TestFeedsInScenes(t *testing.T) {
	harness.Tier2(t)
	simring.Many(t, 6, func(t *testing.T, seed uint64) (sum simring.Tally) {
		for _, scene := range feedScenes {
			t.Run(scene.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					// Such a seed gives the cluster one data center and the scene's number of copies.
					f := newFed(simring.Empty(t, seed, simring.NewTable(1, types.TInt)), 6*seed+scene.copies-1, scene.setup, map[string]int{})
					defer f.Close()
					f.consumer.canDie = false
					scene.play(f)
					got := f.end()
					if got.Writes == 0 {
						t.Error("no write has succeeded")
					}
					sum.Writes, sum.Reads, sum.Trace = sum.Writes+got.Writes, sum.Reads+got.Reads, sum.Trace^got.Trace
				})
			})
		}
		return sum
	})
}

func (f *fed) await(what string, done func() bool) {
	if !f.Until(5*time.Minute, done) {
		f.T.Fatalf("%s does not come: %+v", what, f.Newest.Feed("f"))
	}
}

// awaitMark waits for a mark that covers all writes so far.
func (f *fed) awaitMark() {
	f.Run(100 * time.Millisecond)
	asked := f.World.Now()
	f.await("a mark", func() bool { return f.consumer.resolved.After(asked) })
}

func (f *fed) create() {
	f.state(schema.CreateFeed)
	f.awaitMark()
}

// pause pauses the feed after a mark. checkEnd resumes it.
func (f *fed) pause() {
	for f.awaitMark(); f.Newest.Feed("f").State != metadata.FeedPaused; f.Run(time.Second) {
		f.state(schema.PauseFeed)
	}
}

// holder returns a replica of the partition 0 that is none of the given nodes. If possible, it is not the runner either.
func (f *fed) holder(except ...*simring.Member) *simring.Member {
	all := sliceutil.Filter(f.Members, func(m *simring.Member) bool {
		return ring.Has(m.KnownPlacement().Replicas(token.Murmur3{}.Token(simring.IntBytes(0))), m.Self.ID) && !slices.Contains(except, m)
	})
	return all[max(slices.IndexFunc(all, func(m *simring.Member) bool { return m != f.runner() }), 0)]
}

// writeOn writes the row on one replica alone.
func (f *fed) writeOn(m *simring.Member, timestamp int64) {
	f.send(m, &fedWrite{timestamp: timestamp, level: cql.LocalOne, stays: true})
	f.Run(10 * time.Millisecond)
}

// failSinkAt writes the row while the sink is down for a second, and returns in the middle of that second.
func (f *fed) failSinkAt(timestamp int64) {
	f.send(f.holder(), &fedWrite{timestamp: timestamp, level: cql.LocalQuorum})
	f.consumer.downUntil = f.World.Now().Add(time.Second)
	f.Run(time.Second / 2)
}

func (f *fed) revive(members ...*simring.Member) {
	for _, m := range members {
		m.Host.Restart()
		m.Boot()
	}
}
