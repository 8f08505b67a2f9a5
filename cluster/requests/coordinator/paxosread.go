package coordinator

import (
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// isShort reports whether the round may combine the prepare step with the read, so that each voter sends its rows with its promise. That
// requires that a majority of the voters is enough for a quorum read, which is not the case while data move between nodes or are owed.
// Source: org.apache.cassandra.service.paxos.PaxosPrepare.
func (r *round) isShort() bool {
	return !r.unanimous && r.p.Other() == nil && !r.isOwed() &&
		r.p.BlockFor(ring.QuorumOf(r.serial), r.c.self.DC) <= r.electorate.Majority
}

// question returns the encoded read that a PaxosRead request carries. If this node is a voter with a sound disk, it reads the data itself,
// and the other voters are asked for digests.
func (r *round) question() []byte {
	kind := AskData
	if r.digests = r.c.holds(r.electorate.Voters) && r.c.inline(r.c.self); r.digests {
		kind = AskDigest
	}
	return request.AppendRead(append(make([]byte, 0, 64), kind), r.rd)
}

func (r *round) readHere() ([]byte, error) { return r.c.local.Answer(r.ctx, nil, r.rd) }

// This method tries to serve a serial read without a ballot. Such a read writes nothing and disturbs no other Paxos round. It is safe if a
// majority of the voters have no unfinished round and return the same rows. Otherwise the read goes on as a normal Paxos round.
func (r *round) look() {
	r.looked, r.ballot = true, paxos.Ballot{}
	r.ask(messaging.PaxosRead, r.question(), func(s *votes) {
		if s.acks.Status() != Met {
			r.lost(s)
			return
		}
		replies := s.replies
		if noOpenRound(replies) {
			if a := r.agreed(replies); a != nil {
				r.done(a, false, nil)
				return
			}
		}
		r.begin()
	})
}

func noOpenRound(votes []vote) bool {
	replies := make([]*paxos.Reply, len(votes))
	for i, v := range votes {
		replies[i] = v.Reply
	}
	return paxos.NoOpenRound(replies)
}

// This method returns the rows that came with the Paxos votes, if all voters have read the same rows and the round needs no further rows.
// Otherwise it returns nil. After a nil result, the round makes an ordinary quorum read, which repairs the replicas or reports their
// errors.
func (r *round) agreed(votes []vote) *answer.Answer {
	var data []byte
	var digest answer.Digest
	for i, v := range votes {
		if v.Seen == nil || len(v.Seen.Answer) == 0 {
			return nil
		}
		var d answer.Digest
		if r.digests && !r.c.isSelf(v.from) {
			copy(d[:], v.Seen.Answer)
		} else {
			data, d = v.Seen.Answer, answer.DigestOf(v.Seen.Answer)
		}
		if i > 0 && d != digest {
			return nil
		}
		digest = d
	}
	if data == nil {
		return nil
	}
	a, err := answer.DecodeFor(r.rd.Memory, data, r.rd.Table)
	if err != nil {
		return nil
	}
	if !r.reading && len(a.Partitions) > 0 && !a.Partitions[0].Whole {
		a.Paid.Close()
		return nil
	}
	return a
}
