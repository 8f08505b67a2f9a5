package health

import (
	"net/netip"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/stall"
)

// group is some monitors in the simulator. Each tick gives them the same progress and liveness for all their peers.
type group struct {
	*simulator.World
	monitors []*Monitor
	progress messaging.Progress
	down     bool
	// first is what the first node observes besides its peers, and epochs are those that the other nodes have.
	first  Observation
	epochs Epochs
}

func newGroup(size byte) *group {
	r := &group{World: simulator.New(1), first: Observation{HearsLeader: true, Timeout: 2 * time.Second}}
	for i := range size {
		epochs := func() Epochs { return [...]Epochs{{}, r.epochs}[min(i, 1)] }
		r.monitors = append(r.monitors, New(r.AddHost(netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, i + 1}), 7000)), epochs))
	}
	return r
}

// run lets some time pass, and returns the verdict of the first node.
func (r *group) run(d time.Duration) *Verdict {
	for range d / Interval {
		for i, m := range r.monitors {
			o := &Observation{HearsLeader: true}
			if i == 0 {
				*o = r.first
			}
			for j, h := range r.Hosts() {
				if j != i {
					o.Peers = append(o.Peers, Peer{Address: h.Addr(), Up: !r.down, SameDC: true, Progress: r.progress})
				}
			}
			m.Tick(o)
		}
		r.Run(Interval)
	}
	return r.monitors[0].Verdict()
}

func TestHealthyRingSendsNothing(t *testing.T) {
	r := newGroup(3)
	r.progress = messaging.Progress{Answered: 100, Waiting: 400 * time.Millisecond, Distance: 300 * time.Millisecond}
	if r.run(time.Minute); r.Hosts()[0].Sent() != 0 {
		t.Errorf("a node has sent %d messages to distant peers that answer", r.Hosts()[0].Sent())
	}
}

// TestBusyLink checks that late probes cause suspicion only when requests do not advance either.
func TestBusyLink(t *testing.T) {
	r := newGroup(3)
	r.Faults.PerByte = 50 * time.Microsecond // probes are late, and reports are punctual
	r.progress = messaging.Progress{Answered: 100, Waiting: time.Second, DataWaiting: time.Second}
	if v := r.run(time.Minute); v.Fault != "" || len(v.Suspects) > 0 {
		t.Errorf("on busy links: %+v", v)
	}
	r.progress.Answered = 0
	if v := r.run(time.Minute); len(v.Suspects) != 2 || v.Unready || v.Refusing {
		t.Errorf("when all links of all nodes are stuck: %+v", v)
	}
}

// TestCutOff checks that a node without witnesses is unready only for a while after requests have failed, and that it refuses nothing when
// its links come back.
func TestCutOff(t *testing.T) {
	r := newGroup(3)
	r.Partition(r.Hosts()[0])
	r.progress.Waiting = time.Second
	r.run(3 * time.Second)
	r.down = true
	if v := r.run(10 * time.Second); v.Unready {
		t.Errorf("before any request has failed: %+v", v)
	}
	r.first.Failed = true
	if v := r.run(time.Minute); !v.Unready || v.Refusing {
		t.Errorf("after a minute: %+v", v)
	}
	if v := r.run(cutOffTime); v.Unready {
		t.Errorf("after three minutes: %+v", v)
	}
	r.Heal()
	r.down, r.progress.Waiting = false, 0
	for i := range 20 {
		if v := r.run(Interval); v.Unready || v.RoundTrip > time.Second {
			t.Fatalf("%d ticks after the links came back: %+v", i, v)
		}
	}
}

// TestElection checks a restarted node whose peers still remember their leader. It must let a schema change wait for the next leader.
func TestElection(t *testing.T) {
	r := newGroup(3)
	r.first.HearsLeader = false
	if v := r.run(5 * time.Second); v.Fault == "" || v.Unready || v.RefusingSchema {
		t.Errorf("before any request has failed: %+v", v)
	}
	r.first.Failed = true
	if v := r.run(Interval); !v.RefusingSchema || v.Refusing {
		t.Errorf("after a request has failed: %+v", v)
	}
	r.first.HearsLeader = true
	if v := r.run(Interval); v.Unready || v.RefusingSchema {
		t.Errorf("with a leader: %+v", v)
	}
}

// TestProbeBudget lets the requests to all peers be late.
func TestProbeBudget(t *testing.T) {
	r, probes := newGroup(24), 0
	for _, h := range r.Hosts() {
		h.Handle(messaging.Probe, func(_ *messaging.Request, reply func([]byte, error)) { probes++; reply(nil, nil) })
	}
	r.progress.Waiting = time.Second
	r.run(5 * time.Second)
	r.progress.Waiting = 0
	if r.run(10 * time.Second); probes == 0 || probes > 24*5*8 {
		t.Errorf("24 nodes have sent %d probes for a delay of five seconds", probes)
	}
}

// TestOverloadedMachine checks that a node whose own ticks are late blames neither its peers nor itself.
func TestOverloadedMachine(t *testing.T) {
	r := newGroup(3)
	r.Faults.PerByte, r.first.Failed = 20*time.Microsecond, true
	r.progress = messaging.Progress{Waiting: time.Second, DataWaiting: time.Second}
	for range 100 {
		r.Run(slack)
		if v := r.run(Interval); v.Fault != "" || len(v.Suspects) > 0 {
			t.Fatalf("%+v", v)
		}
	}
}

func TestShed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		hung := true
		handle := Shed(func() bool { return hung }, func(*messaging.Request, func([]byte, error)) {})
		send := func(when string, want int) {
			refused := 0
			for range 1000 {
				handle(&messaging.Request{Deadline: time.Now().Add(time.Second)}, func([]byte, error) { refused++ })
			}
			if refused != want {
				t.Errorf("%s, %d requests were refused", when, refused)
			}
		}
		send("before any request is overdue", 0)
		time.Sleep(2 * time.Second)
		send("behind overdue requests", 1000)
		hung = false
		send("on a sound disk", 0)
	})
}

// TestBehindIsFoundInOneInterval checks the time for which a schema change waits for a sick node.
func TestBehindIsFoundInOneInterval(t *testing.T) {
	r := newGroup(3)
	r.first.Disk = stall.Status{Fault: "its log hangs", LogStalled: true, Stopped: true}
	if v := r.run(5 * time.Second); !v.Unready || v.Behind {
		t.Fatalf("before the change: %+v", v)
	}
	for _, r.epochs = range []Epochs{{1, 0}, {2, 2}} {
		if v := r.run(Interval); !v.Behind || v.Refusing != (r.epochs.Vital > 0) {
			t.Errorf("behind %+v: %+v", r.epochs, v)
		}
	}
}

// TestClosedConnectionIsNotLate checks that a probe whose connection closes does not count as silence, unless the link was late already.
func TestClosedConnectionIsNotLate(t *testing.T) {
	sent := time.Unix(1, 0)
	for _, c := range []struct {
		err        error
		lateProbes uint32
		silence    time.Duration
	}{{messaging.ErrLost, 0, 0}, {messaging.ErrLost, 1, time.Second}, {messaging.ErrTimeout, 0, time.Second}} {
		p := &peer{probing: true, probeSent: sent, unanswered: sent, lateProbes: c.lateProbes}
		p.takeProbe(sent, sent.Add(time.Millisecond), c.err)
		if got := p.silence(sent.Add(time.Second)); got != c.silence {
			t.Errorf("%+v: the silence lasts %v", c, got)
		}
	}
}
