package transaction

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/internal/paxos"
	"github.com/helenusdb/helenus/cql/schema"
)

// partition names a partition. Unlike a request.Partition it is comparable, and outlives its table.
type partition struct {
	table schema.UUID
	key   string
}

func (p partition) compare(other partition) int {
	return cmp.Or(bytes.Compare(p.table[:], other.table[:]), strings.Compare(p.key, other.key))
}

// intent is a transaction as a voter has accepted it for one partition.
type intent struct {
	// id is the ballot that first proposed the transaction. The timestamp of its writes is no later.
	id paxos.Ballot
	// epoch is that of the coordinator's metadata. A node with an older epoch may not know all tables yet.
	epoch uint64
	// partitions lists all partitions that the transaction reads or writes.
	partitions []partition
	// change holds the writes of this partition, as request.EncodeMutations makes them. It may be empty.
	change []byte
}

// state is what a voter remembers of a partition. Its methods are pure.
type state struct {
	promised, accepted paxos.Ballot
	// intent was accepted with the ballot accepted. Nil means that all transactions up to that ballot are over: each is applied
	// by a majority in all its partitions, or is never applied.
	intent *intent
	// rescued lists the last transactions that a later ballot has committed. It lacks some of those up to the time forgotten.
	rescued   []paxos.Ballot
	forgotten int64
	// intentSince and checkedAt are counts of this node: when it accepted the mark, and when it last saw that no row of the
	// partition is newer than a promised ballot.
	intentSince, checkedAt int64
}

// maxRescued bounds state.rescued.
const maxRescued = 32

// allows reports whether no promise rules out a ballot.
func (s *state) allows(b paxos.Ballot) bool { return b == s.promised || b.Time > s.promised.Time }

// accept takes a mark, or nil, under a ballot that is allowed. It reports whether the state has changed.
func (s *state) accept(b paxos.Ballot, m *intent) bool {
	if s.accepted == b { // the message is late, and the transaction may be over
		return false
	}
	s.promised, s.accepted, s.intent = b, b, m
	return true
}

// finish records that all transactions up to a ballot are over. It reports whether the state has changed.
func (s *state) finish(b paxos.Ballot) bool {
	if b.Time < s.accepted.Time || b.Time == s.accepted.Time && s.intent == nil {
		return false
	}
	if s.accepted, s.intent = b, nil; b.Time > s.promised.Time {
		s.promised = b
	}
	return true
}

// rescue records that a transaction was committed by a later ballot than its own. Its coordinator may ask.
func (s *state) rescue(id paxos.Ballot) {
	if i, found := slices.BinarySearchFunc(s.rescued, id, paxos.Ballot.Compare); !found {
		s.rescued = slices.Insert(s.rescued, i, id)
	}
	if len(s.rescued) > maxRescued {
		s.forget(s.rescued[0].Time)
	}
}

func (s *state) forget(until int64) {
	s.forgotten = max(s.forgotten, until)
	s.rescued = slices.DeleteFunc(s.rescued, func(id paxos.Ballot) bool { return id.Time <= s.forgotten })
}

// expire applies the horizon up to which all transactions of the cluster are over. A partition without a stored state
// has the state that this gives.
func (s *state) expire(overUpTo int64) {
	if overUpTo > 0 && s.accepted.Time <= overUpTo {
		s.accepted = paxos.Ballot{}
		s.finish(paxos.Ballot{Time: overUpTo})
	}
	s.forget(overUpTo)
}

// merge adds what another voter remembers.
func (s *state) merge(other *state) {
	switch {
	case other.intent == nil:
		s.finish(other.accepted)
	case other.accepted.Time > s.accepted.Time:
		s.accepted, s.intent, s.intentSince = other.accepted, other.intent, other.intentSince
	}
	if other.promised.Time > s.promised.Time {
		s.promised = other.promised
	}
	s.forget(other.forgotten)
	for _, id := range other.rescued {
		s.rescue(id)
	}
}
