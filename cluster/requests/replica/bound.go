package replica

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
)

// These durations are in microseconds.
const (
	boundLead = tableevents.BoundLead
	// boundStep is the least amount by which the bound is raised, so that few votes have to store it.
	boundStep = boundLead / 8
)

// ballotBound saves the syncs of promises. It keeps a ballot time on disk that lies a little ahead, and the acceptor promises any ballot up
// to that time without a sync. After a crash, the acceptor behaves as if it had promised that time for every partition.
type ballotBound struct {
	engine *storage.Engine
	events *tableevents.Log
	clock  *clock.Clock
	// now reads the monotonic clock, which showed "started" at the node's start.
	now     func() time.Time
	started time.Time
	// synced is the bound that is known to be on disk.
	synced atomic.Int64

	mu longlock.Disk // guards the rest, and the changes of "synced"
	// stored is the last bound that this run has put into the commit log, or 0.
	stored    int64
	withdrawn bool
}

// covers reports whether a promise that is in the commit log already needs no sync.
func (b *ballotBound) covers(ballot paxos.Ballot) bool { return ballot.Time <= b.synced.Load() }

// forgotten returns the latest ballot time that an earlier run, or a former replica, may have promised without leaving a record.
//
// A bound from a fast clock would date all conditional writes into the future. So it holds only while a round of that run may be going on.
func (b *ballotBound) forgotten() int64 {
	at := b.events.ForgottenBallots()
	if at != 0 && at-boundLead > b.clock.Trusted().Add(clockSlack).UnixMicro() && b.now().Sub(b.started) > roundTime {
		return 0
	}
	return at
}

// inDoubt returns the same time as the method "forgotten" until the node has recovered the promises of the unfinished rounds, and then 0.
func (b *ballotBound) inDoubt() int64 {
	if at := b.forgotten(); at != 0 && !b.events.Records().Recovered(at) {
		return at
	}
	return 0
}

// PromisesInDoubt returns the ballot time up to which the replica has to recover its promises, or 0. The result "wait" says for how much
// longer a round with such a ballot may be going on.
func (r *Replica) PromisesInDoubt() (bound int64, wait time.Duration) {
	bound = r.acceptor.bound.inDoubt()
	return bound, time.UnixMicro(bound).Add(roundTime).Sub(r.clock.Trusted())
}

// RecoverPromises stores a promise for each round that another node knows as unfinished in some ranges. The promise is no later than the
// given bound, up to which this replica refuses all ballots anyway.
func (r *Replica) RecoverPromises(ctx context.Context, from *ring.Node, ranges token.Ranges, bound int64) error {
	return r.paxosOf(ctx, r.coord, from, ranges, coordinator.AskData, func(t *schema.Table, key []byte, s *paxos.State) error {
		if len(s.Proposal) == 0 && s.Promised.Time <= max(s.Accepted.Time, s.Committed.Time) {
			return nil
		}
		promise := paxos.Ballot{Time: min(max(s.Promised.Time, s.Accepted.Time), bound)}
		own, _, err := r.acceptor.load(t.ID, key)
		if err != nil || max(own.Promised.Time, own.Committed.Time) >= promise.Time {
			return err
		}
		r.replaying.RLock()
		defer r.replaying.RUnlock()
		return r.acceptor.merge(t, key, &paxos.State{Promised: promise})
	})
}

// toBeat returns the time that a refusal names in place of the forgotten promises. That is 0 if the time is about to come by itself. A
// proposer that jumped ahead to it would hide the plain writes that follow its own.
func (b *ballotBound) toBeat() int64 {
	if lead := b.forgotten() - b.clock.Trusted().UnixMicro(); 0 < lead && lead <= boundLead {
		return 0
	}
	return b.forgotten()
}

// syncAndRaise syncs the commit log for a vote, and lets a higher bound share that sync.
func (b *ballotBound) syncAndRaise(ballot paxos.Ballot) error {
	// The bound applies to all partitions, so neither a fast proposer nor a jump of this node's clock may push it into the future.
	next := max(min(ballot.Time, b.clock.Earliest().UnixMicro())+boundLead, b.forgotten())
	b.mu.Lock()
	if !b.withdrawn && next >= b.stored+boundStep && b.events.SetBallotBound(next) == nil { // after an error, promises are synced
		b.stored = next
	}
	stored := b.stored
	b.mu.Unlock()
	if err := b.engine.Sync(); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.withdrawn {
		b.synced.Store(max(stored, b.synced.Load()))
	}
	return nil
}

// SyncPromises prepares for an orderly stop. It syncs all promises, now and from now on, so that the next run has forgotten none. If that
// fails, or ctx ends first, the next run only takes the stop for a crash.
func (r *Replica) SyncPromises(ctx context.Context) {
	ctx, done := context.WithCancel(ctx)
	go func() {
		defer done()
		r.acceptor.bound.withdraw()
	}()
	<-ctx.Done()
}

func (b *ballotBound) withdraw() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.synced.Store(0)
	if b.withdrawn = true; b.stored != 0 && b.engine.Sync() == nil {
		_ = b.events.SetBallotBound(b.forgotten())
	}
}
