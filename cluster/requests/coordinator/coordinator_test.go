package coordinator

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
)

// fate is what a fake replica does with a write.
type fate uint8

const (
	answers fate = iota
	fails
	silent
	late // answers after the timeout
	busy // refuses for now
)

// fake is a replica: this node's, or one on the network below.
type fake struct {
	Replica // supplies the methods that no test calls
	fate    fate
	delay   time.Duration
	got     atomic.Int32
}

func (*fake) Check([]request.Mutation) error { return nil }

func (f *fake) ApplyDecided(_ stuck.Kind, ms []request.Mutation) (unsynced.Sync, error) {
	return f.Apply(ms)
}

func (f *fake) Apply([]request.Mutation) (unsynced.Sync, error) {
	f.got.Add(1)
	if f.fate == fails {
		return nil, errors.New("disk on fire")
	}
	return nil, nil
}

// bubbleClock is the virtual time of a synctest bubble.
type bubbleClock struct{}

func (bubbleClock) Now() time.Time { return time.Now() }

func (bubbleClock) AfterFunc(d time.Duration, f func()) func() {
	t := time.AfterFunc(d, f)
	return func() { t.Stop() }
}

// fakeNet is a network of fakes, whose answers come as events of the bubble's clock.
type fakeNet struct {
	replicas map[netip.AddrPort]*fake
	down     map[netip.AddrPort]bool
}

func (n *fakeNet) Alive(x *ring.Node) bool { return !n.down[x.Internode] }

func (n *fakeNet) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	f := n.replicas[to]
	f.got.Add(1)
	d, err := f.delay, error(nil)
	switch f.fate {
	case fails:
		err = &messaging.Failure{Text: "disk on fire"}
	case busy:
		err = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "stopping"}
	case silent, late:
		d, err = m.Timeout, messaging.ErrTimeout
	}
	time.AfterFunc(d, func() { done(nil, err) })
}

// TestWriteOutcomes builds random clusters of one to five nodes whose replicas answer, fail, stay silent or are down. A
// write must succeed exactly when enough replicas answered in time.
func TestWriteOutcomes(t *testing.T) {
	for seed := range uint64(3000) {
		synctest.Test(t, func(t *testing.T) { writeOutcome(t, seed) })
	}
}

func writeOutcome(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 1))
	n := 1 + r.IntN(5)
	net := &fakeNet{map[netip.AddrPort]*fake{}, map[netip.AddrPort]bool{}}
	var nodes []*ring.Node
	for i := range n {
		x := &ring.Node{DC: "dc1", Rack: "r", Tokens: []token.Token{token.FromInt64(int64(i))}}
		x.ID[0] = byte(i)
		x.Internode = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)}), 7000)
		nodes = append(nodes, x)
		f := &fake{fate: fate(r.IntN(5)), delay: time.Duration(r.IntN(1900)) * time.Millisecond}
		if i == 0 && f.fate != fails {
			f.fate = answers // this node is never silent
		}
		net.replicas[x.Internode] = f
		net.down[x.Internode] = i > 0 && r.IntN(5) == 0
	}
	rf := 1 + r.IntN(5)
	s, err := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(rf)})
	if err != nil {
		t.Fatal(err)
	}
	p := ring.NewPlacement(ring.New(nodes), s, nodes[0])
	cl := []cql.Consistency{cql.One, cql.Two, cql.Quorum, cql.All, cql.LocalQuorum}[r.IntN(5)]
	m := request.Mutation{Table: &schema.Table{}, Key: []byte("k"), Token: token.FromInt64(int64(r.IntN(n)))}

	need, live, good, bad := p.BlockFor(cl, "dc1"), 0, 0, 0
	for _, x := range p.Replicas(m.Token) {
		if f := net.replicas[x.Internode]; !net.down[x.Internode] {
			live++
			if f.fate == answers {
				good++
			} else if f.fate == fails {
				bad++
			}
		}
	}
	want := "timeout"
	switch {
	case live < need:
		want = "unavailable"
	case good >= need:
		want = "ok"
	case live-bad < need:
		want = "failure"
	}
	c := newCoordinator(rig{Self: nodes[0], Replica: net.replicas[nodes[0].Internode], Net: net})
	got := outcome(t, c.Write(p, []request.Mutation{m}, cl, cql.WriteSimple))
	if got != want {
		t.Fatalf("seed %d: %v of %d live, %d good, %d bad, need %d: %s, want %s", seed, cl, live, good, bad, need, got, want)
	}
}

func outcome(t *testing.T, err error) string {
	t.Helper()
	if err == nil {
		return "ok"
	}
	e, ok := errors.AsType[*cql.Error](err)
	if !ok {
		t.Fatalf("not an answer for a client: %v", err)
	}
	switch d := e.Detail.(type) {
	case *cql.Unavailable:
		return "unavailable"
	case *cql.WriteTimeout:
		if d.Received >= d.BlockFor {
			t.Fatalf("timeout with %d of %d", d.Received, d.BlockFor)
		}
		return "timeout"
	case *cql.WriteFailure:
		if len(d.Failures) == 0 {
			t.Fatal("failure without one")
		}
		return "failure"
	}
	return e.Message
}

// TestFailureText compares the text for a failed replica with that of a live Cassandra.
func TestFailureText(t *testing.T) {
	a := Acks{Consistency: cql.One, Need: 1}
	a.Fail(&ring.Node{}, cql.Failure{Endpoint: netip.MustParseAddrPort("127.0.0.1:7000"), Reason: cql.ReasonIndexNotAvailable})
	if got, want := a.ReadFailure(false).Message, "Operation failed - received 0 responses and 1 failures: INDEX_NOT_AVAILABLE from /127.0.0.1:7000"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func BenchmarkWriteLocal(b *testing.B) {
	n := &ring.Node{DC: "dc1", Tokens: []token.Token{{}}}
	s, _ := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": "1"})
	p := ring.NewPlacement(ring.New([]*ring.Node{n}), s, n)
	c := newCoordinator(rig{Self: n, Replica: &fake{}, Net: &fakeNet{}})
	ms := []request.Mutation{{Table: &schema.Table{}, Key: []byte("k")}}
	b.ReportAllocs()
	for b.Loop() {
		if err := c.Write(p, ms, cql.One, cql.WriteSimple); err != nil {
			b.Fatal(err)
		}
	}
}

// TestViewedWriteIsLocalLast checks that the coordinator's own replica, which tells the views, is not the only one with a write.
func TestViewedWriteIsLocalLast(t *testing.T) {
	for other, want := range map[fate]time.Duration{answers: time.Millisecond, fails: time.Millisecond, silent: heldAtMost} {
		synctest.Test(t, func(t *testing.T) {
			a, b := &ring.Node{Tokens: []token.Token{token.FromInt64(0)}}, &ring.Node{ID: schema.UUID{1}, Tokens: []token.Token{token.FromInt64(1)}}
			local, net := &fake{}, &fakeNet{replicas: map[netip.AddrPort]*fake{b.Internode: {fate: other, delay: time.Millisecond}}}
			s, _ := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": "2"})
			m := request.Mutation{Table: &schema.Table{Views: []*schema.Table{{}}}, Key: []byte("k")}
			c, begun := newCoordinator(rig{Self: a, Replica: local, Net: net}), time.Now()
			ended := make(chan error)
			c.StartWrite(ring.NewPlacement(ring.New([]*ring.Node{a, b}), s, a), []request.Mutation{m}, cql.One, cql.WriteSimple, func(err error) {
				go func() { ended <- err }()
			})
			if synctest.Wait(); local.got.Load() > 0 {
				t.Error("the write is applied here before the other replica has answered")
			}
			if err := <-ended; err != nil || local.got.Load() != 1 || time.Since(begun) != want {
				t.Errorf("fate %d: %v after %v, applied here %d times", other, err, time.Since(begun), local.got.Load())
			}
			time.Sleep(time.Minute)
		})
	}
}

// manualNet collects the callbacks of calls, which the test then answers.
type manualNet struct{ waiting []func([]byte, error) }

func (*manualNet) Alive(*ring.Node) bool { return true }

func (n *manualNet) Call(_ netip.AddrPort, _ messaging.Message, done func([]byte, error)) {
	n.waiting = append(n.waiting, done)
}

// TestWriteAllocations holds a write at QUORUM to its state, its body, and a callback for each of the two other replicas.
func TestWriteAllocations(t *testing.T) {
	r, net := newPacedRing(nil), new(manualNet)
	p := ring.NewPlacement(ring.New(r.replicas), r.placement.Strategy, r.replicas[0])
	c, ms := newCoordinator(rig{Self: r.replicas[0], Replica: &fake{}, Net: net}), []request.Mutation{{Table: r.table}}
	ended := 0
	done := func(err error) {
		if err == nil {
			ended++
		}
	}
	got := testing.AllocsPerRun(100, func() {
		c.StartWrite(p, ms, cql.Quorum, cql.WriteSimple, done)
		for _, answer := range net.waiting {
			answer(nil, nil)
		}
		net.waiting = net.waiting[:0]
	})
	if got > 4 || ended != 101 {
		t.Errorf("%d writes have succeeded, with %v allocations each", ended, got)
	}
}
