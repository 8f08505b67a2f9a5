package replica

import (
	"hash/crc32"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/internal/paxos"
)

// look answers a PaxosRead without a ballot. The partition's lock makes state and rows those of one moment.
func (a *acceptor) look(q *paxos.Request, l limits) (*paxos.Reply, error) {
	defer a.r.engine.LockPartition(a.table, q.Key)()
	s, _, err := a.load(q.Table, q.Key)
	if err != nil {
		return nil, err
	}
	reply := l.reply(true, s)
	if reply.Update = nil; a.unsynced.of(q.Key).Load() == 0 {
		reply.Seen = seen(q, s.Promised)
	}
	return reply, nil
}

// seen reads for a PaxosRead. The vote counts without an answer, and the proposer's own read then tells the error.
func seen(q *paxos.Request, before paxos.Ballot) *paxos.Seen {
	b, err := q.Read()
	if err != nil {
		b = nil
	}
	return &paxos.Seen{Before: before, Answer: b}
}

// unsynced counts the accepted proposals that wait for the commit log. A look must not rely on one, because a power cut
// would take it back. Partitions share counters.
type unsynced [1024]atomic.Int32

func (u *unsynced) of(key []byte) *atomic.Int32 { return &u[crc32.ChecksumIEEE(key)%uint32(len(u))] }
