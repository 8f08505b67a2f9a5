package repair

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// sweptRing has replicas with real engines in a synctest bubble. Each is a replica of everything, and the first
// coordinates. The others are farTripTime away.
type sweptRing struct {
	t         *testing.T
	table     *schema.Table
	replicas  []*sweptReplica
	placement *ring.Placement
	since     int64 // Part.Since of the sweeps

	mu sync.Mutex // guards the rest
	// linkFree is when the link has sent the answers so far, at byteTime for each byte.
	linkFree time.Time
	byteTime time.Duration
	surveys  int
}

type sweptReplica struct {
	coordinator.Replica
	engine    *storage.Engine
	node      *ring.Node
	noSurveys bool
	// readTime is how long each read takes. busy adds those times up, under the ring's lock.
	readTime, busy time.Duration
	answered       int // bytes, under the ring's lock
	ring           *sweptRing
}

func newSweptRing(t *testing.T, nodes int) *sweptRing { return newSweptRingIn(t, nodes, "") }

// newSweptRingIn gives the replicas SSTables in a folder, unless its name is empty.
func newSweptRingIn(t *testing.T, nodes int, dir string) *sweptRing {
	table := &schema.Table{Keyspace: "k", Name: "t", ID: schema.UUID{1}, Options: schema.DefaultOptions(), NextColumn: 5}
	column := func(id schema.ColumnID, kind schema.ColumnKind, position int, typ *types.Type) []*schema.Column {
		return []*schema.Column{{Name: fmt.Sprint("c", id), ID: id, Kind: kind, Position: position, Type: typ, DroppedAt: math.MinInt64}}
	}
	table.PartitionKey, table.Clustering = column(1, schema.PartitionKey, 0, types.TInt), column(2, schema.Clustering, 0, types.TInt)
	table.Regular, table.Static = column(3, schema.Regular, -1, types.TBlob), column(4, schema.Static, -1, types.TBlob)
	table.Finish()
	r := &sweptRing{t: t, table: table}
	var members []*ring.Node
	for i := range nodes {
		e, err := storage.Open(dir, storage.Options{FS: vfs.NewMem()})
		if err == nil {
			_, err = e.Replay(schema.SnapshotOf(table))
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { e.Close() })
		n := &ring.Node{ID: schema.UUID{byte(i + 1)}, Internode: netip.AddrPortFrom(netip.IPv6Loopback(), uint16(i)), Tokens: []token.Token{token.FromInt64(int64(i) << 61)}}
		members, r.replicas = append(members, n), append(r.replicas, &sweptReplica{engine: e, node: n, ring: r})
	}
	s, _ := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(nodes)})
	r.placement = ring.NewPlacement(ring.New(members), s, members[0])
	t.Cleanup(func() { time.Sleep(time.Hour) }) // for the answers that nobody waits for
	return r
}

func (x *sweptReplica) ApplyDecided(_ stuck.Kind, ms []request.Mutation) (unsynced.Sync, error) {
	return x.Apply(ms)
}

func (x *sweptReplica) Apply(ms []request.Mutation) (unsynced.Sync, error) {
	_, err := x.engine.Apply(ms)
	return nil, err
}

func (x *sweptReplica) Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error) {
	time.Sleep(x.readTime)
	b, err := x.engine.Answer(ctx, dst, rd)
	x.ring.mu.Lock()
	defer x.ring.mu.Unlock()
	x.busy, x.answered = x.busy+x.readTime, x.answered+len(b)
	return b, err
}

// farTripTime is the round trip to the other replicas.
const farTripTime = 200 * time.Millisecond

// bubbleTime is the virtual time of a synctest bubble.
type bubbleTime struct{ coordinator.Time }

func (bubbleTime) Now() time.Time     { return time.Now() }
func (bubbleTime) Trusted() time.Time { return time.Now() }

func (bubbleTime) AfterFunc(d time.Duration, f func()) func() {
	t := time.AfterFunc(d, f)
	return func() { t.Stop() }
}

// These methods make the ring a Coordinator and a coordinator.Cluster. Its nodes never move or truncate.

func (r *sweptRing) Locals() coordinator.Locals {
	own := r.replicas[0]
	return coordinator.Locals{Self: own.node, Partitioner: token.Murmur3{}, Replica: own, Clock: bubbleTime{}, Time: bubbleTime{}, Cluster: r}
}

func (r *sweptRing) Table(schema.UUID) *schema.Table               { return r.table }
func (r *sweptRing) Placement(*schema.Table) *ring.Placement       { return r.placement }
func (r *sweptRing) Fence() uint64                                 { return 0 }
func (r *sweptRing) Timeouts() coordinator.Timeouts                { return coordinator.Timeouts{}.WithDefaults() }
func (r *sweptRing) Fenced(_ uint64, operation func() error) error { return operation() }
func (r *sweptRing) Depart() *atomic.Int64                         { return new(atomic.Int64) }
func (r *sweptRing) RefuseCopy(schema.UUID, time.Time) error       { return nil }

func (r *sweptRing) Call(to *ring.Node, m messaging.Message, done func([]byte, error)) {
	x, table, deadline := r.replicas[to.Internode.Port()], func(schema.UUID) *schema.Table { return r.table }, time.Now().Add(m.Timeout)
	time.AfterFunc(farTripTime, func() {
		var b []byte
		var err error
		switch {
		case m.Verb == messaging.Survey && x.noSurveys:
			err = &messaging.Failure{Text: "the survey has failed"}
		case m.Verb == messaging.Survey:
			b, err = Survey(context.Background(), x, m.Body, table, time.Now)
		case m.Verb == messaging.Compare:
			b, err = Compare(context.Background(), x, m.Body, table)
		default:
			ms, _ := request.DecodeMutations(m.Body, table)
			err = unsynced.Wait(x.Apply(ms))
		}
		r.mu.Lock()
		if m.Verb == messaging.Survey {
			r.surveys++
		}
		wait := max(time.Until(r.linkFree), 0)
		if wait < time.Until(deadline) { // else the answer expires in its queue
			wait += time.Duration(len(b)) * r.byteTime
			r.linkFree = time.Now().Add(wait)
		}
		r.mu.Unlock()
		if wait >= time.Until(deadline) {
			b, err, wait = nil, messaging.ErrTimeout, time.Until(deadline)
		}
		time.Sleep(wait)
		done(b, err)
	})
}

func int4(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// change applies a change of a partition to some replicas.
func (r *sweptRing) change(to []*sweptReplica, k int, f func(b *request.Builder)) {
	var b request.Builder
	b.Reset(r.table, int4(k), token.Murmur3{}.Token(int4(k)))
	f(&b)
	for _, x := range to {
		if err := unsynced.Wait(x.Apply([]request.Mutation{b.Mutation()})); err != nil {
			r.t.Fatal(err)
		}
	}
}

// put writes some rows of a partition.
func (r *sweptRing) put(to []*sweptReplica, k, from, rows, size int, timestamp int64) {
	r.change(to, k, func(b *request.Builder) {
		for c := range rows {
			b.Row([][]byte{int4(from + c)})
			b.Cell(row.Cell{Column: 3, Value: make([]byte, size), Timestamp: timestamp, Local: row.NoLocal})
		}
	})
}

// sweep runs a sweep of the whole table, checks its reports, and returns how long it took.
func (r *sweptRing) sweep(what Sweep) time.Duration {
	r.t.Helper()
	by, share, ended, begun := token.Murmur3{}, 0.0, 0, time.Now()
	for _, rg := range token.Union(by, token.Range{}) {
		what.Parts = append(what.Parts, Part{Table: r.table, Range: rg, Since: r.since})
	}
	what.Reached, what.Ended = func(rg token.Range) { share += by.Share(rg) }, func(int) { ended++ }
	if err := what.Run(r.t.Context(), r); err != nil || ended != len(what.Parts) || math.Abs(share-1) > 1e-6 {
		r.t.Errorf("%d parts and %f of the ring are repaired: %v", ended, share, err)
	}
	return time.Since(begun)
}

// content returns what a replica has of a partition of up to 4,000 rows.
func (r *sweptRing) content(x *sweptReplica, k int) (b []byte) {
	for c := 0; c < 4000 && (c == 0 || k < 2); c += 500 {
		slice := row.Slice{Start: row.Bound{Values: [][]byte{int4(c)}, Inclusive: true}, End: row.Bound{Values: [][]byte{int4(c + 500)}}}
		var err error
		if b, err = x.engine.Answer(r.t.Context(), b, &request.Read{Table: r.table, Keys: [][]byte{int4(k)}, Slices: []row.Slice{slice}}); err != nil {
			r.t.Fatal(err)
		}
	}
	return b
}

// expect checks that some replicas have the same first partitions as another.
func (r *sweptRing) expect(replicas []*sweptReplica, model *sweptReplica, partitions int) {
	r.t.Helper()
	for k := range partitions {
		want := r.content(model, k)
		for _, x := range replicas {
			if !bytes.Equal(r.content(x, k), want) {
				r.t.Fatalf("partition %d differs on node %d", k, x.node.Internode.Port())
			}
		}
	}
}

// TestSweepFindsAll lets replicas miss a few changes of all kinds, in narrow partitions and in two wide ones. Some replicas
// are so slow that surveys end early, also inside a partition, and some fail at surveys. Some sweeps compare only the
// timestamps of the changes. Afterwards each replica must equal a model that has missed nothing.
func TestSweepFindsAll(t *testing.T) {
	for seed := range simulator.Seeds(t, 12) {
		synctest.Test(t, func(t *testing.T) {
			const partitions = 400
			r, model, random := newSweptRing(t, 3), newSweptRing(t, 1).replicas[0], rand.New(rand.NewPCG(seed, 1))
			all := append(r.replicas[:3:3], model)
			for k := range partitions {
				if k < 2 {
					r.put(all, k, 0, 1000+random.IntN(3000), 300, 1)
				} else {
					r.put(all, k, 0, 1+random.IntN(10), 1000, 1)
				}
			}
			for i := range 6 {
				k, c, gone := random.IntN(partitions), random.IntN(10), row.Deletion{Timestamp: int64(2 + i), Local: time.Now().Unix()}
				if random.IntN(3) == 0 {
					k, c = k%2, random.IntN(3990)
				}
				to := []*sweptReplica{r.replicas[random.IntN(3)], r.replicas[random.IntN(3)], model}
				switch random.IntN(5) {
				case 0:
					r.change(to, k, func(b *request.Builder) { b.DeletePartition(gone) })
				case 1:
					r.change(to, k, func(b *request.Builder) {
						b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{int4(c)}}, End: row.Bound{Values: [][]byte{int4(c + 3)}}}, gone)
					})
				case 2:
					r.change(to, k, func(b *request.Builder) {
						b.Static()
						b.Cell(row.Cell{Column: 4, Value: []byte{1}, Timestamp: gone.Timestamp, Local: row.NoLocal})
					})
				default:
					r.put(to, k, c, 1, 1000, gone.Timestamp)
				}
			}
			r.replicas[random.IntN(3)].readTime = []time.Duration{0, 500 * time.Millisecond, 2 * time.Second}[seed%3]
			if r.replicas[2].noSurveys = seed%6 == 0; seed%4 == 1 || seed%12 == 2 {
				r.since = 2
			}
			r.sweep(Sweep{Window: int64(seed/3%2) << 25})
			r.expect(r.replicas, model, partitions)
			var again Tally
			if r.sweep(Sweep{Window: 1 << 25, Tally: &again}); again.Differing.Load() > 0 {
				t.Errorf("seed %d: %d pieces still differ", seed, again.Differing.Load())
			}
		})
	}
}

// TestSweepFindsEachRow checks that one survey shows any single row that differs, and that little else is compared.
func TestSweepFindsEachRow(t *testing.T) {
	harness.Tier2(t)
	synctest.Test(t, func(t *testing.T) {
		const partitions = 60
		r := newSweptRing(t, 2)
		for k := range partitions {
			r.put(r.replicas, k, 0, 3, 20_000, 1)
		}
		if took := r.sweep(Sweep{Window: 1 << 25}); took != farTripTime {
			t.Errorf("equal replicas take %v", took)
		}
		for k := range partitions {
			r.put(r.replicas[k%2:][:1], k, k%3, 1, 20_000, 2)
			var tally Tally
			if r.sweep(Sweep{Window: 1 << 25, Tally: &tally}); tally.Elements.Load() != 2 || tally.Differing.Load() != 1 || tally.Pieces.Load() < 5 {
				t.Fatalf("partition %d: %d rows of %d pieces differ, %d are equal", k, tally.Elements.Load(), tally.Differing.Load(), tally.Pieces.Load())
			}
		}
	})
}

// TestSweepOfSkippedPartition checks that a difference is found at the end of a partition which no survey reads in time.
func TestSweepOfSkippedPartition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newSweptRing(t, 2)
		r.put(r.replicas, 0, 0, 3900, 300, 1)
		r.put(r.replicas[1:], 0, 3899, 1, 300, 2)
		r.replicas[0].readTime, r.replicas[1].readTime = 2*time.Second, 2*time.Second
		r.sweep(Sweep{})
		r.expect(r.replicas[:1], r.replicas[1], 1)
	})
}

// TestPullKeepsLinkFull pulls 12 MB over links of several widths. That may take 30 round trips more than the bytes need.
func TestPullKeepsLinkFull(t *testing.T) {
	for _, byteTime := range []time.Duration{0, 50 * time.Nanosecond, time.Microsecond, 5 * time.Microsecond} {
		synctest.Test(t, func(t *testing.T) {
			const partitions, size = 1200, 10_000
			r := newSweptRing(t, 3)
			for k := range partitions {
				r.put(r.replicas[1:], k, 0, 1, size, 1)
				if k%100 == 0 { // clients write meanwhile
					r.put(r.replicas, k, 1, 1, 10, 1)
				}
			}
			r.put(r.replicas[2:], 7, 2, 1, 10, 1) // only one source has it
			r.byteTime = byteTime
			took := r.sweep(Sweep{Pull: true, Window: 1 << 25})
			more := (took - partitions*size*byteTime) / farTripTime
			if t.Logf("%v for a byte: %d round trips more", byteTime, more); more > 30 {
				t.Fail()
			}
			r.expect(r.replicas[:1], r.replicas[2], partitions)
		})
	}
}

// TestSweepWhenLinkNarrows checks that a sweep survives when its window has become far too large for the link.
func TestSweepWhenLinkNarrows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions = 2000
		r := newSweptRing(t, 2)
		for k := range partitions {
			r.put(r.replicas[1:], k, 0, 1, 10_000, 1)
		}
		time.AfterFunc(4*farTripTime+farTripTime/2, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.byteTime = 8 * time.Microsecond
		})
		if took := r.sweep(Sweep{Pull: true, Window: 1 << 25}); took < time.Minute {
			t.Errorf("it was over after %v, before the link narrowed", took)
		}
		r.expect(r.replicas[:1], r.replicas[1], partitions)
	})
}

// TestSweepRestsByWork gives each read a quarter of a millisecond. A sweep that rests nine times as long must keep the
// replicas idle for that share, and manage 20,000 rows a second although they are far apart.
func TestSweepRestsByWork(t *testing.T) {
	harness.Tier2(t)
	synctest.Test(t, func(t *testing.T) {
		const partitions, rows = 4000, 10
		r := newSweptRing(t, 2)
		for k := range partitions {
			r.put(r.replicas, k, 0, rows, 100, 1)
		}
		near, far := r.replicas[0], r.replicas[1]
		near.readTime, far.readTime = 250*time.Microsecond, 250*time.Microsecond
		took := r.sweep(Sweep{Rest: 9, Window: 1 << 25})
		if speed := partitions * rows / took.Seconds(); speed < 20_000 || far.busy*9 > took {
			t.Errorf("equal replicas: %.0f rows a second; busy for %v of %v", speed, far.busy, took)
		}
		for k := 0; k < partitions; k += 20 {
			r.put(r.replicas[1:], k, 0, 1, 100, 2)
		}
		near.readTime, near.busy = 20*time.Millisecond, 0
		if took = r.sweep(Sweep{Rest: 9, Window: 1 << 25}); near.busy*6 > took {
			t.Errorf("replicas that differ: busy for %v of %v", near.busy, took)
		}
		r.expect(r.replicas[:1], far, partitions)
	})
}

// FuzzSurvey gives a replica any request, and a coordinator any reply.
func FuzzSurvey(f *testing.F) {
	open := request.KeyBound{Open: true}
	table := &schema.Table{ID: schema.UUID{1}}
	f.Add((&survey{rows: 1, reads: []*request.Read{{Table: table, Range: request.KeyRange{Start: open, End: open}}}}).append(nil))
	f.Add(append(make([]byte, 8), 255, 255, 255, 255, 15, 1, 'k'))
	f.Fuzz(func(t *testing.T, b []byte) {
		if reply, err := Survey(t.Context(), nil, b, func(schema.UUID) *schema.Table { return nil }, time.Now); err == nil && len(reply) < 8 {
			t.Errorf("reply %x", reply)
		}
		if profiles, _, err := decodeProfiles(b, 1); err == nil {
			c := &node{Locals: coordinator.Locals{Partitioner: token.Murmur3{}}}
			if segments, _ := c.segments(request.KeyRange{}, []witness{{profile: profiles[0]}, {profile: profiles[0]}}, false); len(segments) == 0 {
				t.Error("a range has no segments")
			}
		}
	})
}
