package clock

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// box is a simulated machine with a node's clock.
type box struct {
	*Clock
	host   *simulator.Host
	offset time.Duration // of its wall clock
	past   Past
}

type boxes struct {
	*simulator.World
	t   *testing.T
	all []*box
}

// newBoxes starts a node for each offset.
func newBoxes(t *testing.T, seed uint64, offsets ...time.Duration) *boxes {
	w := &boxes{World: simulator.New(seed), t: t}
	w.Faults = simulator.Faults{MinDelay: time.Millisecond, MaxDelay: 80 * time.Millisecond}
	for _, d := range offsets {
		w.add(d)
	}
	for _, b := range w.all {
		w.start(b)
	}
	w.Run(3 * time.Second)
	return w
}

func (w *boxes) add(offset time.Duration) *box {
	b := &box{host: w.AddHost(netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", len(w.all)+1))), offset: offset}
	w.all = append(w.all, b)
	return b
}

func (w *boxes) peersOf(b *box) (peers []Peer) {
	for i, x := range w.all {
		if x != b {
			peers = append(peers, Peer{schema.UUID{byte(i + 1)}, x.host.Addr(), x.host.Up()})
		}
	}
	return peers
}

func (w *boxes) start(b *box) {
	b.Clock = New(Options{Now: w.Now, Wall: func() time.Time { return w.Now().Add(b.offset) }, Past: b.past, Member: len(w.all) > 1})
	b.host.Handle(messaging.ReadClock, b.Serve)
	watch := &Watch{Clock: b.Clock, Env: b.host, Peers: func() []Peer { return w.peersOf(b) }, Looked: func() {}}
	watch.Start(func() {})
}

// use saves the clock as Keep does, after something was written.
func (b *box) use() (timestamp, count int64) {
	timestamp, count = b.Timestamp(), b.Count()
	select {
	case <-b.unsaved:
		b.past = b.Clock.past()
	default:
	}
	return timestamp, count
}

// reboot kills a node, and starts it after a while with another clock.
func (w *boxes) reboot(b *box, down, offset time.Duration) {
	b.host.Crash()
	w.Run(down)
	b.offset = offset
	b.host.Restart()
	w.start(b)
}

// expect checks a reading against the true time plus an offset.
func (w *boxes) expect(what string, got time.Time, offset time.Duration) {
	w.t.Helper()
	if d := got.Sub(w.Now().Add(offset)); d.Abs() > time.Second {
		w.t.Errorf("%s is %v off", what, d)
	}
}

func (w *boxes) expectWarning(b *box, part string) {
	w.t.Helper()
	all := b.Warnings(w.peersOf(b))
	if found := slices.ContainsFunc(all, func(x Warning) bool { return strings.Contains(x.Text, part) }); found != (part != "") {
		w.t.Errorf("want a warning with %q: %q", part, all)
	}
}

func TestRightClocks(t *testing.T) {
	w := newBoxes(t, 1, 0, 300*time.Millisecond, -300*time.Millisecond)
	for range 100 {
		w.Run(700 * time.Millisecond)
		for _, b := range w.all {
			w.expectWarning(b, "")
			if wall := b.Wall(); !b.Trusted().Equal(wall.Truncate(time.Microsecond)) || b.Timestamp() != wall.UnixMicro() {
				t.Fatalf("the wall clock says %v, and the node trusts %v", wall, b.Trusted())
			}
		}
	}
}

func TestAheadOfPeers(t *testing.T) {
	for _, offsets := range [][]time.Duration{{day, 0}, {day, 0, 0}, {day, day, 0, 0, 0}} {
		w := newBoxes(t, 1, offsets...)
		fast, right := w.all[0], w.all[len(offsets)-1]
		w.expect("the earliest time", fast.Earliest(), 0)
		w.expectWarning(fast, "24.0 hours ahead of the cluster's")
		w.expectWarning(right, "127.0.0.1:7000 is 24.0 hours ahead")
		fast.Timestamp()
		fast.offset = 0
		w.Run(3 * time.Second)
		w.expect("a timestamp after the correction", time.UnixMicro(fast.Timestamp()), 0)
		if len(offsets) < 5 {
			w.expectWarning(fast, "")
		}
	}
}

func TestBehindPeers(t *testing.T) {
	w := newBoxes(t, 1, -time.Hour, 0, 0)
	slow := w.all[0]
	w.expectWarning(slow, "60.0 minutes behind the cluster's")
	w.expect("a timestamp", time.UnixMicro(slow.TimestampAt(slow.Wall().UnixMicro())), 0)
	w.expect("the earliest time", slow.Earliest(), -time.Hour)
	if _, deletedAt := slow.Request(w.Now()); deletedAt < w.Now().Unix()-2 {
		t.Errorf("tombstones are %d s early", w.Now().Unix()-deletedAt)
	}
	slow.offset = 0 // a jump ahead, which the peers confirm
	w.Run(3 * time.Second)
	w.expectWarning(slow, "")
}

// TestLowest checks that the right one of two nodes knows how early the other one's tombstones are.
func TestLowest(t *testing.T) {
	w := newBoxes(t, 1, 0, -800*time.Millisecond)
	if at, known := w.all[0].Lowest(); !known || w.Now().Sub(at) < 700*time.Millisecond {
		t.Errorf("%v before the true time, %t", w.Now().Sub(at), known)
	}
}

func TestJumpAhead(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		w := newBoxes(t, 1, make([]time.Duration, nodes)...)
		b := w.all[0]
		for _, x := range w.all {
			x.offset = year
		}
		w.expect("the earliest time, at once", b.Earliest(), 0)
		if w.Run(time.Minute); nodes > 1 {
			w.start(w.add(year)) // it cannot know, and confirms nothing
		}
		w.Run(time.Minute)
		b.use()
		w.reboot(b, time.Minute, year)
		if nodes == 1 {
			w.Run(time.Hour)
		}
		w.Run(3 * time.Second)
		w.expect("the earliest time", b.Earliest(), 0)
		w.expectWarning(b, "has jumped")
		b.Timestamp()
		b.offset = 0
		w.expect("a timestamp after the correction", time.UnixMicro(b.TimestampAt(b.Wall().UnixMicro())), 0)
	}
}

func TestJumpIsAccepted(t *testing.T) {
	for name, settle := range map[string]func(*boxes){
		"by time":         func(w *boxes) { w.Run(day + time.Minute) },
		"by the operator": func(w *boxes) { w.all[0].Accept() },
	} {
		w := newBoxes(t, 1, 0)
		w.all[0].offset = year
		w.Run(2 * time.Second)
		settle(w)
		w.expect("the earliest time, "+name, w.all[0].Earliest(), year)
		w.expectWarning(w.all[0], "")
	}
}

// TestLongAbsence boots a single node with a date a year ahead. It removes nothing by that date until it has run for a day in all.
func TestLongAbsence(t *testing.T) {
	for name, settle := range map[string]func(*boxes){
		"by time":         func(w *boxes) { w.Run(day/2 + time.Minute) },
		"by the operator": func(w *boxes) { w.all[0].Accept() },
	} {
		w := newBoxes(t, 1, 0)
		b := w.all[0]
		b.use()
		w.reboot(b, 0, 9*day)
		w.expect("after a short absence, the time of removals", b.Removable(), 9*day)
		b.past = b.Clock.past()
		for range 2 {
			w.reboot(b, 0, year)
			w.Run(day / 4)
			w.expect("the time of removals", b.Removable(), 9*day)
			w.expect("the earliest time", b.Earliest(), year)
			w.expectWarning(b, "")
			b.past = b.Clock.past()
		}
		settle(w)
		w.expect("the time of removals, "+name, b.Removable(), year)
	}
}

func TestPeersEndDoubt(t *testing.T) {
	w := newBoxes(t, 1, year, year)
	b := w.all[0]
	b.past = Past{Own: w.Now().UnixMicro()}
	w.reboot(b, 0, year)
	w.Run(time.Minute)
	w.expect("the time of removals", b.Removable(), year)
}

func TestBootIn1970(t *testing.T) {
	w := newBoxes(t, 1, 0)
	b := w.all[0]
	last, _ := b.use()
	for range 3 {
		w.reboot(b, time.Hour, time.Unix(10, 0).Sub(w.Now().Add(time.Hour)))
		w.expectWarning(b, "behind the node's own past")
		for range 20 {
			at, _ := b.use()
			if at <= last {
				t.Fatalf("the timestamp %d follows %d", at, last)
			}
			last = at
			w.Run(time.Second)
		}
	}
	fresh := newBoxes(t, 1, time.Unix(10, 0).Sub(simulator.Start))
	fresh.expectWarning(fresh.all[0], "the year 1970")
}

// TestUnheardMember checks that a member which boots with a fast clock does not go by it while its peers are down.
func TestUnheardMember(t *testing.T) {
	w := newBoxes(t, 1, 0, 0)
	w.all[0].use()
	w.all[1].host.Crash()
	w.reboot(w.all[0], 0, year)
	w.Run(time.Minute)
	w.expect("the earliest time", w.all[0].Earliest(), 0)
}

// TestCountsGoUp steps, corrects and accepts clocks, and kills nodes.
func TestCountsGoUp(t *testing.T) {
	offsets := []time.Duration{0, 0, 0, 3 * time.Second, -3 * time.Second, time.Hour, -time.Hour, year, -56 * year}
	for seed := range uint64(50) {
		w := newBoxes(t, seed, make([]time.Duration, 1+seed%4)...)
		r, last := w.Rand(), make([]int64, len(w.all))
		for range 200 {
			switch b := w.all[r.IntN(len(w.all))]; r.IntN(12) {
			case 0:
				b.offset = offsets[r.IntN(len(offsets))]
			case 1:
				w.reboot(b, time.Duration(r.IntN(3000))*time.Millisecond, offsets[r.IntN(len(offsets))])
			case 2:
				b.Accept()
			}
			w.Run(time.Duration(r.IntN(2000)) * time.Millisecond)
			for i, b := range w.all {
				_, count := b.use()
				if count <= last[i] {
					t.Fatalf("seed %d: the count %d follows %d", seed, count, last[i])
				}
				last[i] = count
			}
		}
	}
}

func FuzzReport(f *testing.F) {
	f.Add(report{1, 2, 3, 4, true}.append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, ok := decodeReport(b)
		if again, _ := decodeReport(r.append(nil)); ok && again != r {
			t.Errorf("%+v comes back as %+v", r, again)
		}
	})
}

func BenchmarkRequest(b *testing.B) {
	c, now := New(Options{}), time.Now()
	b.ReportAllocs()
	for b.Loop() {
		c.Request(now)
	}
}
