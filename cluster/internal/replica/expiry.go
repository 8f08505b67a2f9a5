package replica

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/paxos"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

const (
	// PaxosKept is the least time for which the state of a partition stays on disk. An older ballot is refused, so no
	// promise is broken when it goes. Source: SystemKeyspace.legacyPaxosTtlSec.
	PaxosKept = 3 * time.Hour
	// roundTime is more than any round takes. A proposal is not void before, however short gc_grace_seconds is.
	roundTime = time.Minute
	// clockSlack is how far clocks may differ and count as equal.
	clockSlack = time.Second
	// orphanKept is how long state stays whose table is unknown, but not known to be dropped.
	orphanKept = 10 * 24 * time.Hour
)

// limits say how old the Paxos state of a partition may be. The state has copies of writes, which would bring rows back
// after a truncation, or after the purge of their tombstone. Each is the last microsecond that is too old.
type limits struct {
	// truncated is the last truncation while a peer runs an earlier version, and else 0. Only clocks can then tell that a
	// late step of that peer is from before it.
	truncated int64
	// repeat limits the changes that were committed, and that a proposer would commit again. All replicas have them by now.
	repeat int64
	// open is for changes that were only accepted. Nobody has read them, so they may as well never happen.
	open int64
	// floor is for new ballots.
	floor int64
}

// limitsOf returns no limits for an unknown table.
func (a *acceptor) limitsOf(t *schema.Table, key []byte) (l limits) {
	if t == nil {
		return l
	}
	o := &a.r.opts
	if at := o.TruncatedAt(t.ID); at > 0 && o.PeerRoundsOutlastTruncate() {
		l.truncated = a.timeOf(at*1000 + 999) // the counter may lead, and ballots must not follow it
	}
	now, purged := o.Now(), o.Purged(t, o.Token(key))*1e6
	l.repeat = max(l.truncated, purged)
	l.open = max(l.truncated, min(purged, now.Add(-roundTime).UnixMicro()))
	l.floor = max(l.open+1, now.Add(-PaxosKept).UnixMicro())
	return l
}

// leastCount is more than any version that an earlier release gave a row of system.paxos, and less than any count.
const leastCount = 1e13

// dropTruncated takes the changes out of a state if it was stored before a truncation. version is its row's timestamp, and
// truncatedAt is by the counter of the node that has stored it. All replicas truncate, so each forgets its own changes.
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

// dropPurged takes a committed change out of a state that was stored before tombstones that may be purged. The limits
// cannot do that if the ballot is from a fast clock. storedAt is in microseconds of the trusted time.
func (a *acceptor) dropPurged(table schema.UUID, key []byte, s *paxos.State, storedAt int64) {
	if s.Committed.Time <= storedAt+clockSlack.Microseconds() {
		return
	}
	if o, t := &a.r.opts, a.r.opts.Table(table); t != nil && storedAt <= o.Purged(t, o.Token(key))*1e6 {
		s.Update = nil
	}
}

// timeOf returns the trusted time, in microseconds, at which this node's counter had a value.
func (a *acceptor) timeOf(count int64) int64 {
	return timeOf(count, a.r.opts.Count(), a.r.opts.Now().UnixMicro())
}

// timeOf returns the trusted time at which any node's counter had a value. counter is its value at the trusted time now.
func timeOf(count, counter, now int64) int64 {
	age := counter - count
	if counter-now > clockSlack.Microseconds() { // a counter that leads runs a sixteenth slower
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

// admit reports whether the change of a commit may be applied. The acceptor that has reported it may have had other
// limits. Source: PaxosState.commitDirect.
func (l limits) admit(q *paxos.Request, ms []request.Mutation) bool {
	if q.Electorate == paxos.Repeated && q.Ballot.Time <= l.repeat {
		return false
	}
	// A change that another proposer has finished has a new ballot, but the timestamps of the old one.
	return l.truncated == 0 ||
		q.Ballot.Time > l.truncated && slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Stats.MaxTimestamp > l.truncated })
}

// Obsolete reports whether a row of system.paxos can go, because no round would learn anything from it.
func (r *Replica) Obsolete(key []byte, x *row.Row) bool {
	if len(x.Clustering[0]) != len(schema.UUID{}) {
		return false
	}
	if isVote, obsolete := r.voter.Obsolete(x); isVote {
		return obsolete
	}
	id := schema.UUID(x.Clustering[0])
	s, stored := r.acceptor.stateOf(x)
	last, now := max(s.Promised.Time, s.Committed.Time), r.opts.Now()
	if stored < leastCount {
		stored = last
	}
	if stored/1000 <= r.opts.TruncatedAt(id) { // no round is left that relies on its promise, and no row that its ballots must beat
		return true
	}
	t := r.opts.Table(id)
	if t == nil {
		return last < now.Add(-orphanKept).UnixMicro()
	}
	return last <= r.acceptor.limitsOf(t, key).open && last < now.Add(-PaxosKept).UnixMicro()
}
