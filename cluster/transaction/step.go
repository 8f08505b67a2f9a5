package transaction

import (
	"github.com/helenusdb/helenus/cluster/paxos"
	"github.com/helenusdb/helenus/storage/request"
)

// step is a request to a voter, for all partitions of a transaction that the voter holds. The verb says which step it is.
type step struct {
	// owner names the request through all its ballots. The older owner has the right of way.
	owner paxos.Ballot
	// ballot is zero for a look, and for a finish that only gives the turns back.
	ballot paxos.Ballot
	// mark is the transaction of an accept or a commit, without its changes. An accept without a mark proposes nothing.
	mark *mark
	// last says that the owner gives its turns back afterwards.
	last  bool
	parts []part
}

// rescues reports whether the step carries on the transaction of an earlier ballot.
func (s *step) rescues() bool { return s.mark != nil && s.mark.id != s.ballot }

// part is one partition of a step.
type part struct {
	place
	// electorate is the ID of the ring.Electorate that the coordinator knows.
	electorate uint64
	// written says in a prepare that a change may follow.
	written bool
	reads   []*request.Read
	change  []byte
}

// verdict is a voter's answer to a whole step.
type verdict byte

const (
	agreed verdict = iota
	beaten         // a higher ballot would do
	later          // a table is closed, or the nodes differ on who votes
)

// reply answers a step.
type reply struct {
	verdict verdict
	// beat is the time that a ballot must exceed.
	beat int64
	// votes has one element for each part of a look, a prepare or an accept that was agreed to.
	votes []vote
}

// vote is what a voter has found in a partition before the step.
type vote struct {
	state
	// answers has one element for each read. It is empty if the read has failed, or if the reply is full.
	answers [][]byte
}
