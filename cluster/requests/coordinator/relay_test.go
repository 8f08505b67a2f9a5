package coordinator

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// farTripTime is the round trip between the data centers of a farRing. farValue is the size of its writes.
const farTripTime, farValue = 200 * time.Millisecond, 10_000

// farRing is a simulated cluster of two data centers. Each node is a replica of everything, and the first coordinates.
type farRing struct {
	world     *simulator.World
	nodes     []*farNode
	placement *ring.Placement
	table     *schema.Table
	value     []byte
	writes    int
	crossed   int // the bytes of requests from the near data center to the far one
	// linkFree is when the link has sent what it was given, at byteTime for each byte.
	linkFree time.Time
	byteTime time.Duration
}

// farNode is a node of a farRing, with its replica, its network and its hints.
type farNode struct {
	Replica
	ring    *farRing
	host    *simulator.Host
	self    *ring.Node
	coord   *Coordinator
	has     map[string]bool
	hinted  map[string]bool // the writes that the coordinator keeps for this node
	refusal error
	epochs  map[uint64]bool
	relays  int // the relayed writes that it was sent
}

func newFarRing(seed uint64, near, far int) *farRing {
	r := &farRing{world: simulator.New(seed), table: &schema.Table{ID: schema.UUID{1}}, value: make([]byte, farValue)}
	r.world.Faults = simulator.Faults{MinDelay: 100 * time.Microsecond, MaxDelay: time.Millisecond}
	var members []*ring.Node
	for i := range near + far {
		h := r.world.AddHost(netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", i+1)))
		x := &ring.Node{ID: schema.UUID{byte(i + 1)}, Internode: h.Addr(), DC: "near", Rack: "r", Tokens: []token.Token{token.Murmur3{}.Random(h.Rand())}}
		if i >= near {
			x.DC = "far"
		}
		n := &farNode{ring: r, host: h, self: x, has: map[string]bool{}, hinted: map[string]bool{}, epochs: map[uint64]bool{}}
		members, r.nodes = append(members, x), append(r.nodes, n)
		n.start()
	}
	s, _ := ring.ParseStrategy(map[string]string{"class": "NetworkTopologyStrategy", "near": fmt.Sprint(near), "far": fmt.Sprint(far)})
	r.placement = ring.NewPlacement(ring.New(members), s, members[0])
	r.placement.Epoch = 7
	r.write(cql.All) // sends the probes
	r.world.Run(5 * time.Second)
	r.crossed = 0
	return r
}

func (n *farNode) start() {
	n.coord = newCoordinator(rig{Self: n.self, Replica: n, Net: n, Clock: n.host, Hints: n, Draw: n.host.Rand().Int64N})
	n.coord.Serve(n.host, func(f func()) { f() })
	n.host.Handle(messaging.Write, func(q *messaging.Request, reply func([]byte, error)) {
		n.epochs[q.Epoch] = true
		reply(nil, unsynced.Wait(n.Apply(n.ring.decode(q.Body))))
	})
}

func (r *farRing) decode(b []byte) []request.Mutation {
	ms, err := request.DecodeMutations(b, func(schema.UUID) *schema.Table { return r.table })
	if err != nil {
		panic(err)
	}
	return ms
}

func (r *farRing) at(addr netip.AddrPort) *farNode { return r.nodes[addr.Addr().As4()[3]-1] }

func (n *farNode) Apply(ms []request.Mutation) (unsynced.Sync, error) {
	if n.refusal == nil {
		n.has[string(ms[0].Key)] = true
	}
	return nil, n.refusal
}

func (n *farNode) Keep(x *ring.Node, mutations []byte, _ time.Time) bool {
	n.ring.at(x.Internode).hinted[string(n.ring.decode(mutations)[0].Key)] = true
	return true
}

func (n *farNode) Save(done func(bool)) { done(true) }

func (n *farNode) NoteLastCopy() {}

// Alive never notices a fault.
func (n *farNode) Alive(*ring.Node) bool { return true }

// Call delays what crosses the link, and counts it.
func (n *farNode) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	r, there := n.ring, farTripTime/2
	if r.at(to).self.DC == n.self.DC {
		n.host.Call(to, m, done)
		return
	}
	if n.self.DC == "near" {
		r.crossed += len(m.Body)
		if m.Verb == messaging.Relay && len(m.Body) > 0 {
			r.at(to).relays++
		}
		queued := max(r.linkFree.Sub(r.world.Now()), 0) + time.Duration(len(m.Body))*r.byteTime
		r.linkFree, there = r.world.Now().Add(queued), there+queued
	}
	m.Timeout -= there + farTripTime/2
	n.host.AfterFunc(there, func() {
		if done == nil {
			n.host.Call(to, m, nil)
			return
		}
		n.host.Call(to, m, func(b []byte, err error) { n.host.AfterFunc(farTripTime/2, func() { done(b, err) }) })
	})
}

// start begins a write of a new key.
func (r *farRing) start(c *Coordinator, cl cql.Consistency, done func(key string, err error)) {
	r.writes++
	key := fmt.Append(nil, r.writes)
	var b request.Builder
	b.Reset(r.table, key, token.Murmur3{}.Token(key))
	b.Row(nil)
	b.Cell(row.Cell{Column: 1, Value: r.value, Timestamp: 1, Local: row.NoLocal})
	c.StartWrite(r.placement, []request.Mutation{b.Mutation()}, cl, cql.WriteSimple, func(err error) { done(string(key), err) })
}

// write makes a write, and returns how many round trips over the link the client has waited for.
func (r *farRing) write(cl cql.Consistency) (trips int, err error) {
	begun, ended := r.world.Now(), false
	r.start(r.nodes[0].coord, cl, func(_ string, result error) { err, ended = result, true })
	r.world.RunUntil(time.Minute, func() bool { return ended })
	return int(r.world.Now().Sub(begun) / farTripTime), err
}

// copies lets the writes end, and returns how often they have crossed the link since the last call.
func (r *farRing) copies() int {
	r.world.Run(5 * time.Second)
	n := r.crossed / farValue
	r.crossed = 0
	return n
}

// TestWriteCrossesOnce checks the bytes and the round trips of each level, also beside a far replica that is silent.
func TestWriteCrossesOnce(t *testing.T) {
	for cl, want := range map[cql.Consistency]int{cql.One: 0, cql.LocalQuorum: 0, cql.Quorum: 1, cql.EachQuorum: 1, cql.All: 1} {
		r := newFarRing(1, 3, 3)
		for range 30 {
			if trips, err := r.write(cl); err != nil || trips != want {
				t.Errorf("%v: %v after %d round trips", cl, err, trips)
			}
		}
		if copies := r.copies(); copies != 30 {
			t.Errorf("%v: 30 writes have crossed %d times", cl, copies)
		}
		for _, n := range r.nodes[1:] {
			if len(n.has) != r.writes || len(n.hinted) > 0 || !slices.Equal(slices.Collect(maps.Keys(n.epochs)), []uint64{7}) {
				t.Errorf("%v: %v has %d of %d writes, of the epochs %v, and %d hints", cl, n.self.Internode, len(n.has), r.writes, n.epochs, len(n.hinted))
			}
		}
	}
}

// TestTwoFarDataCenters checks that each far data center gets its own route, although both follow the same bytes.
func TestTwoFarDataCenters(t *testing.T) {
	r := newFarRing(1, 1, 4)
	var members []*ring.Node
	for i, n := range r.nodes {
		n.self.DC, members = []string{"near", "far", "third", "far", "third"}[i], append(members, n.self)
	}
	s, _ := ring.ParseStrategy(map[string]string{"class": "NetworkTopologyStrategy", "near": "1", "far": "2", "third": "2"})
	r.placement = ring.NewPlacement(ring.New(members), s, members[0])
	for range 10 {
		if trips, err := r.write(cql.All); err != nil || trips != 1 {
			t.Errorf("%v after %d round trips", err, trips)
		}
	}
	if copies := r.copies(); copies != 20 {
		t.Errorf("10 writes have crossed %d times", copies)
	}
}

// TestSilentForwarder checks that a paused or dead far node delays at most the first write that it should forward.
func TestSilentForwarder(t *testing.T) {
	for name, fault := range map[string]func(*simulator.Host){"paused": func(h *simulator.Host) { h.Pause(time.Hour) }, "dead": (*simulator.Host).Crash} {
		r := newFarRing(1, 3, 3)
		fault(r.nodes[3].host)
		delayed := 0
		for range 30 {
			trips, err := r.write(cql.EachQuorum)
			if err != nil || trips > 3 {
				t.Errorf("%s: %v after %d round trips", name, err, trips)
			}
			delayed += min(trips-1, 1)
		}
		if copies := r.copies(); delayed != 1 || name == "paused" && copies > 32 {
			t.Errorf("%s: %d of 30 writes were delayed, and they have crossed %d times", name, delayed, copies)
		}
		if got := []int{len(r.nodes[3].hinted), len(r.nodes[4].hinted), len(r.nodes[5].hinted)}; !slices.Equal(got, []int{30, 0, 0}) {
			t.Errorf("%s: hints %v", name, got)
		}
	}
}

// TestForwarderWithoutReplicas checks that replicas get a write although the forwarder cannot reach them.
func TestForwarderWithoutReplicas(t *testing.T) {
	r := newFarRing(1, 1, 3)
	for _, a := range r.nodes[1:] {
		for _, b := range r.nodes[1:] {
			r.world.Cut(a.host, b.host)
		}
	}
	if trips, err := r.write(cql.All); err != nil || trips > 3 {
		t.Errorf("%v after %d round trips", err, trips)
	}
}

// TestRelayedFailure checks that an error names the replica that has failed, and not its forwarder.
func TestRelayedFailure(t *testing.T) {
	r := newFarRing(1, 1, 3)
	r.nodes[2].refusal = &messaging.Failure{Reason: cql.ReasonIncompatibleSchema}
	for range 10 {
		trips, err := r.write(cql.All)
		if err == nil || trips != 1 || !strings.HasSuffix(err.Error(), "1 failures: INCOMPATIBLE_SCHEMA from /127.0.0.3:7000") {
			t.Errorf("%v after %d round trips", err, trips)
		}
	}
}

// TestRelayOnFullLink checks that writes for which no client waits are not sent again only because the link is slow.
func TestRelayOnFullLink(t *testing.T) {
	r := newFarRing(1, 1, 3)
	r.byteTime = 2 * time.Microsecond
	for range 70 { // the last one takes 1.6 seconds
		r.write(cql.LocalOne)
	}
	if copies := r.copies(); copies != 70 || len(r.nodes[1].hinted) > 0 {
		t.Errorf("70 writes have crossed %d times, and left %d hints", copies, len(r.nodes[1].hinted))
	}
}

// TestTracedWriteIsDirect checks that each replica of a traced write is asked by the coordinator, which gets its events.
func TestTracedWriteIsDirect(t *testing.T) {
	r := newFarRing(1, 1, 3)
	traced := r.nodes[0].coord.With(func(x Replica) Replica { return x }, func(x Network) Network { return x }).Within(time.Second)
	r.start(traced, cql.All, func(string, error) {})
	if copies := r.copies(); copies != 3 {
		t.Errorf("%d requests", copies)
	}
}

// TestRelayFaults writes at all levels while far nodes crash, pause, are cut off and rolled back, and messages are lost
// and doubled. An acknowledged write must be on as many replicas as its level says. In the end each replica must have
// each write or a hint, and the coordinator must wait for nothing.
func TestRelayFaults(t *testing.T) {
	for seed := range simulator.Seeds(t, 30) {
		far := 2 + int(seed%3)
		r := newFarRing(seed, 2, far)
		w, random, c := r.world, r.world.Rand(), r.nodes[0].coord
		w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.1, random.Float64()*0.05
		r.value = []byte{1}
		answers := 1
		for at := time.Duration(0); at < 20*time.Second; at += time.Duration(random.IntN(200)) * time.Millisecond {
			cl := []cql.Consistency{cql.LocalOne, cql.Quorum, cql.EachQuorum, cql.All}[random.IntN(4)]
			w.After(at, func() {
				r.start(c, cl, func(key string, err error) {
					answers++
					have := func(nodes []*farNode) int {
						return len(slices.DeleteFunc(slices.Clone(nodes), func(n *farNode) bool { return !n.has[key] }))
					}
					if err == nil && (have(r.nodes) < r.placement.BlockFor(cl, "near") || cl == cql.EachQuorum && have(r.nodes[2:]) <= far/2) {
						t.Errorf("seed %d: %v is acknowledged with %d copies", seed, cl, have(r.nodes))
					}
				})
			})
		}
		for at := time.Duration(0); at < 20*time.Second; at += time.Duration(random.IntN(1500)) * time.Millisecond {
			w.After(at, func() {
				switch n, kind := r.nodes[2+random.IntN(far)], random.IntN(6); {
				case !n.host.Up():
					n.host.Restart()
					n.start()
				case kind == 0:
					n.host.Crash()
				case kind == 1:
					n.host.Pause(time.Duration(random.IntN(3000)) * time.Millisecond)
				case kind == 2:
					w.Cut(n.host, r.nodes[random.IntN(len(r.nodes))].host)
				default:
					w.Heal()
				}
			})
		}
		w.Run(30 * time.Second)
		relays := 0
		for _, n := range r.nodes {
			relays += n.relays
			if maps.Copy(n.has, n.hinted); len(n.has) != r.writes {
				t.Errorf("seed %d: %v has or will get %d of %d writes", seed, n.self.Internode, len(n.has), r.writes)
			}
		}
		if flying := c.Depart().Load() - 1; answers != r.writes || flying != 0 || relays == 0 {
			t.Errorf("seed %d: %d answers to %d writes, %d relayed, %d still flying", seed, answers, r.writes, relays, flying)
		}
		for ticket := range c.relays.open.Range {
			t.Errorf("seed %d: relay %v is still open", seed, ticket)
		}
	}
}

// FuzzRoute checks that a route either is refused, or means the same after it was encoded again.
func FuzzRoute(f *testing.F) {
	f.Add((&route{messaging.Write, 7, []stop{{schema.UUID{1}, netip.MustParseAddrPort("127.0.0.1:7000")}, {}}}).append([]byte("write")))
	f.Add([]byte{255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, b []byte) {
		write, r, err := decodeRoute(b)
		if err != nil {
			return
		}
		again, same, err := decodeRoute(r.append(write))
		if err != nil || !slices.Equal(again, write) || same.ticket != r.ticket || !slices.Equal(same.stops, r.stops) {
			t.Errorf("%+v became %+v: %v", r, same, err)
		}
	})
}

func (*farNode) Check([]request.Mutation) error { return nil }
