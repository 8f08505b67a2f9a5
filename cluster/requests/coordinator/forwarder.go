package coordinator

import (
	"math"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
)

// A forwarder is the coordinator's state for a node in another data center. Such a node can forward writes to the other replicas in its
// data center. The node is used for that only after it has answered a probe, which is an empty Relay request. So a node that is silent
// gets no writes to forward.
type forwarder struct {
	mu sync.Mutex // guards the rest
	// This flag is set when the node has answered a probe. It is cleared when the node refuses a relayed write or falls silent.
	trusted bool
	took    time.Duration // the moving average of its round trips
	last    time.Time     // when the node last sent an answer or a report
	probeAt time.Time     // the earliest time of the next probe
}

const (
	// probeEvery is the pause between two probes of a forwarder that is silent or slow.
	probeEvery = time.Second
	// evenTrip is a tolerance for comparing the round trips of the nodes that forward writes. Such a node counts as slow if its round trip
	// is longer than 1.25 times the shortest round trip, plus evenTrip.
	evenTrip = 5 * time.Millisecond
	// spareTime and byteTime set how long the coordinator waits for the results of a write that was forwarded in another data center. The
	// wait is two round trips, plus spareTime, plus byteTime for each byte of the write.
	spareTime, byteTime = 50 * time.Millisecond, time.Microsecond
)

// pickForwarder chooses a node to forward a write within another data center. It takes the first of the given nodes that has answered a
// probe and is not slow. The result "at" is that node's position in the list. The result "picked" is that node's state, or nil if no node
// qualifies. The nodes that do not qualify are probed, so that they can qualify later.
func (c *Coordinator) pickForwarder(nodes []*ring.Node) (at int, picked *forwarder) {
	var room [8]*forwarder // usually large enough, which saves an allocation
	all, best := room[:0], time.Duration(math.MaxInt64/2)
	for _, n := range nodes {
		known, ok := c.relays.forwarders.Load(n.Internode)
		if !ok {
			known, _ = c.relays.forwarders.LoadOrStore(n.Internode, new(forwarder))
		}
		f := known.(*forwarder)
		if took, trusted := f.state(); trusted {
			best = min(best, took)
		}
		all = append(all, f)
	}
	for i, f := range all {
		if took, trusted := f.state(); !trusted || took > best+best/4+evenTrip {
			c.probe(nodes[i], f)
		} else if picked == nil && !c.Suspect(nodes[i]) {
			at, picked = i, f
		}
	}
	return at, picked
}

// This method asks a node whether the node forwards writes, and measures the round trip. It does nothing if the node was asked a moment
// ago.
func (c *Coordinator) probe(n *ring.Node, f *forwarder) {
	begun := c.clock.Now()
	f.mu.Lock()
	due := !begun.Before(f.probeAt)
	if due {
		f.probeAt = begun.Add(probeEvery)
	}
	f.mu.Unlock()
	if !due {
		return
	}
	c.Call(n, messaging.Message{Verb: messaging.Relay, Timeout: c.timeouts.Load().Write}, func(_ []byte, err error) {
		if err == nil {
			now := c.clock.Now()
			f.mu.Lock()
			defer f.mu.Unlock()
			f.trusted, f.took, f.last = true, now.Sub(begun), now
		}
	})
}

func (f *forwarder) state() (took time.Duration, trusted bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.took, f.trusted
}

// This method returns how long the coordinator waits for the results of a relayed write of the given size. After that time the write
// counts as overdue.
func (f *forwarder) patience(bytes int) time.Duration {
	took, _ := f.state()
	return 2*took + spareTime + time.Duration(bytes)*byteTime
}

// answered notes the round trip of a relayed write.
func (f *forwarder) answered(now time.Time, took time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.took, f.last = f.took+(took-f.took)/4, now
}

// This method records that the forwarder has just reported a replica's result.
func (f *forwarder) heard(now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last = now
}

// silentSince reports whether the forwarder has sent neither an answer nor a report since the given time.
func (f *forwarder) silentSince(at time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.last.After(at)
}

// This method stops the use of this forwarder until the forwarder has answered a probe.
func (f *forwarder) distrust() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.trusted = false
}
