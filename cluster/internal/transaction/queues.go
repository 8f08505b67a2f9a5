package transaction

import (
	"slices"
	"sync"
)

// seatsEach is how many requests of one node may compete for a partition at its voters. With four, the next prepare is already waiting at
// the voters when a turn ends.
const seatsEach = 4

// queues keep all further requests for a busy partition waiting on their coordinator, in the order of their arrival. Here a request can
// wait and give up at no cost. At the voters both cost messages, and under overload a request would get its turn just when its time is
// over. Safety does not depend on the queues. The zero value is ready to use.
type queues struct {
	mu sync.Mutex // guards at and all seats
	at map[partition]*queue
}

// queue holds the requests for one partition. taken counts the requests that may compete. The queue exists only while taken is above 0,
// and requests wait only while taken equals seatsEach.
type queue struct {
	taken int
	// waiting may still hold seats that have left. They are skipped when their turn comes.
	waiting []*seat
}

// seat is a request's claim to compete for all its partitions. Every seat takes its partitions in sorted order, so there is no deadlock.
type seat struct {
	partitions []partition
	// held is the number of partitions that the seat has taken. If it has not taken all, it waits for partitions[held].
	held   int
	left   bool
	seated func()
}

// enter returns a new seat, and reports whether the seat has taken all its partitions at once. If it has not, the call of leave that gives
// it the last partition returns the function seated.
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

// leave gives up a seat. It returns the function seated of each waiting seat that now has all its partitions.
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

// queue waits for a seat, and then makes the run's next attempt.
func (x *run) queue() {
	x.land()
	attempt := func() {
		// A run that has not had a ballot yet draws a new ticket. Its wait in this node's queue must not put it ahead of other nodes'
		// requests.
		if x.ballot.IsZero() {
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
