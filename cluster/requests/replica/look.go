package replica

import (
	"hash/crc32"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/requests/paxos"
)

// This method answers a PaxosRead that has no ballot. Such a read leaves the Paxos state unchanged. The partition is locked meanwhile, so
// the Paxos state and the rows in the reply are from the same moment.
func (a *acceptor) look(q *paxos.Request, l limits) (*paxos.Reply, error) {
	defer a.r.engine.LockPartition(a.table, q.Key)()
	s, _, err := a.load(q.Table, q.Key)
	if err != nil {
		return nil, err
	}
	reply := l.reply(true, s)
	if reply.Update = nil; a.unsynced.of(q.Key).Load() == 0 {
		reply.Seen = a.seen(q, s.Promised)
	}
	return reply, nil
}

// This method reads the rows for the reply to a PaxosRead. If the read fails, the vote is sent without rows and still counts. The
// proposer then makes an ordinary read, which reports the error.
func (a *acceptor) seen(q *paxos.Request, before paxos.Ballot) *paxos.Seen {
	b, err := q.Read()
	if err != nil {
		b = nil
	}
	before.Time = max(before.Time, a.bound.inDoubt())
	return &paxos.Seen{Before: before, Answer: b}
}

// unsyncedVotes counts the accepted proposals that are not synced to the commit log yet. A serial read without a ballot must not rely on such a
// proposal, because a power cut could undo it. Several partitions share each counter.
type unsyncedVotes [1024]atomic.Int32

func (u *unsyncedVotes) of(key []byte) *atomic.Int32 {
	return &u[crc32.ChecksumIEEE(key)%uint32(len(u))]
}
