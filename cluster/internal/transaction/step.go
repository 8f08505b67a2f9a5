package transaction

import (
	"github.com/helenusdb/helenus/cluster/internal/paxos"
	"github.com/helenusdb/helenus/storage/request"
)

// step is a request to a voter, for all partitions of a transaction that the voter holds. The verb says which step it is.
type step struct {
	// owner names the request through all its ballots. Its time is a ticket, and the older owner has the right of way.
	owner paxos.Ballot
	// ballot is zero for a look, and for a finish that only gives the turns back.
	ballot paxos.Ballot
	// intent is the transaction of an accept or a commit, without its changes. An accept without a mark proposes nothing.
	intent *intent
	// now, in Unix seconds, is the coordinator's time for expiry in a look or a prepare. It is 0 if the coordinator does not ask
	// for the partitions' times: it only settles, its client has named the time, or it runs an earlier version.
	now int64
	// last says that the owner gives its turns back afterwards.
	last  bool
	parts []part
}

// rescues reports whether the step carries on the transaction of an earlier ballot.
func (s *step) rescues() bool { return s.intent != nil && s.intent.id != s.ballot }

// part is one partition of a step.
type part struct {
	partition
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
	// beat is the time that a ballot must exceed. In the reply to a TransactionNewest it is the time that a timestamp must exceed.
	beat int64
	// votes has one element for each part of a look, a prepare or an accept that was agreed to.
	votes []vote
	// times has the expiry time of each vote's partition, after the step, and ticket is the time of the voter's tickets. Both are
	// set only if the step has a time, and never by an earlier version.
	times  []int64
	ticket int64
}

// vote is what a voter has found in a partition before the step.
type vote struct {
	state
	// answers has one element for each read. It is empty if the read has failed, or if the reply is full.
	answers [][]byte
}
