package transaction

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/paxos"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/storage/request"
)

// run carries one request through its ballots: it keeps the time, sends the steps, and ends. attempt.go and settle.go decide
// which steps follow. All of that happens inside post, one event at a time.
type run struct {
	*Runner
	c   *coordinator.Coordinator
	ctx context.Context //nolint:containedctx // of the request
	// request is nil if the run only settles what it finds in places.
	request *request.Transaction
	// wanted are the reads of the request.
	wanted     []*request.Read
	partitions []partition
	level      cql.Consistency
	done       func(error) // nil once it was called

	progress
	events events
}

// progress is what changes while a run goes on.
type progress struct {
	owner, ballot paxos.Ballot
	// seen is the time that the next ballot must exceed.
	seen int64
	// now is the time for expiry that the run asks the voters to reach, in Unix seconds. It never goes back.
	now int64
	// reads are what the voters are asked for the wanted reads, as of now.
	reads []*request.Read
	// epoch is that of the metadata by which the sites of the ballot were located.
	epoch uint64
	// proposed is the run's own transaction while it may be accepted somewhere. committed says that it is chosen.
	proposed  *proposal
	committed bool
	// applied says that the last commit has reached the level of the request.
	applied bool
	overdue bool
	// reason says why the run has last waited.
	reason error
	pauses backoff.Pause
	// seat is the run's place in the queues of its node, or nil. A run that has waited there has time at least until graceEnds.
	seat      *seat
	graceEnds time.Time
	// queued lists the nodes at which the run may have turns.
	queued []*ring.Node
	// flying counts the run as a write, which a TRUNCATE waits for. It is nil between ballots.
	flying *atomic.Int64
	stop   func() // stops the timer
}

// events is a queue of functions that run one after the other, on the goroutines that post them.
type events struct {
	mu    sync.Mutex // guards the rest
	queue []func()
	busy  bool
}

func (r *Runner) newRun(ctx context.Context, c *coordinator.Coordinator, partitions []partition, done func(error)) *run {
	x := &run{Runner: r, c: c, ctx: ctx, partitions: partitions, done: done}
	x.owner.Node = r.newOwner()
	x.drawTicket()
	x.reason, x.pauses = errSilent, backoff.Pause{First: 2 * time.Millisecond, Most: 100 * time.Millisecond}
	return x
}

// drawTicket gives the run its age for the voters' turns, and its first ballot.
func (x *run) drawTicket() {
	x.owner.Time = x.voter.tickets.now()
	x.seen = max(x.voter.timestamp()-1, x.voter.horizon.Load().Bar)
}

// post runs an event, unless the run has ended.
func (x *run) post(f func()) {
	e := &x.events
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.queue = append(e.queue, f); e.busy {
		return
	}
	for e.busy = true; len(e.queue) > 0; {
		f, e.queue = e.queue[0], e.queue[1:]
		e.mu.Unlock()
		if x.done != nil {
			f()
		}
		e.mu.Lock()
	}
	e.busy = false
}

func (x *run) after(d time.Duration, f func()) (stop func()) {
	return x.voter.Clock.AfterFunc(d, func() { x.post(f) })
}

// start begins the run.
func (x *run) start() {
	x.post(func() {
		limit := x.c.Timeouts().CAS
		if x.request == nil {
			limit *= recoveryTimeouts
		}
		x.stop = x.after(limit, func() {
			if grace := x.graceEnds.Sub(x.voter.Clock.Now()); grace > 0 {
				x.stop = x.after(grace, x.timeOut)
				return
			}
			x.timeOut()
		})
		if x.request != nil && len(x.request.Writes) == 0 {
			x.fastRead()
			return
		}
		x.resume()
	})
}

// timeOut ends the time for new attempts. A transaction that is proposed gets more time, to learn its result.
func (x *run) timeOut() {
	if x.overdue = true; x.proposed == nil {
		x.giveUp()
		return
	}
	x.stop = x.after(x.c.Timeouts().Write, x.giveUp)
}

// resume goes on with a new ballot.
func (x *run) resume() {
	switch {
	case x.proposed != nil:
		x.recoverIntent(x.proposed.intent)
	case x.overdue:
		x.giveUp()
	case x.request == nil || x.seat != nil:
		x.attempt()
	default:
		x.queue()
	}
}

func (x *run) giveUp() {
	switch {
	case x.committed:
		x.end(notApplied(x.level))
	case x.proposed != nil:
		x.end(unknown(x.reason))
	case x.request == nil:
		x.end(x.reason)
	default:
		x.end(notCommitted(!x.request.Explicit && len(x.request.Writes) > 0, x.reason))
	}
}

func (x *run) end(err error) {
	x.leave()
	x.stop()
	done := x.done
	x.done = nil
	done(err)
}

// leave gives the turns and the seat back, and lets a TRUNCATE go ahead.
func (x *run) leave() {
	for _, n := range x.queued {
		x.send(n, messaging.TransactionFinish, &step{owner: x.owner, last: true}, nil)
	}
	x.queued = nil
	x.leaveQueues()
	x.land()
}

func (x *run) land() {
	if x.flying != nil {
		x.flying.Add(-1)
		x.flying = nil
	}
}

// pause resumes later, because an obstacle needs time to go away.
func (x *run) pause(reason error) {
	x.reason = reason
	x.leave()
	x.after(x.pauses.Next(), x.resume)
}

// locate returns the sites of some partitions, or false after it has paused the run.
func (x *run) locate(partitions []partition) ([]replicaSet, bool) {
	x.land()
	x.flying, x.epoch = x.c.Depart(), x.voter.Epoch()
	if slices.ContainsFunc(partitions, func(p partition) bool { return x.c.StopsWrites(p.table) }) {
		x.pause(errTruncating)
		return nil, false
	}
	return x.voter.locate(partitions), true
}

// prepare asks for promises under a new ballot. The ballot is as low as it can be, so that it does not beat the requests that wait for their turn.
// now is step.now.
func (x *run) prepare(replicaSets []replicaSet, now int64, then func(*poll)) {
	if !x.ballot.IsZero() {
		x.Counts.Retries.Add(1)
	}
	x.seen++
	x.ballot = paxos.Ballot{Time: x.seen, Node: x.owner.Node}
	p := newPoll(replicaSets, x.orRetry(then))
	p.hasty = true
	for _, c := range p.calls {
		if !ring.Has(x.queued, c.node.ID) {
			x.queued = append(x.queued, c.node)
		}
	}
	x.ask(p, messaging.TransactionPrepare, step{ballot: x.ballot, now: now})
}

// orRetry returns a function that calls then if a poll has its majorities, and otherwise resumes.
func (x *run) orRetry(then func(*poll)) func(*poll) {
	return func(p *poll) {
		if p.met() {
			then(p)
			return
		}
		obstacle, contended := p.failure(), false
		for _, c := range p.calls {
			switch {
			case c.reply != nil && c.reply.verdict == later:
				obstacle = errLater
			case c.reply != nil && c.reply.verdict == beaten:
				x.seen, contended = max(x.seen, c.reply.beat), true
			}
		}
		switch {
		case x.seen >= lastTimestamp && x.proposed == nil:
			x.end(errFarFuture)
		case contended && !errors.Is(obstacle, errLater):
			x.reason = errContended
			x.resume()
		default:
			x.pause(cmp.Or(obstacle, errSilent))
		}
	}
}

// patienceAfterRefusal is how long a poll waits for voters that could outvote a refusal. A silent voter would take all of the run's time.
const patienceAfterRefusal = 100 * time.Millisecond

// ask sends a step to the voters of a poll. A poll without a function asks for no replies.
func (x *run) ask(p *poll, verb messaging.Verb, s step) {
	s.owner = x.owner
	for _, c := range p.calls {
		own := p.stepFor(c, verb, s)
		if s.last {
			x.queued = slices.DeleteFunc(x.queued, func(n *ring.Node) bool { return n.ID == c.node.ID })
		}
		if p.then == nil {
			x.send(c.node, verb, own, nil)
			continue
		}
		hint := x.hinter(verb, c.node, own)
		x.send(c.node, verb, own, func(r *reply, err error) {
			if err != nil {
				hint()
			}
			x.post(func() {
				if p.then == nil { // a poll that is judged keeps the votes that were judged
					return
				}
				c.ended, c.reply, c.err = true, r, err
				if p.judge(); p.then != nil && c.refused() {
					x.after(patienceAfterRefusal, func() {
						p.hasty = true
						p.judge()
					})
				}
			})
		})
	}
	p.judge()
}

// hinter returns a function that keeps the changes of a commit for a replica that has missed it.
func (x *run) hinter(verb messaging.Verb, n *ring.Node, s *step) func() {
	if verb != messaging.TransactionCommit || n.ID == x.voter.Self {
		return func() {}
	}
	made := time.UnixMicro(x.voter.Count())
	return func() {
		for _, p := range s.parts {
			if len(p.change) > 0 {
				x.c.Hints().Keep(n, p.change, made)
			}
		}
	}
}

// send sends a step to one node. done may be nil.
func (x *run) send(n *ring.Node, verb messaging.Verb, s *step, done func(*reply, error)) {
	timeout, flying := x.c.Timeouts().Write, x.flying
	ended := func(*reply, error) {}
	if done != nil {
		flying.Add(1)
		ended = func(r *reply, err error) {
			done(r, err)
			flying.Add(-1)
		}
	}
	if n.ID == x.voter.Self {
		x.voter.take(verb, s, x.epoch, x.voter.Clock.Now().Add(timeout), ended)
		return
	}
	if !x.c.Network().Alive(n) {
		ended(nil, messaging.ErrUnreachable)
		return
	}
	m := messaging.Message{Verb: verb, To: n.ID, Body: s.encode(), Timeout: timeout, Epoch: x.epoch}
	if done == nil {
		x.c.Network().Call(n.Internode, m, nil)
		return
	}
	x.c.Network().Call(n.Internode, m, func(b []byte, err error) {
		if err != nil {
			ended(nil, err)
			return
		}
		r, err := decodeReply(b)
		if err != nil {
			ended(nil, err)
			return
		}
		x.voter.tickets.follow(r.ticket)
		ended(r, nil)
	})
}
