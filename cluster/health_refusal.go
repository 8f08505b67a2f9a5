package cluster

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/health"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/storage/request"
)

// Refusal implements server.Options.Refusal. A login reads its role from other nodes, so it must not begin while the links are dead: some
// drivers never reconnect after a failed login.
func (h *healthService) Refusal(login bool) error {
	v := h.monitor.Verdict()
	return h.refuseIf(v.Refusing || login && v.RoundTrip == health.Never, v)
}

// Failed implements server.Options.Failed. A node that lacks a schema change cannot know whether a statement is invalid.
func (h *healthService) Failed(e *cql.Error) error {
	switch e.Code {
	case cql.CodeReadTimeout, cql.CodeWriteTimeout, cql.CodeUnavailable, cql.CodeOverloaded, cql.CodeServer:
		h.failed.Store(true)
	}
	v := h.monitor.Verdict()
	return h.refuseIf(v.Behind && e.Code == cql.CodeInvalid && !errors.Is(e, fair.ErrCancelled), v)
}

// schemaRefusal returns the error for a schema change that this node could not complete, or nil.
func (h *healthService) schemaRefusal() error {
	v := h.monitor.Verdict()
	return h.refuseIf(v.RefusingSchema || v.Behind, v)
}

// faulty reports whether a request needs to be checked for a refusal at all.
func (h *healthService) faulty() bool { return h.monitor.Verdict().Fault != "" }

// readRefusal returns the error for a read, or the Paxos round of a conditional write, whose replicas would not answer in time.
func (h *healthService) readRefusal(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) error {
	if !h.faulty() {
		return nil
	}
	timeout := h.coord.Timeouts().Read
	if rd.Keys == nil {
		timeout = h.coord.Timeouts().Range
	} else if cl.IsSerial() {
		timeout = h.coord.Timeouts().Write
	}
	return h.reachRefusal(ctx, p, rd.Table, ring.QuorumOf(cl), timeout, h.coord.ReplicaSets(p, rd)...)
}

// writeRefusal returns the error for a write whose replicas would not answer in time.
func (h *healthService) writeRefusal(ctx context.Context, ms []request.Mutation, cl cql.Consistency) (err error) {
	for i := 0; i < len(ms) && err == nil && h.faulty(); i++ {
		timeout := h.coord.Timeouts().Write
		if ms[i].Counter {
			timeout = h.coord.Timeouts().Counter
		}
		if p := h.placementOf(ms[i].Table); p != nil {
			err = h.reachRefusal(ctx, p, ms[i].Table, cl, timeout, p.Replicas(ms[i].Token))
		}
	}
	return err
}

// transactionRefusal returns the error for a transaction whose voters would not answer in time.
func (h *healthService) transactionRefusal(ctx context.Context, t *request.Transaction) (err error) {
	if !h.faulty() {
		return nil
	}
	check := func(rd *request.Read) {
		if p := h.placementOf(rd.Table); p != nil {
			err = cmp.Or(err, h.readRefusal(ctx, p, rd, cql.Serial))
		}
	}
	for _, rd := range t.Reads {
		check(rd)
	}
	for _, w := range t.Writes {
		check(&request.Read{Table: w.Table, Keys: [][]byte{w.Key}})
	}
	return err
}

// reachRefusal returns an error if this node's links are too slow to meet a consistency level in each set of replicas within the timeout.
func (h *healthService) reachRefusal(ctx context.Context, p *ring.Placement, t *schema.Table, cl cql.Consistency, timeout time.Duration, sets ...[]*ring.Node) error {
	v := h.monitor.Verdict()
	refusal := h.refuseIf(v.TooSlowFor(max(timeout, cql.Remaining(ctx))), v)
	inReach := func(x *ring.Node) bool {
		return x.ID == h.self.ID || h.alive(x) && (refusal == nil || x.DC != h.self.DC && !h.Suspect(x))
	}
	for _, replicas := range sets {
		if short := p.Sufficient(cl, h.self.DC, replicas, inReach); short != nil {
			// Such a request is only one step of a client's statement, so the node cannot promise that nothing was applied.
			if refusal != nil && (schema.IsSystem(t.Keyspace) || h.metadata().Migration.Moves(t.Keyspace)) {
				return short
			}
			return refusal
		}
	}
	if !schema.IsSystem(t.Keyspace) {
		h.servable.Store(true)
	}
	return nil
}

// refuseIf returns an error that sends the client to another node. It has the code IS_BOOTSTRAPPING, because drivers then try the next node
// even for a statement that is not marked as idempotent. After OVERLOADED, the Java driver would not.
func (h *healthService) refuseIf(sick bool, v *health.Verdict) error {
	if !sick || h.opts.Peers.ServeWhenSick || h.keepServing.Load() {
		return nil
	}
	return &cql.Error{Code: cql.CodeBootstrapping, Message: "Nothing was applied. Try another node, because this one is sick: " + v.Fault}
}

// KeepServing turns the refusal of clients off, or back on.
func (h *healthService) KeepServing(keep bool) { h.keepServing.Store(keep) }
