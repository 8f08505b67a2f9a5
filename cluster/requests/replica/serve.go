package replica

import (
	"cmp"
	"context"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
)

// Network delivers the requests of other nodes.
type Network interface {
	Handle(v messaging.Verb, f messaging.Handler)
}

// Peers connects the replica to other nodes.
type Peers struct {
	Net Network
	// Await runs the callback "then" as soon as this node's metadata have reached the given epoch. The callback never runs if the deadline
	// passes first.
	Await func(epoch uint64, deadline time.Time, then func())
	// Spawn runs blocking work, such as disk access, off the network goroutine.
	Spawn func(func())
	// Context returns a context that ends at a deadline. Simulations replace context.WithDeadline here.
	Context func(time.Time) (context.Context, context.CancelFunc)
	// Paced, unless nil, replaces Context for the reads that may wait for turns. It may itself wait.
	Paced readContext
}

type readContext = func(*messaging.Request, *request.Read) (context.Context, context.CancelFunc)

// This method returns an error if a request's epoch is outdated. Handlers call it both before and after their work. During the work, a
// stream may have copied the data to a new replica, or a cleanup may have removed rows.
func (r *Replica) current(q *messaging.Request) error {
	if q.Epoch < r.cluster.Fence() {
		return coordinator.ErrOutdated
	}
	return nil
}

// Serve answers the requests of other nodes.
func (r *Replica) Serve(p Peers) {
	spawn := func(v messaging.Verb, f messaging.Handler) {
		p.Net.Handle(v, func(q *messaging.Request, reply func([]byte, error)) {
			if reply == nil {
				reply = func([]byte, error) {}
			}
			p.Await(q.Epoch, q.Deadline, func() {
				if err := r.current(q); err != nil {
					reply(nil, err)
					return
				}
				p.Spawn(func() { f(q, reply) })
			})
		})
	}
	handle := func(v messaging.Verb, f func(q *messaging.Request) ([]byte, error)) {
		spawn(v, func(q *messaging.Request, reply func([]byte, error)) {
			b, err := f(q)
			reply(b, cmp.Or(err, r.current(q)))
		})
	}
	r.serveVotes(p)
	p.Net.Handle(messaging.Write, r.serveWrite(p, ""))
	p.Net.Handle(messaging.ReadRepair, r.serveWrite(p, stuck.BatchOrRepair))
	spawn(messaging.SiftedHint, func(q *messaging.Request, reply func([]byte, error)) {
		s, err := r.takeHint(q)
		unsynced.Then(s, cmp.Or(err, r.current(q)), func(err error) { reply(nil, err) })
	})
	handle(messaging.BatchStore, func(q *messaging.Request) ([]byte, error) {
		if len(q.Body) < len(schema.UUID{}) {
			return nil, errEmpty
		}
		return nil, r.KeepBatch(schema.UUID(q.Body[:16]), q.Body[16:])
	})
	handle(messaging.BatchRemove, func(q *messaging.Request) ([]byte, error) {
		if len(q.Body) != len(schema.UUID{}) {
			return nil, errEmpty
		}
		return nil, r.DropBatch(schema.UUID(q.Body))
	})
	unpaced := func(q *messaging.Request, _ *request.Read) (context.Context, context.CancelFunc) {
		return p.Context(q.Deadline)
	}
	if p.Paced == nil {
		p.Paced = unpaced
	}
	answer := func(q *messaging.Request, body []byte, contextOf readContext) ([]byte, error) {
		if len(body) == 0 {
			return nil, errEmpty
		}
		rd, err := request.DecodeRead(body[1:], r.cluster.Table)
		switch {
		case err != nil:
			return nil, err
		case rd.Table == nil:
			return nil, errUnknownTable
		}
		rd.Cost = q.Cost
		ctx, cancel := contextOf(q, rd)
		defer cancel()
		return coordinator.Reply(ctx, r.noting(q), nil, rd, body[0])
	}
	read := func(q *messaging.Request) ([]byte, error) { return answer(q, q.Body, p.Paced) }
	handle(messaging.Read, read)
	handle(messaging.ReadRange, read)
	handle(messaging.ReadParts, read)
	handle(messaging.Compare, func(q *messaging.Request) ([]byte, error) {
		ctx, cancel := p.Context(q.Deadline)
		defer cancel()
		return repair.Compare(ctx, r, q.Body, r.cluster.Table)
	})
	handle(messaging.Survey, func(q *messaging.Request) ([]byte, error) {
		ctx, cancel := p.Context(q.Deadline)
		defer cancel()
		return repair.Survey(ctx, r, q.Body, r.cluster.Table, func() time.Time { return time.UnixMicro(r.clock.Count()) })
	})
	for _, v := range [...]messaging.Verb{messaging.PaxosPrepare, messaging.PaxosRead, messaging.PaxosPropose, messaging.PaxosCommit} {
		handle(v, func(q *messaging.Request) ([]byte, error) {
			step, err := paxos.DecodeRequest(q.Body)
			if err != nil {
				return nil, err
			}
			step.Read = func() ([]byte, error) { return answer(q, step.Change, unpaced) }
			reply, err := r.Paxos(v, step)
			if err != nil || v == messaging.PaxosCommit {
				return nil, err
			}
			if !reply.Done || v == messaging.PaxosPropose { // only a promise needs the changes
				reply.Proposal, reply.Update = nil, nil
			}
			return reply.Append(nil), nil
		})
	}
}

// serveWrite returns the handler for the writes of other nodes. A write that will not block is applied directly on the network goroutine,
// so that several replies can be sent together. If "kind" is empty, the writes are new, and the replica may refuse them. With any other
// kind, the writes are applied with ApplyDecided.
func (r *Replica) serveWrite(p Peers, kind stuck.Kind) messaging.Handler {
	return func(q *messaging.Request, reply func([]byte, error)) {
		if reply == nil {
			reply = func([]byte, error) {}
		}
		p.Await(q.Epoch, q.Deadline, func() {
			if err := r.current(q); err != nil {
				reply(nil, err)
				return
			}
			ms, err := r.decode(q.Body)
			if err != nil {
				reply(nil, err)
				return
			}
			if r.engine.Pressed() || r.engine.HasViews() || q.Note != nil || r.engine.Notices().ReadsFirst(ms) {
				p.Spawn(func() { r.write(q, ms, kind, reply) })
			} else {
				r.write(q, ms, kind, reply)
			}
		})
	}
}

// write applies mutations that a peer sent. It replies after their sync, but does not wait for it.
func (r *Replica) write(q *messaging.Request, ms []request.Mutation, kind stuck.Kind, reply func([]byte, error)) {
	var s unsynced.Sync
	var err error
	if kind = kindOf(ms, kind); kind == "" {
		s, err = r.noting(q).Apply(ms)
	} else {
		s, err = r.noting(q).ApplyDecided(kind, ms)
	}
	if err = cmp.Or(reasoned(err), r.current(q)); err != nil || s == nil {
		reply(nil, err)
		return
	}
	s.Then(func(err error) { reply(nil, err) })
}

// kindOf returns the stuck.Kind of a peer's write. The kind decides how the write is applied and how a failure is reported. Normally the
// request's verb implies the kind, which the caller passes as ofVerb. A view update has its own kind. Unlike a new write, a view update
// must not be refused, because the peer has already written the base row.
func kindOf(ms []request.Mutation, ofVerb stuck.Kind) stuck.Kind {
	if len(ms) > 0 && ms[0].Table.View != nil {
		return stuck.ViewUpdate
	}
	return ofVerb
}

// This method returns the replica that serves a request. If the request is traced, the replica is wrapped so that it emits trace events.
func (r *Replica) noting(q *messaging.Request) coordinator.Replica {
	if q.Note == nil {
		return r
	}
	return coordinator.Noting(r, q.Note)
}

// decode reads mutations that a peer sent.
func (r *Replica) decode(b []byte) ([]request.Mutation, error) {
	ms, err := request.DecodeMutations(b, r.cluster.Table)
	if err != nil {
		return nil, err
	}
	for i := range ms {
		if ms[i].Table == nil {
			return nil, errUnknownTable
		}
	}
	return ms, nil
}

// The refusals of a replica.
var (
	// errUnknownTable means that the table is not in this node's schema.
	errUnknownTable = &messaging.Failure{Reason: cql.ReasonIncompatibleSchema, Text: "the table is not known here"}
	errEmpty        = &messaging.Failure{Text: "the request is empty"}
)
