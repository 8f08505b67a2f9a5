// Package paxos has the acceptor's State and the messages of per-partition Paxos. It is pure.
//
// A change takes three steps, each on a majority of the partition's replicas (of one data center for LOCAL_SERIAL). In
// Prepare they promise to refuse older ballots and report their state. In Propose they accept the change. In Commit
// they apply it. A proposer that finds an accepted, uncommitted change finishes it first. A read or a failed condition
// proposes an empty change, so that an older change accepted by a minority can never resurface. It need not wait for that if
// no such change can exist: see Settled.
//
// Two majorities overlap only if they have the same set of voters. So each request identifies the proposer's set, and
// an acceptor with a different set refuses it.
//
// Floor: above cql/schema. Source: org.apache.cassandra.service.paxos.
package paxos

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
)

// Ballot identifies a round. Time, in microseconds, is also the timestamp of its write and is unique per partition. The
// zero value means no round.
type Ballot struct {
	Time int64
	Node [8]byte // of the proposer
}

// Compare orders ballots.
func (b Ballot) Compare(c Ballot) int {
	return cmp.Or(cmp.Compare(b.Time, c.Time), bytes.Compare(b.Node[:], c.Node[:]))
}

// IsZero reports whether b is no round.
func (b Ballot) IsZero() bool { return b == Ballot{} }

// State is what an acceptor remembers of a partition.
type State struct {
	// Promised is the newest round that was promised: older ones are refused.
	Promised Ballot
	// Accepted is a round whose change was accepted and is not known to be committed; Proposal is the change, which may be empty.
	Accepted Ballot
	Proposal []byte
	// Committed is the newest round that was carried out; Update is its change.
	Committed Ballot
	Update    []byte
}

// newer reports whether b may follow on promised: it is the same, or has a later time.
func newer(b, promised Ballot) bool { return b == promised || b.Time > promised.Time }

// Prepare promises to take nothing older than b; false when something newer was promised.
func (s *State) Prepare(b Ballot) bool {
	if !newer(b, s.Promised) || b.Time <= s.Committed.Time {
		return false
	}
	s.Promised = b
	return true
}

// Propose accepts a change, unless a newer round was promised.
func (s *State) Propose(b Ballot, proposal []byte) bool {
	if !newer(b, s.Promised) || b.Time <= s.Committed.Time {
		return false
	}
	s.Promised, s.Accepted, s.Proposal = b, b, proposal
	return true
}

// Commit records an applied change. It returns false if the same or a newer ballot was already committed.
func (s *State) Commit(b Ballot, update []byte) bool {
	if b.Time <= s.Committed.Time {
		return false
	}
	s.Committed, s.Update = b, update
	if s.Accepted.Time <= b.Time {
		s.Accepted, s.Proposal = Ballot{}, nil
	}
	return true
}

// Void ends the rounds up to a time, in microseconds, that were not committed. It acts like an empty change that was
// accepted then, so it also beats an older proposal that only another acceptor remembers.
func (s *State) Void(until int64) {
	if max(s.Accepted.Time, s.Committed.Time) <= until {
		s.Accepted, s.Proposal = Ballot{Time: until + 1}, nil
	}
}

// Merge adds what another acceptor remembers. That casts no vote: it only lets later rounds learn of a proposal.
func (s *State) Merge(other *State) {
	if other.Promised.Time > s.Promised.Time {
		s.Promised = other.Promised
	}
	s.Commit(other.Committed, other.Update)
	if other.Accepted.Time > max(s.Accepted.Time, s.Committed.Time) {
		s.Accepted, s.Proposal = other.Accepted, other.Proposal
	}
}

// Request is a message to an acceptor. The verb says which step it is.
type Request struct {
	Table  schema.UUID
	Key    []byte
	Ballot Ballot
	// Electorate is the ring.Electorate that the proposer knows, by its ID. In a Commit it is 0 or Repeated.
	Electorate uint64
	// Change is that of Propose and Commit, as request.EncodeMutations writes it; empty for none.
	// In a PaxosRead it says what to read, and a zero Ballot asks for no promise.
	Change []byte
	// Read gives the acceptor the answer for a PaxosRead. It is not encoded.
	Read func() ([]byte, error)
}

// ElectorateOf returns Request.Electorate for a table's voters. An acceptor that knows the table to be transactional thus refuses
// the proposers that do not.
func ElectorateOf(t *schema.Table, voters uint64) uint64 {
	if t.Transactional() {
		return ^voters
	}
	return voters
}

// Repeated marks the Commit of a change that an acceptor has reported as committed, however long ago.
const Repeated = 1

// Reply answers Prepare and Propose. It says whether the acceptor agreed, and gives its state.
type Reply struct {
	Done bool
	State
	// Seen is set in the reply to a PaxosRead that is Done.
	Seen *Seen
}

// Seen is what an acceptor has found, in one moment with its State.
type Seen struct {
	// Before is the newest ballot that it had promised until then.
	Before Ballot
	// Answer is that of the read, or empty if the read has failed.
	Answer []byte
}

// NoOpenRound reports whether the replies of a majority to a PaxosRead show that no round is open. A change is proposed only after
// a majority has promised, so one of these acceptors knows of each. They have then all committed the last change, and all older
// proposals are beaten for good.
func NoOpenRound(replies []*Reply) bool {
	first := replies[0]
	decided := max(first.Committed.Time, first.Accepted.Time)
	for _, r := range replies {
		if r.Committed != first.Committed || len(r.Proposal) > 0 {
			return false
		}
		if r.Accepted != first.Accepted { // an empty change counts only if all have accepted it
			decided = first.Committed.Time
		}
	}
	return !slices.ContainsFunc(replies, func(r *Reply) bool { return r.Seen == nil || r.Seen.Before.Time > decided })
}

// ErrEncoding reports a malformed request or reply.
var ErrEncoding = errors.New("malformed paxos message")

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

func appendBallot(dst []byte, b Ballot) []byte {
	return append(binary.BigEndian.AppendUint64(dst, uint64(b.Time)), b.Node[:]...)
}

// Append appends r as DecodeRequest reads it.
func (r *Request) Append(dst []byte) []byte {
	dst = appendBallot(appendBytes(append(dst, r.Table[:]...), r.Key), r.Ballot)
	return appendBytes(binary.BigEndian.AppendUint64(dst, r.Electorate), r.Change)
}

// Append appends r as DecodeReply reads it.
func (r *Reply) Append(dst []byte) []byte {
	done := byte(0)
	if r.Done {
		done = 1
	}
	dst = appendBallot(append(dst, done), r.Promised)
	dst = appendBytes(appendBallot(dst, r.Accepted), r.Proposal)
	dst = appendBytes(appendBallot(dst, r.Committed), r.Update)
	if r.Seen != nil {
		dst = appendBytes(appendBallot(dst, r.Seen.Before), r.Seen.Answer)
	}
	return dst
}

// decoder reads fields from b. If the input is too short, it sets bad and returns zeros from then on.
type decoder struct {
	b   []byte
	bad bool
}

func (d *decoder) take(n uint64) []byte {
	if d.bad || n > uint64(len(d.b)) {
		d.bad, d.b = true, nil
		return nil
	}
	v := d.b[:n:n]
	d.b = d.b[n:]
	return v
}

func (d *decoder) bytes() []byte {
	n, size := binary.Uvarint(d.b)
	if size <= 0 {
		d.bad = true
		return nil
	}
	d.b = d.b[size:]
	return d.take(n)
}

func (d *decoder) ballot() (b Ballot) {
	if v := d.take(16); v != nil {
		b.Time = int64(binary.BigEndian.Uint64(v))
		copy(b.Node[:], v[8:])
	}
	return b
}

func (d *decoder) end() error {
	if d.bad || len(d.b) > 0 {
		return ErrEncoding
	}
	return nil
}

// DecodeRequest reads a request, which shares b's memory.
func DecodeRequest(b []byte) (*Request, error) {
	d := decoder{b: b}
	r := &Request{}
	copy(r.Table[:], d.take(16))
	r.Key, r.Ballot = d.bytes(), d.ballot()
	if v := d.take(8); v != nil {
		r.Electorate = binary.BigEndian.Uint64(v)
	}
	r.Change = d.bytes()
	return r, d.end()
}

// DecodeReply reads a reply, which shares b's memory.
func DecodeReply(b []byte) (*Reply, error) {
	d := decoder{b: b}
	r := &Reply{}
	done := d.take(1)
	r.Done = len(done) == 1 && done[0] == 1
	r.Promised, r.Accepted, r.Proposal = d.ballot(), d.ballot(), d.bytes()
	r.Committed, r.Update = d.ballot(), d.bytes()
	if len(d.b) > 0 {
		r.Seen = &Seen{d.ballot(), d.bytes()}
	}
	return r, d.end()
}
