package coordinator

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// window limits how much of a sweep is under way. Among near nodes that is one job for each thread. With a far node it is
// enough jobs to keep the link full: the window grows until answers wait a round trip longer than they must.
type window struct {
	threads int
	most    int64 // bytes; with 0 all nodes count as near
	// own has an element for each survey that this node works on.
	own chan struct{}

	mu      sync.Mutex    // guards the rest
	changed chan struct{} // closed when there may be room
	// size is the weight of the jobs that may run, and used that of those which do.
	size, used   int64
	jobs, groups int
	surveyed     map[schema.UUID]int           // the groups of each other node
	trips        map[schema.UUID]time.Duration // the shortest round trip to each node
	longest      time.Duration                 // of trips
	delays       int                           // counts the answers that have waited too long
	rested       time.Time                     // when the rests of all jobs are over
}

const (
	// farTrip is the round trip from which waiting for a node costs more than the work on a segment.
	farTrip = 5 * time.Millisecond
	// leastWindow is the size of one answer, which any link must carry in time.
	leastWindow = 1 << 20
	// The most jobs, the most groups of replicas that are surveyed at once, and the most surveys that one node works on.
	maxJobs, maxGroupsAtOnce, maxSurveysOfNode = 256, 128, 8
)

func newWindow(threads int, most int64) *window {
	return &window{
		threads: threads, most: most, own: make(chan struct{}, maxSurveysOfNode), size: leastWindow, changed: make(chan struct{}),
		surveyed: map[schema.UUID]int{}, trips: map[schema.UUID]time.Duration{},
	}
}

// far reports whether a node has turned out to be far.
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

// enterGroup waits until a group with some other nodes may be surveyed. The caller calls leave afterwards.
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

// enter waits until a job of some weight may run. A weight of 0 is unknown. The caller calls leave afterwards, and says
// whether the job has timed out.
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

// rest adds a pause to those of the other jobs, and returns how long the caller has to wait. So jobs that run at once do no
// more work in a second than one job would.
func (w *window) rest(now time.Time, pause time.Duration) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	wait := max(w.rested.Sub(now), 0) + pause
	w.rested = now.Add(wait)
	return wait
}

// await returns once try, which runs under the lock, has returned true.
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

// change runs f under the lock, and wakes those that wait.
func (w *window) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	close(w.changed)
	w.changed = make(chan struct{})
}
