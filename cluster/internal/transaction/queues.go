package transaction

import (
	"slices"
	"sync"
)

// seatsEach is how many requests of one node compete for a partition at its voters. It is enough for the next prepare to be
// waiting there when a turn ends.
const seatsEach = 4

// queues keep the further requests for a busy partition on their coordinator, first come, first served. Waiting and giving up cost
// nothing there. At the voters each costs messages, and under overload a request would get its turn just when its time is over.
// Safety does not depend on the queues. The zero value is ready to use.
type queues struct {
	mu sync.Mutex // guards at and all seats
	at map[partition]*queue
}

// queue belongs to a partition. It exists while taken is above 0, and has waiters only while taken is seatsEach.
type queue struct {
	taken   int
	waiting []*seat // includes those that have left meanwhile
}

// seat is a request's claim to all its partitions. It takes them in one fixed order, so there is no deadlock.
type seat struct {
	partitions []partition
	held       int // it has places[:held], and waits for the next one
	left       bool
	seated     func()
}

// enter returns a seat, and whether it has all partitions at once. If not, leave returns seated when it has.
func (q *queues) enter(partitions []partition, seated func()) (*seat, bool) {
	s := &seat{partitions: slices.SortedFunc(slices.Values(partitions), partition.compare), seated: seated}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.at == nil {
		q.at = map[partition]*queue{}
	}
	return s, q.advanceLocked(s)
}

// advanceLocked takes the next partitions for a seat until it has to wait, and reports whether it has all.
func (q *queues) advanceLocked(s *seat) bool {
	for ; s.held < len(s.partitions); s.held++ {
		x := q.at[s.partitions[s.held]]
		if x == nil {
			x = &queue{}
			q.at[s.partitions[s.held]] = x
		}
		if x.taken == seatsEach {
			x.waiting = append(x.waiting, s)
			return false
		}
		x.taken++
	}
	return true
}

// leave gives up a seat, and returns the functions of the seats that now have all their partitions.
func (q *queues) leave(s *seat) (seated []func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	s.left, s.seated = true, nil
	for _, p := range s.partitions[:s.held] {
		x := q.at[p]
		for x.taken--; x.taken < seatsEach && len(x.waiting) > 0; x.waiting = x.waiting[1:] {
			if next := x.waiting[0]; !next.left && q.advanceLocked(next) {
				seated = append(seated, next.seated)
			}
		}
		if x.taken == 0 {
			delete(q.at, p)
		}
	}
	return seated
}

// queue lets the run make its attempt once it has a seat.
func (x *run) queue() {
	x.land()
	attempt := func() {
		if x.ballot.IsZero() { // its wait here gives it no right of way over the requests of other nodes
			x.drawTicket()
		}
		x.resume()
	}
	var seated bool
	x.seat, seated = x.queues.enter(x.partitions, func() {
		x.post(func() {
			x.graceEnds = x.voter.Clock.Now().Add(x.c.Timeouts().CAS / 2)
			attempt()
		})
	})
	if seated {
		attempt()
	} else {
		x.reason = errContended
	}
}

func (x *run) leaveQueues() {
	if x.seat == nil {
		return
	}
	for _, seated := range x.queues.leave(x.seat) {
		x.voter.Spawn(seated)
	}
	x.seat = nil
}
