package coordinator

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
)

// WriteCounter applies increments. For each partition, one replica is the leader. The leader adds the increments to its own shard and
// replicates the shard. If this node is a replica, it is the leader. Otherwise the leader is the nearest replica in this node's data
// center. Increments are never retried, because an increment that timed out may have been counted. The sync in the result is as for
// WriteUnsynced.
//
// Source: org.apache.cassandra.service.StorageProxy.mutateCounter. Deviation: Cassandra picks the leader at random, and Cassandra's leader
// reports success even if the other replicas do not answer.
func (c *Coordinator) WriteCounter(p *ring.Placement, ms []request.Mutation, cl cql.Consistency) (unsynced.Sync, error) {
	if !c.onlyLocal(p, ms) {
		return nil, wait(func(done func(error)) { c.StartCounter(p, ms, cl, done) })
	}
	if err := c.canCount(p, ms, cl); err != nil {
		return nil, err
	}
	_, s, err := c.count(p, ms)
	return s, c.WriteError(err, cl, cql.WriteCounter)
}

// canCount checks that each partition has a live replica to lead its write, and enough replicas for the level.
func (c *Coordinator) canCount(p *ring.Placement, ms []request.Mutation, cl cql.Consistency) error {
	for i := range ms {
		if !slices.ContainsFunc(p.Replicas(ms[i].Token), c.alive) {
			return cql.UnavailableError(cl, "", p.BlockFor(cl, c.self.DC), 0)
		}
	}
	return c.sufficient(p, ms, cl)
}

// StartCounter is the asynchronous form of WriteCounter. Its result includes the sync.
func (c *Coordinator) StartCounter(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, done func(error)) {
	if err := c.canCount(p, ms, cl); err != nil {
		done(err)
		return
	}
	groups := byPartition(ms)
	all := &joined{errs: make([]error, len(groups)), left: len(groups), done: done, partly: func(err error) error { return c.PartlyApplied(err, cl, cql.WriteCounter) }}
	for i, g := range groups {
		c.startCounter(p, g, cl, func(err error) { all.end(i, err) })
	}
}

// startCounter hands one partition's increments to the replica that leads the write. If this node is the leader and refuses the write as
// overloaded, another replica is asked.
func (c *Coordinator) startCounter(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, done func(error)) {
	replicas := p.Replicas(ms[0].Token)
	// No spare can take over from a leader, because the increment might then count twice. So a node whose disk is doubted does not lead,
	// unless the write must wait for that disk anyway.
	other := func(n *ring.Node) bool { return !c.isSelf(n) && c.alive(n) }
	canLead := func(n *ring.Node) bool {
		return other(n) && n.DC == c.self.DC && (!c.Suspect(n) || c.Suspect(c.self)) && p.Sufficient(cl, c.self.DC, replicas, other) == nil
	}
	if c.holds(replicas) && !slices.ContainsFunc(ms, c.lacksShard) && (c.inline(c.self) || !slices.ContainsFunc(replicas, canLead)) {
		c.lead(p, ms, cl, c.timeouts.Load().Counter, func(err error) {
			if !isOverloaded(err) {
				done(err)
			} else if others := slices.DeleteFunc(c.candidates(replicas, cl), c.isSelf); len(others) > 0 {
				c.askLeader(p, ms, cl, others, done)
			} else {
				done(err)
			}
		})
		return
	}
	nodes := c.candidates(replicas, cl)
	if len(nodes) == 0 {
		done(p.Sufficient(cl, c.self.DC, replicas, c.alive))
		return
	}
	c.askLeader(p, ms, cl, slices.DeleteFunc(nodes, c.isSelf), done)
}

// askLeader asks one of the given nodes to lead a counter write, and prefers the local data center. If that node has lost its counter
// shard or refuses writes, askLeader asks the next node.
func (c *Coordinator) askLeader(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, nodes []*ring.Node, done func(error)) {
	if len(nodes) == 0 {
		done(cql.UnavailableError(cl, "", p.BlockFor(cl, c.self.DC), 0))
		return
	}
	at := max(slices.IndexFunc(nodes, func(n *ring.Node) bool { return n.DC == c.self.DC && !c.Suspect(n) }), 0)
	leader := nodes[at]
	m := messaging.Message{Verb: messaging.CounterLead, Body: request.EncodeMutations([]byte{byte(cl)}, ms), Timeout: c.timeouts.Load().Counter, Epoch: p.Epoch}
	c.Call(leader, m, func(reply []byte, err error) {
		switch {
		case err == nil && len(reply) == 0:
			done(nil)
		case IsLacking(err), err == nil && len(nodes) > 1 && isOverloaded(decodeOutcome(reply)):
			c.askLeader(p, ms, cl, slices.Delete(nodes, at, at+1), done)
		case err == nil:
			done(decodeOutcome(reply))
		case IsSilent(err):
			done((&Acks{Consistency: cql.One, Need: 1}).WriteTimeout(cql.WriteCounter))
		default:
			a := Acks{Consistency: cql.One, Need: 1}
			a.Fail(leader, failure(leader, err))
			done(a.WriteFailure(cql.WriteCounter))
		}
	})
}

// isOverloaded reports whether a replica has refused a write without applying it, as it does on a full disk.
func isOverloaded(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == cql.CodeOverloaded
}

// lacksShard reports whether this node may have lost its own shard of the counter that the given mutation changes. The node cannot lead
// the write then, because a leader adds the increment to its shard.
func (c *Coordinator) lacksShard(m request.Mutation) bool {
	return m.Counter && c.store.Lacks(&request.Read{Table: m.Table, Keys: [][]byte{m.Key}})
}

// lead applies increments locally and replicates the result.
func (c *Coordinator) lead(p *ring.Placement, ms []request.Mutation, cl cql.Consistency, timeout time.Duration, done func(error)) {
	led, s, err := c.count(p, ms)
	unsynced.Then(s, err, func(err error) {
		if err != nil {
			done(c.WriteError(err, cl, cql.WriteCounter))
			return
		}
		c.startWrite(p, led, cl, cql.WriteCounter, timeout, true, c.made(), done)
	})
}

// This method adds increments to this node's counter shards, and returns the new shards.
func (c *Coordinator) count(p *ring.Placement, ms []request.Mutation) (led []request.Mutation, s unsynced.Sync, err error) {
	err = c.Fenced(p.Epoch, func() (err error) {
		led, s, err = c.local.Lead(ms)
		return err
	})
	return led, s, err
}

// Server delivers the requests of other coordinators.
type Server interface {
	Handle(v messaging.Verb, f messaging.Handler)
}

// ErrNoTable is returned for increments of a table that is not known here.
var ErrNoTable = &messaging.Failure{Reason: cql.ReasonIncompatibleSchema, Text: "the table is not known here"}

// Serve registers the handlers for the requests of other coordinators. The handlers pass blocking work to the function "spawn", which must
// run that work outside the network goroutine.
func (c *Coordinator) Serve(s Server, spawn func(func())) {
	c.serveRelays(s)
	s.Handle(messaging.CounterLead, func(q *messaging.Request, reply func([]byte, error)) {
		if reply == nil || len(q.Body) == 0 {
			return
		}
		ms, err := request.DecodeMutations(q.Body[1:], c.cluster.Table)
		if err == nil && (len(ms) == 0 || ms[0].Table == nil) {
			err = ErrNoTable
		}
		if err != nil {
			reply(nil, err)
			return
		}
		spawn(func() {
			p := c.cluster.Placement(ms[0].Table)
			if p == nil {
				reply(nil, ErrNoTable)
				return
			}
			if c.current(q.Epoch) != nil || !c.holds(p.Writers(ms[0].Token)) { // this node may have lost its counter shard in a move
				reply(nil, ErrOutdated)
				return
			}
			if slices.ContainsFunc(ms, c.lacksShard) {
				reply(nil, ErrLacking)
				return
			}
			timeout := c.timeouts.Load().Counter * 9 / 10 // answer before the sender gives up
			c.lead(p, ms, cql.Consistency(q.Body[0]), timeout, func(err error) { reply(encodeOutcome(err), nil) })
		})
	})
}

// ledOutcome is the error that the leader of a counter write sends back to the coordinator, as JSON.
type ledOutcome struct {
	Code    cql.ErrorCode     `json:"code"`
	Message string            `json:"message"`
	Timeout *cql.WriteTimeout `json:"timeout,omitempty"`
	Failure *cql.WriteFailure `json:"failure,omitempty"`
}

func encodeOutcome(err error) []byte {
	if err == nil {
		return nil
	}
	o := ledOutcome{Code: cql.CodeServer, Message: err.Error()}
	if e, ok := errors.AsType[*cql.Error](err); ok {
		o.Code, o.Message = e.Code, e.Message
		switch d := e.Detail.(type) {
		case *cql.WriteTimeout:
			o.Timeout = d
		case *cql.WriteFailure:
			o.Failure = d
		}
	}
	b, _ := json.Marshal(&o) // cannot fail
	return b
}

func decodeOutcome(b []byte) error {
	var o ledOutcome
	if err := json.Unmarshal(b, &o); err != nil {
		return errReply
	}
	e := &cql.Error{Code: o.Code, Message: o.Message}
	switch {
	case o.Timeout != nil:
		e.Detail = o.Timeout
	case o.Failure != nil:
		e.Detail = o.Failure
	}
	return e
}
