package repair

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// window limits how many jobs a repair runs at once. A job repairs one subrange. While all nodes have short round trips, one job runs for
// each thread. With a distant node, enough jobs run to keep the link full. The limit then grows until answers queue up. A queue is
// detected when an answer is delayed by more than one extra round trip.
type window struct {
	threads int
	// most is the upper limit for the window's size, in bytes. If it is 0, the repair treats all nodes as if they had short round trips.
	most int64
	// own is a semaphore that limits how many requests for checksums the local replica works on at once.
	own chan struct{}

	mu      sync.Mutex    // guards the rest
	changed chan struct{} // closed when there may be room
	// size is roughly how many bytes of data the running repair jobs may cover in total. The field "used" is how many bytes they cover
	// now.
	size, used int64
	// The field "jobs" counts the running repair jobs. The field "groups" counts the replica sets whose checksums are being compared.
	jobs, groups int
	// surveyed counts, for each other node, how many comparisons of checksums currently involve that node.
	surveyed map[schema.UUID]int
	trips    map[schema.UUID]time.Duration // the shortest round trip to each node
	// longest is the round trip to the most distant node, which is the largest value in the map "trips".
	longest time.Duration
	delays  int // counts the answers that have waited too long
	// rested is the time at which all pending pauses will be over. The pauses throttle the repair jobs.
	rested time.Time
}

const (
	// farTrip is the round trip from which a node counts as far. Waiting for such a node takes longer than repairing one subrange.
	farTrip = 5 * time.Millisecond
	// leastWindow is the smallest size of the window. It is the size of one answer, which any link must be able to carry within a timeout.
	leastWindow = 1 << 20
	// maxJobs limits the repair jobs that run at once. maxGroupsAtOnce limits the groups of replicas that are surveyed at once.
	// maxSurveysOfNode limits the surveys that one node works on at once.
	maxJobs, maxGroupsAtOnce, maxSurveysOfNode = 256, 128, 8
)

func newWindow(threads int, most int64) *window {
	return &window{
		threads: threads, most: most, own: make(chan struct{}, maxSurveysOfNode), size: leastWindow, changed: make(chan struct{}),
		surveyed: map[schema.UUID]int{}, trips: map[schema.UUID]time.Duration{},
	}
}

// far reports whether any node of the sweep has turned out to be distant, which means that its round trip is at least farTrip.
func (w *window) far() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.farLocked()
}

func (w *window) farLocked() bool { return w.most > 0 && w.longest >= farTrip }

// heard notes how long an answer took.
func (w *window) heard(from *ring.Node, took time.Duration) {
	w.change(func() {
		if trip, known := w.trips[from.ID]; !known || took < trip {
			w.trips[from.ID] = took
			w.longest = slices.Max(slices.Collect(maps.Values(w.trips)))
		} else if took-trip > w.longest {
			w.delays++
		}
	})
}

// nearest returns the node with the shortest round trip.
func (w *window) nearest(nodes []*ring.Node) *ring.Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.MinFunc(nodes, func(a, b *ring.Node) int { return int(w.trips[a.ID]/farTrip - w.trips[b.ID]/farTrip) })
}

// enterGroup waits until one more group of replicas may begin to compare its checksums. The parameter "others" lists the group's nodes,
// except this node. The caller must call "leave" when the group is done.
func (w *window) enterGroup(ctx context.Context, others []*ring.Node) (leave func(), err error) {
	count := func(by int) {
		w.groups += by
		for _, n := range others {
			w.surveyed[n.ID] += by
		}
	}
	busy := func(n *ring.Node) bool { return w.surveyed[n.ID] >= maxSurveysOfNode }
	return func() { w.change(func() { count(-1) }) }, w.await(ctx, func() bool {
		if w.groups >= w.threads && (!w.farLocked() || w.groups >= maxGroupsAtOnce || slices.ContainsFunc(others, busy)) {
			return false
		}
		count(1)
		return true
	})
}

// enter waits until the window has room for a repair job. The parameter "weight" is the job's size in bytes, or 0 if the size is unknown.
// The caller must call "leave" when the job has ended. That function shrinks the window if the job has timed out or answers were delayed,
// and grows the window otherwise.
func (w *window) enter(ctx context.Context, weight int64) (leave func(timedOut bool), err error) {
	cost, delays := weight, 0
	if weight == 0 {
		cost = leastWindow
	}
	leave = func(timedOut bool) {
		w.change(func() {
			switch w.jobs, w.used = w.jobs-1, w.used-cost; {
			case timedOut:
				w.size = leastWindow
				w.delays++
			case w.delays > delays:
				w.size = max(w.size-cost/2, leastWindow)
			default:
				w.size = max(min(w.size+weight, w.most), leastWindow)
			}
		})
	}
	return leave, w.await(ctx, func() bool {
		if w.jobs >= w.threads && (!w.farLocked() || w.jobs >= maxJobs || w.used+cost > w.size) {
			return false
		}
		w.jobs, w.used, delays = w.jobs+1, w.used+cost, w.delays
		return true
	})
}

// This method queues a job's pause behind the pauses of the other jobs, and returns how long the job has to wait. In this way concurrent
// jobs together do no more work per second than a single job would.
func (w *window) rest(now time.Time, pause time.Duration) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	wait := max(w.rested.Sub(now), 0) + pause
	w.rested = now.Add(wait)
	return wait
}

// await waits until the callback "try" returns true. It runs the callback under the lock, and repeats the call after each change of the
// window.
func (w *window) await(ctx context.Context, try func() bool) error {
	for ctx.Err() == nil {
		w.mu.Lock()
		ok, changed := try(), w.changed
		w.mu.Unlock()
		if ok {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// This method runs f under the lock, and wakes the waiting goroutines.
func (w *window) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	close(w.changed)
	w.changed = make(chan struct{})
}
