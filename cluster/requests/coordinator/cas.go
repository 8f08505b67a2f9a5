package coordinator

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Conditional is a compare-and-set on one partition.
type Conditional struct {
	Placement *ring.Placement
	// Read selects the rows that the function Decide needs. It names exactly one partition key.
	Read *request.Read
	// Decide checks the condition. If the condition holds, Decide returns the mutations and true. The mutations must use the parameter
	// "ballot", a time in microseconds, as their timestamp. Decide is called again for each Paxos retry.
	Decide func(it row.Iterator, ballot int64) (ms []request.Mutation, applied bool, err error)
	// Serial is the consistency level of the Paxos rounds. Commit is the consistency level at which the decided write is applied.
	Serial, Commit cql.Consistency
	// Sent is the timestamp that the client has sent with its request, or 0.
	Sent int64
}

// CAS runs a conditional write. The conditional writes of one partition are linearizable. A cluster of one node decides in one step,
// without a Paxos round. Source: StorageProxy.cas.
func (c *Coordinator) CAS(ctx context.Context, w Conditional) (applied bool, err error) {
	x := c.newConditional(w)
	for {
		applied, err = c.attemptInTurn(ctx, x)
		pause, again := x.after(applied, err)
		if pause > 0 {
			paused := make(chan struct{})
			c.clock.AfterFunc(pause, func() { close(paused) })
			<-paused
		}
		if !again {
			return applied, err
		}
	}
}

// attemptInTurn makes one attempt at a conditional write, and waits for its result.
func (c *Coordinator) attemptInTurn(ctx context.Context, w *conditionalWrite) (applied bool, err error) {
	replicas := w.Placement.Replicas(c.token(w.Read.Keys[0]))
	if err := c.canAgree(replicas, w.Serial); err != nil {
		return false, err
	}
	if isAlone(w.Placement) {
		return c.casAlone(ctx, w, replicas)
	}
	if w.Read, err = w.Read.Clone(); err != nil { // requests to replicas may outlive this call
		return false, err
	}
	w.Read.InShares = !w.Read.ByName()
	partition := string(w.Read.Table.ID[:]) + string(w.Read.Keys[0])
	end, ok := c.takeTurn(partition) // clients of this node take turns, so that their ballots do not compete
	if !ok {
		return false, c.newRound(ctx, w.Placement, w.Read, w.Serial).timeout(0)
	}
	// A round that hangs on the local disk must not keep the partition from later rounds, which can do without that disk.
	end = sync.OnceFunc(end)
	defer c.clock.AfterFunc(c.timeouts.Load().CAS, end)()
	defer end()
	err = wait(func(done func(error)) {
		c.attempt(ctx, w, func(ok bool, err error) {
			applied = ok
			done(err)
		})
	})
	return applied, err
}

// isAlone reports whether the cluster has only one node. A larger cluster always runs Paxos rounds, even if the replication factor is 1.
func isAlone(p *ring.Placement) bool { return len(p.Topology.Nodes()) == 1 }

// canAgree checks that a majority of the voters is up.
func (c *Coordinator) canAgree(replicas []*ring.Node, serial cql.Consistency) error {
	e := ring.Elect(replicas, serial, c.self.DC)
	live := 0
	for _, n := range e.Voters {
		if c.alive(n) {
			live++
		}
	}
	if live < e.Majority {
		return cql.UnavailableError(serial, "", e.Majority, live)
	}
	return nil
}

// casAlone runs a conditional write in a cluster of one node. The local replica reads, decides and writes in one step.
func (c *Coordinator) casAlone(ctx context.Context, w *conditionalWrite, replicas []*ring.Node) (applied bool, err error) {
	if err := w.Placement.Sufficient(ring.QuorumOf(w.Serial), c.self.DC, replicas, c.alive); err != nil {
		return false, err // too few replicas are up to read the condition
	}
	var undecided error
	choose := func() int64 { return c.ballotTime(w.Read.Keys[0], w.wanted) }
	err = c.local.Agree(w.Read.Table, w.Read.Keys[0], choose, func(ballot int64) (ms []request.Mutation, err error) {
		defer func() { undecided = err }()
		watch := w.watch(ballot)
		w.Read.Watch = watch.Wrap
		it, err := c.local.Read(ctx, w.Read)
		if err != nil {
			return nil, c.ReadError(err, ring.QuorumOf(w.Serial))
		}
		defer it.Close()
		if ms, applied, err = w.decide(c.LocalRows(it, w.Read, ring.QuorumOf(w.Serial)), watch, ballot); err != nil || !applied {
			return nil, err
		}
		if short := w.Placement.Sufficient(w.Commit, c.self.DC, replicas, c.alive); short != nil {
			return nil, short
		}
		return ms, nil
	})
	if undecided != nil {
		return false, undecided
	}
	// A condition that has failed waits too, because it may have read a write that is not synced yet.
	if err == nil {
		if err := c.AwaitSync(c.local.Tail(w.Read.Table), w.Commit, cql.WriteCAS); err != nil {
			return applied, err
		}
	}
	return applied, c.WriteError(cmp.Or(err, c.current(w.Placement.Epoch)), w.Commit, cql.WriteCAS)
}

// StartCAS is the asynchronous form of CAS.
func (c *Coordinator) StartCAS(ctx context.Context, w Conditional, done func(applied bool, err error)) {
	c.startAttempts(ctx, c.newConditional(w), done)
}

func (c *Coordinator) startAttempts(ctx context.Context, w *conditionalWrite, done func(applied bool, err error)) {
	c.attempt(ctx, w, func(applied bool, err error) {
		switch pause, again := w.after(applied, err); {
		case again:
			c.clock.AfterFunc(pause, func() { c.startAttempts(ctx, w, done) })
		case pause > 0:
			c.clock.AfterFunc(pause, func() { done(applied, err) })
		default:
			done(applied, err)
		}
	})
}

// attempt makes one attempt at a conditional write.
func (c *Coordinator) attempt(ctx context.Context, w *conditionalWrite, done func(applied bool, err error)) {
	if isAlone(w.Placement) {
		done(c.casAlone(ctx, w, w.Placement.Replicas(c.token(w.Read.Keys[0]))))
		return
	}
	r := c.newRound(ctx, w.Placement, w.Read, w.Serial)
	r.wanted = w.wanted
	r.decide = func(a *answer.Answer, ballot int64) ([]request.Mutation, bool, error) {
		watch := w.watch(ballot)
		it := merge.Rows(ctx, c.layoutOf(w.Read.Table), watch.Wrap(a.Source()))
		defer it.Close()
		ms, applied, err := w.decide(it, watch, ballot)
		if err != nil || !applied {
			return nil, false, err
		}
		if short := r.p.SufficientToWrite(w.Commit, c.self.DC, c.token(w.Read.Keys[0]), c.alive); short != nil {
			// Too few replicas are up for the commit, so fail before anything is proposed. A later failure would not stop the write,
			// because another node would finish the proposal.
			return nil, false, short
		}
		if err := c.CheckProposal(ms); err != nil {
			return nil, false, err
		}
		return ms, true, nil
	}
	r.commitAt = w.Commit
	r.done = func(_ *answer.Answer, applied bool, err error) { done(applied, err) }
	r.begin()
}

// startSerial reads the first block of one partition at SERIAL or LOCAL_SERIAL, and passes the answer to the callback. The read is
// linearizable with the partition's conditional writes.
func (c *Coordinator) startSerial(ctx context.Context, p *ring.Placement, rd *request.Read, replicas []*ring.Node, cl cql.Consistency, done func(*answer.Answer, error)) {
	if err := c.canAgree(replicas, cl); err != nil {
		done(nil, err)
		return
	}
	c.newRound(ctx, p, rd, cl).beginRead(done)
}

// FinishRound runs a Paxos round on a partition, so that no earlier proposal stays undecided. All replicas must take part, because the
// proposal may have been made at either SERIAL or LOCAL_SERIAL.
func (c *Coordinator) FinishRound(ctx context.Context, t *schema.Table, key []byte) error {
	p := c.cluster.Placement(t)
	if p == nil {
		return nil
	}
	r := c.newRound(ctx, p, &request.Read{Table: t, Keys: [][]byte{key}, Now: c.time.Trusted().Unix(), RowLimit: 1, InShares: true}, cql.Serial)
	r.unanimous = true
	r.elect()
	return waitUntil(ctx, func(done func(error)) { r.beginRead(func(_ *answer.Answer, err error) { done(err) }) })
}

// beginRead starts a Paxos round that only reads. The round may finish the change of another proposer, but has no change of its own.
func (r *round) beginRead(done func(*answer.Answer, error)) {
	r.reading = true
	r.decide = func(*answer.Answer, int64) ([]request.Mutation, bool, error) { return nil, false, nil }
	r.done = func(a *answer.Answer, _ bool, err error) { done(a, err) }
	r.begin()
}

// finishRounds waits until a majority of the replicas has applied every decided conditional write. It covers the partitions that the read
// rd names.
func (c *Coordinator) finishRounds(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) error {
	for _, key := range rd.Keys {
		one := &request.Read{Table: rd.Table, Keys: [][]byte{key}, Now: rd.Now, RowLimit: 1, InShares: true}
		err := wait(func(done func(error)) {
			c.startSerial(ctx, p, one, p.Replicas(c.token(key)), cl, func(_ *answer.Answer, err error) { done(err) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// These constants bound the backoff after a Paxos round has lost to another ballot. The backoff doubles with each retry.
const (
	firstBackoff = 5 * time.Millisecond
	lastBackoff  = 100 * time.Millisecond
)

// takeTurn locks a partition for a conditional write. It fails if the partition stays locked for the whole timeout of such a write.
func (c *Coordinator) takeTurn(partition string) (end func(), ok bool) {
	if end, ok = c.turns.TryTake(partition); ok {
		return end, true
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer c.clock.AfterFunc(c.timeouts.Load().CAS, cancel)()
	end, err := c.turns.Take(ctx, partition)
	return end, err == nil
}
