package replica

import (
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

const (
	// roundTime is longer than any Paxos round takes. An accepted proposal stays valid for at least this long, however short
	// gc_grace_seconds is.
	roundTime = time.Minute
	// clockSlack is how far clocks may differ and count as equal.
	clockSlack = time.Second
	// orphanKept is how long Paxos state is kept for an unknown table. Such a table is missing from the schema, although no drop of it is
	// recorded.
	orphanKept = 10 * 24 * time.Hour
)

// limits holds the cutoff times for the Paxos state of a partition. That state holds copies of writes. An old copy could bring a row back
// after the row's tombstone was purged. Each field is a ballot time in microseconds. A ballot at or before that
// time counts as too old.
type limits struct {
	// This is the cutoff for committing a change a second time. A change whose ballot is at or before the cutoff is not applied again,
	// because all replicas already have such old changes.
	repeat int64
	// This is the cutoff for changes that were accepted but not committed. Such a change is discarded if its ballot is at or before the
	// cutoff. That is safe, because nobody has read the change.
	open int64
	// This is the cutoff for new ballots. A prepare or a propose is refused if its ballot is at or before the cutoff.
	floor int64
}

// limitsOf returns the cutoff times for the Paxos state of a partition. If t is nil, all of them are 0.
func (a *acceptor) limitsOf(t *schema.Table, key []byte) (l limits) {
	if t == nil {
		return l
	}
	now, purged := a.r.clock.Trusted(), a.purged(t, key)*1e6
	l.repeat = purged
	l.open = min(purged, now.Add(-roundTime).UnixMicro())
	l.floor = max(l.open+1, now.Add(-tableevents.PaxosKept).UnixMicro())
	return l
}

// purged returns a time in Unix seconds. All replicas of the partition have every write from before that time, and may have purged the
// tombstones among those writes.
func (a *acceptor) purged(t *schema.Table, key []byte) int64 {
	p, at := a.r.cluster.Placement(t), a.r.token(key)
	return a.r.events.Purged(t, at, p == nil || len(p.Writers(at)) > 1)
}

// leastCount distinguishes two kinds of timestamps on rows of system.paxos. Older releases wrote small version numbers, which are all
// below leastCount. This release writes values of the node's monotonic counter, which are all above it.
const leastCount = 1e13

// dropTruncated removes the committed and the accepted change from a Paxos state, if that state was stored before the table's last
// truncation. The parameter "version" is the timestamp of the row that stores the state. truncatedAt is in milliseconds. Both times must
// come from the node that stored the state, because each replica truncates at its own time.
func dropTruncated(s *paxos.State, version, truncatedAt int64) {
	committed, accepted := version, version
	if version < leastCount {
		committed, accepted = s.Committed.Time, s.Accepted.Time
	}
	if truncatedAt > 0 && committed/1000 <= truncatedAt {
		s.Update = nil
	}
	if truncatedAt > 0 && accepted/1000 <= truncatedAt {
		s.Proposal = nil
	}
}

// dropPurged removes the committed change from a Paxos state if tombstones that hide the change may have been purged. Normally
// limits.expire removes such a change, based on the ballot's time. But if the proposer's clock was ahead, the ballot makes the change look
// younger than it is. So dropPurged uses storedAt, which is when the change was stored, in microseconds of this node's trusted time (see
// package clock).
func (a *acceptor) dropPurged(table schema.UUID, key []byte, s *paxos.State, storedAt int64) {
	if s.Committed.Time <= storedAt+clockSlack.Microseconds() {
		return
	}
	if t := a.r.cluster.Table(table); t != nil && storedAt <= a.purged(t, key)*1e6 {
		s.Update = nil
	}
}

// timeOf converts an earlier value of this node's monotonic counter to real time, in microseconds. Package clock explains the counter.
func (a *acceptor) timeOf(count int64) int64 {
	return timeOf(count, a.r.clock.Count(), a.r.clock.Trusted().UnixMicro())
}

// timeOf converts "count", a past value of some node's monotonic counter, to real time. The parameter "counter" is a later reading of the
// same counter, and "now" is the real time of that reading. All values are in microseconds. Package clock explains the counter, and calls
// the real time "trusted".
func timeOf(count, counter, now int64) int64 {
	age := counter - count
	// While a node's counter is ahead of the trusted time, the counter runs a sixteenth slower than real time. So more time has passed
	// than the counter shows.
	if counter-now > clockSlack.Microseconds() {
		age += age / 15
	}
	return now - age
}

// expire takes the changes that are too old out of a state.
func (l limits) expire(s *paxos.State) {
	if s.Committed.Time <= l.repeat {
		s.Update = nil
	}
	if l.open > 0 {
		s.Void(l.open)
	}
}

func (l limits) reply(done bool, s *paxos.State) *paxos.Reply {
	r := &paxos.Reply{Done: done, State: *s}
	l.expire(&r.State)
	return r
}

// admit reports whether the change in a commit request is young enough to be applied. Each replica has to check that itself, because the
// proposer may have learned the change from an acceptor with different cutoff times. Source: PaxosState.commitDirect.
func (l limits) admit(q *paxos.Request) bool {
	return q.Electorate != paxos.Repeated || q.Ballot.Time > l.repeat
}

// Obsolete reports whether compaction may drop a row of system.paxos, because no round would learn anything from it.
func (r *Replica) Obsolete(key []byte, x *row.Row) bool {
	if len(x.Clustering[0]) != len(schema.UUID{}) {
		return false
	}
	if isVote, obsolete := r.voter.Obsolete(x); isVote {
		return obsolete
	}
	id := schema.UUID(x.Clustering[0])
	s, stored := r.acceptor.stateOf(x)
	last, now := max(s.Promised.Time, s.Committed.Time), r.clock.Trusted()
	if stored < leastCount {
		stored = last
	}
	// The Paxos state is older than the table's last truncation, so it can be dropped. No running round relies on its promise. The promise
	// is not needed to keep new timestamps above the earlier rows either, because the truncation has removed those rows.
	if stored/1000 <= r.events.EmptiedAt(id) {
		return true
	}
	t := r.cluster.Table(id)
	if t == nil {
		return last < now.Add(-orphanKept).UnixMicro()
	}
	return last <= r.acceptor.limitsOf(t, key).open && last < now.Add(-tableevents.PaxosKept).UnixMicro()
}
