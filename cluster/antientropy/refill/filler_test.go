package refill_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// site has replicas of a whole table in a synctest bubble. The first one has lost rows.
type site struct {
	t         *testing.T
	table     *schema.Table
	members   []*member
	options   refill.Options
	testimony refill.Testimony
}

type member struct {
	*ring.Node
	engine     *storage.Engine
	gaps       *refill.Gaps
	handlers   map[messaging.Verb]messaging.Handler
	down, lost atomic.Bool
}

func (m *member) Handle(v messaging.Verb, f messaging.Handler) { m.handlers[v] = f }

func newSite(t *testing.T, replicas int) *site {
	s := &site{t: t, table: &schema.Table{Keyspace: "k", Name: "t", ID: schema.UUID{1}, Options: schema.DefaultOptions(), NextColumn: 3}}
	s.table.PartitionKey = []*schema.Column{{Name: "k", ID: 1, Kind: schema.PartitionKey, Type: types.TInt, DroppedAt: math.MinInt64}}
	s.table.Regular = []*schema.Column{{Name: "v", ID: 2, Kind: schema.Regular, Position: -1, Type: types.TInt, DroppedAt: math.MinInt64}}
	s.table.Finish()
	tables := map[schema.UUID]*schema.Table{s.table.ID: s.table}
	for _, k := range system.Keyspaces() {
		for _, t := range k.SortedTables() {
			tables[t.ID] = t
		}
	}
	var nodes []*ring.Node
	for i := range replicas {
		nodes = append(nodes, &ring.Node{ID: schema.UUID{byte(i)}, Internode: netip.AddrPortFrom(netip.IPv6Loopback(), uint16(i)), Tokens: []token.Token{token.FromInt64(int64(i) << 61)}})
	}
	strategy, err := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(replicas)})
	s.must(err)
	p, by := ring.NewPlacement(ring.New(nodes), strategy, nodes[0]), token.Murmur3{}
	times, local := clock.New(clock.Options{}), tables[schema.TableID("system", "local")]
	fixed := fixedRing{tables: tables, placement: p, clock: times, ids: clock.NewUUIDs(times, rand.New(rand.NewPCG(1, 2)))}
	for i, n := range nodes {
		m := &member{Node: n, handlers: map[messaging.Verb]messaging.Handler{}}
		m.gaps, _ = refill.Open(nil, "", by)
		m.engine, err = storage.Open("data", storage.Options{FS: vfs.NewMem(), SegmentSize: 64 << 10})
		s.must(err)
		t.Cleanup(func() { s.must(m.engine.Close()) })
		_, err = m.engine.Replay(schema.SnapshotOf(s.table, local))
		s.must(err)
		events := &tableevents.Log{
			Engine: m.engine, Table: local, Partitioner: by, Clock: times, Exists: func(id schema.UUID) bool { return tables[id] != nil },
		}
		s.must(events.Load(t.Context()))
		r, c := replica.Assemble(n, m.engine, times, events, m.gaps, fixed, fixed, s, fixed, coordinator.NoHints{}, replica.Options{})
		r.Serve(replica.Peers{
			Net: m, Spawn: func(f func()) { f() }, Await: func(_ uint64, _ time.Time, then func()) { then() },
			Context: func(end time.Time) (context.Context, context.CancelFunc) {
				return context.WithDeadline(t.Context(), end)
			},
		})
		if s.members = append(s.members, m); i == 0 {
			s.options = refill.Options{
				Gaps: m.gaps, Self: n.ID, Engine: m.engine, Placement: fixed.Placement, Log: slog.New(slog.DiscardHandler),
				Coordinator: c, Alive: s.Alive, Lost: func(n *ring.Node) bool { return s.members[n.ID[0]].lost.Load() },
				Others: func() refill.Others { return s }, Snapshot: func(context.Context, *schema.Table) error { return nil },
				Testify:      func(context.Context, *schema.Table, []*ring.Node) (refill.Testimony, error) { return s.testimony, nil },
				NeedsConsent: func(t *schema.Table) bool { return t == s.table }, Refilled: ignore, Abandoned: ignore,
			}
		}
	}
	return s
}

func ignore(context.Context, *schema.Table, token.Ranges) error { return nil }

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) Alive(n *ring.Node) bool { return !s.members[n.ID[0]].down.Load() }

func (s *site) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	q := &messaging.Request{Body: slices.Clone(m.Body), Deadline: time.Now().Add(m.Timeout)}
	go s.members[to.Port()].handlers[m.Verb](q, done)
}

func (s *site) Inherit(context.Context, *ring.Node, string, token.Range) error { return nil }

// put writes a partition on some replicas, at a time in Unix seconds.
func (s *site) put(k uint32, at int64, replicas ...int) {
	var b request.Builder
	key := binary.BigEndian.AppendUint32(nil, k)
	b.Reset(s.table, key, token.Murmur3{}.Token(key))
	b.Row(nil)
	b.Cell(row.Cell{Column: 2, Value: key, Timestamp: at * 1e6, Local: row.NoLocal})
	for _, i := range replicas {
		_, err := s.members[i].engine.Apply([]request.Mutation{b.Mutation()})
		s.must(err)
	}
}

// lose gives a replica a gap in the whole table.
func (s *site) lose(i int, x refill.Gap) {
	x.Table, x.Ranges = s.table.ID, s.members[i].gaps.Everything()
	s.must(s.members[i].gaps.Lose(x))
}

// fill runs a Filler until the test ends.
func (s *site) fill() *refill.Filler {
	f := refill.NewFiller(s.options)
	go f.Run(s.t.Context())
	return f
}

// expect lets a minute pass. Then the Filler must wait with some words, or be done for "". The first replica must have the keys.
func (s *site) expect(f *refill.Filler, words string, keys ...uint32) {
	s.t.Helper()
	time.Sleep(time.Minute)
	if waits := strings.Join(f.Waits(), " "); !strings.Contains(waits, words) || s.options.Gaps.Any() != (words != "") {
		s.t.Errorf("the filler says %q, want %q", waits, words)
	}
	open := request.KeyBound{Open: true}
	it, err := s.options.Engine.Read(s.t.Context(), &request.Read{Table: s.table, Range: request.KeyRange{Start: open, End: open}})
	s.must(err)
	defer it.Close()
	var got []uint32
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if len(r.Cells) > 0 && r.Cells[0].IsLive(time.Now().Unix()) {
				got = append(got, binary.BigEndian.Uint32(it.Key()))
			}
		}
	}
	if slices.Sort(got); !slices.Equal(got, keys) {
		s.t.Errorf("the replica has the keys %v, want %v", got, keys)
	}
}

// TestAllReplicasAreNeeded checks that a gap stays open while a replica is down that may have an acknowledged write.
func TestAllReplicasAreNeeded(t *testing.T) {
	for _, returns := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, 3)
			s.put(1, 100, 1)
			s.put(2, 100, 2)
			s.lose(0, refill.Gap{})
			s.members[2].down.Store(true)
			f := s.fill()
			s.expect(f, "nodetool removenode "+s.members[2].ID.String())
			if returns {
				s.members[2].down.Store(false)
				s.expect(f, "", 1, 2)
			} else {
				s.members[2].lost.Store(true)
				s.expect(f, "", 1)
			}
		})
	}
}

// TestSourceWithGap checks that two replicas with gaps do not wait for each other.
func TestSourceWithGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 2)
		s.put(1, 100, 1)
		s.lose(0, refill.Gap{})
		s.lose(1, refill.Gap{})
		s.expect(s.fill(), "", 1)
	})
}

// withSurplus returns a site whose first replica is alone with the key 1, which lies at the mark, and with the key 3, which lies above it.
func withSurplus(t *testing.T) *site {
	s := newSite(t, 3)
	s.testimony.Mark = 200e6
	s.put(1, 200, 0)
	s.put(2, 100, 0, 1)
	s.put(3, 201, 0)
	return s
}

// TestNothingGoesWithoutEvidence takes away one condition of a removal at a time.
func TestNothingGoesWithoutEvidence(t *testing.T) {
	for name, change := range map[string]func(*site, *refill.Gap){
		"no tombstone is lost":   func(_ *site, x *refill.Gap) { x.Since = row.NoLocal },
		"an older version's gap": func(_ *site, x *refill.Gap) { x.Discards = false },
		"nothing was purged":     func(s *site, _ *refill.Gap) { s.testimony.Mark = row.NoTimestamp },
		"the rows are newer":     func(s *site, _ *refill.Gap) { s.testimony.Mark-- },
		"another replica has it": func(s *site, _ *refill.Gap) { s.put(1, 200, 2) },
		"a second loss":          func(s *site, _ *refill.Gap) { s.lose(2, refill.Gap{}) },
		"a restored replica":     func(s *site, _ *refill.Gap) { s.testimony.Incomplete = s.options.Gaps.Everything() },
		"no other replica":       func(s *site, _ *refill.Gap) { s.options.Lost = func(*ring.Node) bool { return true } },
		"an import meanwhile": func(s *site, _ *refill.Gap) {
			s.options.Testify = func(context.Context, *schema.Table, []*ring.Node) (refill.Testimony, error) {
				return s.testimony, s.options.Gaps.Spare(s.table.ID)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, x := withSurplus(t), refill.Gap{Discards: true}
				s.options.Snapshot = func(context.Context, *schema.Table) error {
					t.Error("the node takes a snapshot")
					return nil
				}
				change(s, &x)
				s.lose(0, x)
				s.expect(s.fill(), "", 1, 2, 3)
			})
		})
	}
}

// TestNothingGoesWithoutSnapshot lets the snapshot fail for a while.
func TestNothingGoesWithoutSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, attempts := withSurplus(t), 0
		s.options.Snapshot = func(context.Context, *schema.Table) error {
			if attempts++; attempts <= 6 {
				return errors.New("no links")
			}
			return nil
		}
		s.lose(0, refill.Gap{Discards: true})
		f := s.fill()
		s.expect(f, "no links", 1, 2, 3)
		s.expect(f, "", 2, 3)
	})
}

// TestWriteInFlightReturns has an old row reach a second replica only after the first one has removed it.
func TestWriteInFlightReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := withSurplus(t)
		s.put(4, 100, 0)
		s.lose(0, refill.Gap{Discards: true})
		f := s.fill()
		time.Sleep(time.Second)
		s.put(4, 100, 1)
		s.expect(f, "", 2, 3, 4)
	})
}

// TestSecondLossAfterRemoval checks that the operator hears of a loss that comes too late to prevent a removal.
func TestSecondLossAfterRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, log := withSurplus(t), new(strings.Builder)
		s.options.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
		s.lose(0, refill.Gap{Discards: true})
		f := s.fill()
		time.Sleep(time.Second)
		s.lose(1, refill.Gap{})
		if s.expect(f, "", 2, 3); !strings.Contains(log.String(), "the snapshot may have the last copy") {
			t.Errorf("the log is %q", log)
		}
	})
}

func TestHeldGapOfOnlyReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 1)
		s.lose(0, refill.Gap{Held: true})
		f := s.fill()
		s.expect(f, "nodetool scrub k t")
		s.must(s.options.Gaps.GiveUp(s.table.ID, s.options.Gaps.Everything()))
		s.expect(f, "")
	})
}

// TestOldCopyRejoinsFirst checks that an older copy fetches nothing before it knows what was truncated.
func TestOldCopyRejoinsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, 2)
		s.put(1, 100, 1)
		var reached atomic.Bool
		s.options.Rejoin = func(context.Context) error {
			if !reached.Load() {
				return errors.New("no majority")
			}
			return nil
		}
		s.must(s.options.Gaps.LoseAll(refill.OldCopy, time.Time{}))
		f := s.fill()
		s.expect(f, "no majority")
		reached.Store(true)
		s.expect(f, "", 1)
	})
}
