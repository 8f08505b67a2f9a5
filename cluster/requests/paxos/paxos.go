// Package paxos defines the acceptor's State and the messages of per-partition Paxos. It does no I/O. The proposer is in
// coordinator/paxosproposer.go, and the acceptor in replica/paxos.go.
//
// A change takes three steps, each on a majority of the partition's replicas (in one data center for LOCAL_SERIAL). In Prepare, the
// replicas promise to refuse older ballots and report their state. In Propose, they accept the change. In Commit, they apply it. A
// proposer that finds an accepted but uncommitted change finishes that change first. A read, or a write whose condition fails, proposes an
// empty change. That supersedes any older change which only a minority has accepted, so the older change can never resurface. The proposer
// need not wait for the empty proposal if no such older change can exist: see NoOpenRound.
//
// Two majorities are certain to overlap only if they are majorities of the same set of voters. So each request identifies the proposer's
// set of voters, and an acceptor that has a different set refuses the request.
//
// Within this module, the package may import only cql/schema and small utilities such as internal/sliceutil. Source:
// org.apache.cassandra.service.paxos.
package paxos

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/binread"
)

// Ballot identifies a Paxos round. Its Time, in microseconds, is also the timestamp of the round's write, and is unique within a
// partition. The zero value means no round.
type Ballot struct {
	Time int64
	// Node identifies the proposer.
	Node [8]byte
}

// Compare orders ballots.
func (b Ballot) Compare(c Ballot) int {
	return cmp.Or(cmp.Compare(b.Time, c.Time), bytes.Compare(b.Node[:], c.Node[:]))
}

// IsZero reports whether b is the zero ballot, which means no round.
func (b Ballot) IsZero() bool { return b == Ballot{} }

// State is what an acceptor remembers of a partition.
type State struct {
	// Promised is the newest ballot that the acceptor has promised. The acceptor refuses older ballots.
	Promised Ballot
	// Accepted is the ballot of a change that the acceptor has accepted and does not know to be committed. Proposal is that change, which
	// may be empty. Accepted is either zero or later than Committed.
	Accepted Ballot
	Proposal []byte
	// Committed is the newest ballot that the acceptor knows to be committed, and Update is the change of that ballot.
	Committed Ballot
	Update    []byte
}

// This function reports whether an acceptor may still accept the ballot b, given the ballot that the acceptor has promised. That is so if
// b is the promised ballot itself, or has a later time.
func newer(b, promised Ballot) bool { return b == promised || b.Time > promised.Time }

// Prepare is the acceptor's side of step 1: it promises to accept no ballot older than b. It returns false, and promises nothing, if
// another ballot that is at least as new was promised or committed.
func (s *State) Prepare(b Ballot) bool {
	if !newer(b, s.Promised) || b.Time <= s.Committed.Time {
		return false
	}
	s.Promised = b
	return true
}

// Propose is the acceptor's side of step 2: it accepts a change with the ballot b. It returns false if that would break a promise to a
// newer ballot, or if a ballot that is at least as new was committed.
func (s *State) Propose(b Ballot, proposal []byte) bool {
	if !newer(b, s.Promised) || b.Time <= s.Committed.Time {
		return false
	}
	s.Promised, s.Accepted, s.Proposal = b, b, proposal
	return true
}

// Commit is the acceptor's side of step 3: it records that the change with the ballot b was applied. It returns false if the same or a
// newer ballot was already committed.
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

// IsOver reports whether the newest round that the acceptor knows has ended, with a commit or with an empty change.
func (s *State) IsOver() bool {
	return !s.Promised.IsZero() && len(s.Proposal) == 0 && s.Promised.Time <= max(s.Accepted.Time, s.Committed.Time)
}

// Void cancels all uncommitted rounds up to the given time, in microseconds. It does so by recording an empty change as accepted just
// after that time. That empty change also supersedes any older proposal that only another acceptor remembers.
func (s *State) Void(until int64) {
	if max(s.Accepted.Time, s.Committed.Time) <= until {
		s.Accepted, s.Proposal = Ballot{Time: until + 1}, nil
	}
}

// Merge adds another acceptor's state to this state. That casts no vote. It only lets later rounds learn of the other acceptor's proposal.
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
	// Electorate is the ID of the ring.Electorate, the set of voters, that the proposer uses. In a Commit it is 0 or Repeated.
	Electorate uint64
	// Change is the change to propose or to commit, encoded by request.EncodeMutations. It is empty if there is none. In a PaxosRead it
	// describes what to read instead, and a zero Ballot then asks for no promise.
	Change []byte
	// Carries is set by a proposer that sends the last commit with its proposal, to each acceptor that may lack that commit. The promises
	// for such a proposer need no sync.
	Carries bool
	// Committed and Update are the ballot and the change of the commit that a proposal carries. They are zero if it carries none.
	Committed Ballot
	Update    []byte
	// Read is the function that the acceptor calls to get the data for a PaxosRead. It is not sent over the network.
	Read func() ([]byte, error)
}

// ElectorateOf returns the value of Request.Electorate for a table, given the ID of its voters. The value changes when the table becomes
// transactional. So an acceptor that knows the table as transactional refuses a proposer that has not learned this yet.
func ElectorateOf(t *schema.Table, voters uint64) uint64 {
	if t.Transactional() {
		return ^voters
	}
	return voters
}

// Repeated marks a Commit that is sent again. The proposer has not decided that change itself, but has learned from an acceptor that the
// change is committed. Such a change may be of any age. The mark is stored in Request.Electorate.
const Repeated = 1

// Reply is the answer to Prepare and to Propose. Done says whether the acceptor agreed, and State is the acceptor's state.
type Reply struct {
	Done bool
	State
	// Seen is set only in the reply to a PaxosRead to which the acceptor has agreed.
	Seen *Seen
}

// Seen holds what an acceptor has read for a PaxosRead, atomically with the State in its reply.
type Seen struct {
	// Before is the newest ballot that the acceptor had promised before this request.
	Before Ballot
	// Answer is the encoded result of the read. It is empty if the read has failed.
	Answer []byte
}

// NoOpenRound reports whether no Paxos round is in progress, given the replies of a majority to a PaxosRead. A majority is enough to see
// every round that has proposed a change. Such a round's ballot was promised by a majority too, and any two majorities overlap. If the
// result is true, all the replying acceptors have committed the last change, and no older proposal can succeed any more.
func NoOpenRound(replies []*Reply) bool {
	first := replies[0]
	decided := max(first.Committed.Time, first.Accepted.Time)
	for _, r := range replies {
		if r.Committed != first.Committed || len(r.Proposal) > 0 {
			return false
		}
		// An accepted empty change counts as decided only if all these acceptors have accepted it.
		if r.Accepted != first.Accepted {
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

// Append appends the encoded request to dst. DecodeRequest decodes it.
func (r *Request) Append(dst []byte) []byte {
	dst = appendBallot(appendBytes(append(dst, r.Table[:]...), r.Key), r.Ballot)
	dst = appendBytes(binary.BigEndian.AppendUint64(dst, r.Electorate), r.Change)
	if r.Carries {
		dst = appendBytes(appendBallot(dst, r.Committed), r.Update)
	}
	return dst
}

// Append appends the encoded reply to dst. DecodeReply decodes it.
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

// decoder reads the fields of a request or a reply.
type decoder struct{ binread.Reader }

func (d *decoder) ballot() (b Ballot) {
	if v := d.Take(16); v != nil {
		b.Time = int64(binary.BigEndian.Uint64(v))
		copy(b.Node[:], v[8:])
	}
	return b
}

func (d *decoder) end() error {
	if d.Bad || len(d.B) > 0 {
		return ErrEncoding
	}
	return nil
}

// DecodeRequest reads a request, which shares b's memory.
func DecodeRequest(b []byte) (*Request, error) {
	d := decoder{binread.Reader{B: b}}
	r := &Request{}
	copy(r.Table[:], d.Take(16))
	r.Key, r.Ballot = d.Bytes(), d.ballot()
	if v := d.Take(8); v != nil {
		r.Electorate = binary.BigEndian.Uint64(v)
	}
	r.Change = d.Bytes()
	r.Carries = len(d.B) > 0
	if r.Carries {
		r.Committed, r.Update = d.ballot(), d.Bytes()
	}
	return r, d.end()
}

// DecodeReply reads a reply, which shares b's memory.
func DecodeReply(b []byte) (*Reply, error) {
	d := decoder{binread.Reader{B: b}}
	r := &Reply{}
	done := d.Take(1)
	r.Done = len(done) == 1 && done[0] == 1
	r.Promised, r.Accepted, r.Proposal = d.ballot(), d.ballot(), d.Bytes()
	r.Committed, r.Update = d.ballot(), d.Bytes()
	if len(d.B) > 0 {
		r.Seen = &Seen{d.ballot(), d.Bytes()}
	}
	return r, d.end()
}
