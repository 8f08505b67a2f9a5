package coordinator

import (
	"cmp"
	"errors"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/paxos/hidden"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The ballot of a conditional write is also its timestamp. Paxos is safe with any choice of ballots, so this file chooses one that lies
// between the timestamps of the plain writes before and after it. cluster/DESIGN.md gives the reasons for each rule.

const (
	// tick is the resolution of the coarsest clocks that drivers use, in microseconds. Within a tick, they number their requests from 0.
	tick = 1000
	// longestWait is how long a conditional write waits at most for the clock to pass a timestamp that would hide it.
	longestWait = time.Second
)

// recentBallots holds the last ballot time that this node has chosen for each partition. Partitions may share a slot.
type recentBallots [4096]atomic.Int64

// ballotTime returns the time for a new ballot of a partition. It is as close to the wanted time as possible, but lies within the last tick
// of the node's clock, and after the earlier ballots of this node. If the wanted time is 0, the result is the clock's time.
func (c *Coordinator) ballotTime(key []byte, wanted int64) int64 {
	last := &c.recent[c.token(key).Prefix%uint64(len(c.recent))]
	for {
		before := last.Load()
		now := c.time.Timestamp()
		at := min(max(cmp.Or(wanted, now), now-tick, before+1), now)
		if last.CompareAndSwap(before, at) {
			return at
		}
	}
}

// errHidden ends an attempt that has proposed nothing, because its ballot is too low for the stored timestamps.
var errHidden = errors.New("stored data would hide the conditional write")

// conditionalWrite is the state of a Conditional over its attempts. There is a second attempt only if the first one would have been hidden.
type conditionalWrite struct {
	Conditional
	c *Coordinator
	// wanted is the time that the next ballot should have, or 0 for the node's clock.
	wanted int64
	// ballot is the time of the last ballot with which the write was decided.
	ballot int64
	// hiddenBy is the timestamp that would have hidden the first attempt, or 0.
	hiddenBy int64
}

func (c *Coordinator) newConditional(w Conditional) *conditionalWrite {
	return &conditionalWrite{Conditional: w, c: c, wanted: w.Sent}
}

// watch returns the Watch through which the rows for a ballot must be read.
func (x *conditionalWrite) watch(ballot int64) *hidden.Watch {
	return hidden.NewWatch(x.Read, x.c.layoutOf(x.Read.Table), ballot)
}

// decide calls Conditional.Decide, and returns errHidden if the change needs a later ballot.
func (x *conditionalWrite) decide(it row.Iterator, watch *hidden.Watch, ballot int64) ([]request.Mutation, bool, error) {
	x.ballot = ballot
	ms, applied, err := x.Decide(it, ballot)
	if err != nil || !applied || len(ms) == 0 {
		return nil, applied && err == nil, err
	}
	v, err := watch.Judge(&ms[0], x.c.time.Latest().Add(longestWait).UnixMicro())
	switch {
	case err != nil:
		return nil, false, err
	case v.Late != 0:
		t := x.Read.Table
		return nil, false, cql.Invalidf("The conditional write was not applied, because all or a part of it would have no effect: %s.%s has data "+
			"with the timestamp %d, which lies in the future. Check USING TIMESTAMP and the clocks of the clients", t.Keyspace, t.Name, v.Late)
	// What hides the second attempt was written while this request ran, so it may count as the later write.
	case v.Soon != 0 && x.hiddenBy == 0:
		if x.until(v.Soon) > x.c.timeouts.Load().CAS {
			return nil, false, (&Acks{Consistency: x.Serial, Need: 1}).CASTimeout(cql.WriteCAS, 0)
		}
		x.hiddenBy = v.Soon
		return nil, false, errHidden
	}
	return ms, true, nil
}

// after takes the result of an attempt. It returns how long to pause before the next attempt, or else before the client gets the result.
func (x *conditionalWrite) after(applied bool, err error) (pause time.Duration, again bool) {
	if errors.Is(err, errHidden) {
		x.wanted = 0
		return x.until(x.hiddenBy + 1), true
	}
	if (!applied && err == nil) || x.Sent == 0 || x.ballot <= x.Sent {
		return 0, false
	}
	// The write may have taken effect with a ballot above the client's timestamp. The client's next timestamp is sure to be higher only in
	// the next tick. If that is further away, the clocks of the nodes differ, and a pause would help nobody.
	if pause = x.until(x.ballot - x.ballot%tick + tick); pause > 2*tick*time.Microsecond {
		return 0, false
	}
	return pause, false
}

// until returns how long it takes until the node's clock reaches a timestamp, or 0.
func (x *conditionalWrite) until(timestamp int64) time.Duration {
	return max(time.UnixMicro(timestamp).Sub(x.c.time.Latest()), 0)
}
