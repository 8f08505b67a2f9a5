package health

import (
	"net/netip"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/stall"
)

// trio is three monitors in the simulator. Each tick gives them the same progress and liveness for all their peers.
type trio struct {
	*simulator.World
	monitors []*Monitor
	progress messaging.Progress
	down     bool
	// disk is the state of the first node's disk, and epoch is the epoch of the other nodes.
	disk  stall.Status
	epoch uint64
}

func newTrio() *trio {
	r := &trio{World: simulator.New(1)}
	for i := range byte(3) {
		epoch := func() uint64 { return r.epoch * uint64(min(i, 1)) }
		r.monitors = append(r.monitors, New(r.AddHost(netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, i + 1}), 7000)), epoch))
	}
	return r
}

// run lets some time pass, and returns the verdict of the first node.
func (r *trio) run(d time.Duration) *Verdict {
	for range d / Interval {
		for i, m := range r.monitors {
			o := &Observation{HearsLeader: true, Epoch: r.epoch}
			if i == 0 {
				o.Disk, o.Epoch = r.disk, 0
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
	r := newTrio()
	r.progress = messaging.Progress{Answered: 100, Waiting: 400 * time.Millisecond, Distance: 300 * time.Millisecond}
	if r.run(time.Minute); r.Hosts()[0].Sent() != 0 {
		t.Errorf("a node has sent %d messages to distant peers that answer", r.Hosts()[0].Sent())
	}
}

// TestBusyLink checks that late probes cause suspicion only when requests do not advance either.
func TestBusyLink(t *testing.T) {
	r := newTrio()
	r.Faults.PerByte = 50 * time.Microsecond // probes are late, and reports are punctual
	r.progress = messaging.Progress{Answered: 100, Waiting: time.Second}
	if v := r.run(time.Minute); v.Fault != "" || len(v.Suspects) > 0 {
		t.Errorf("on busy links: %+v", v)
	}
	r.progress.Answered = 0
	if v := r.run(time.Minute); len(v.Suspects) != 2 || v.Unready || v.Refusing {
		t.Errorf("when all links of all nodes are stuck: %+v", v)
	}
}

// TestCutOff checks that a node without witnesses becomes ready again, and that it refuses nothing when its links come back.
func TestCutOff(t *testing.T) {
	r := newTrio()
	r.Partition(r.Hosts()[0])
	r.progress.Waiting = time.Second
	r.run(3 * time.Second)
	r.down = true
	if v := r.run(time.Minute); !v.Unready || v.Refusing {
		t.Errorf("after a minute: %+v", v)
	}
	if v := r.run(cutOffTime); v.Unready {
		t.Errorf("after three minutes: %+v", v)
	}
	r.Heal()
	r.down, r.progress.Waiting = false, 0
	for i := range 20 {
		if v := r.run(Interval); v.Refusing {
			t.Fatalf("%d ticks after the links came back: %+v", i, v)
		}
	}
}

func TestShed(t *testing.T) {
	hung, held, refused := true, 0, 0
	handle := Shed(func() bool { return hung }, func(*messaging.Request, func([]byte, error)) { held++ })
	send := func() {
		for range 1000 {
			handle(&messaging.Request{}, func([]byte, error) { refused++ })
		}
	}
	if send(); held != stuckBytes/goroutineBytes || held+refused != 1000 {
		t.Errorf("on a hung disk, %d requests wait and %d were refused", held, refused)
	}
	hung, refused = false, 0
	if send(); refused > 0 {
		t.Errorf("on a sound disk, %d requests were refused", refused)
	}
}

// TestBehindIsFoundInOneInterval checks the time for which a schema change waits for a sick node.
func TestBehindIsFoundInOneInterval(t *testing.T) {
	r := newTrio()
	r.disk = stall.Status{Fault: "its log hangs", LogStalled: true}
	if v := r.run(5 * time.Second); !v.Unready || v.Refusing {
		t.Fatalf("before the change: %+v", v)
	}
	r.epoch++
	if v := r.run(Interval); !v.Refusing {
		t.Errorf("after the change: %+v", v)
	}
}
