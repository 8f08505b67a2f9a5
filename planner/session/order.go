package session

import (
	"bytes"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/planner"
)

// The plain writes of a connection may run in any order, on other goroutines and other nodes. They still take effect in the order of
// their arrival, because they get the node's timestamps in that order, on the connection's goroutine.

// needsTimestamp reports whether a statement takes a timestamp from the node. A write that has the client's timestamp needs one only for
// the paths of new list elements. Reads take none, because all cores share the counter of the timestamps.
func (s *statement) needsTimestamp(clientSentOne bool) bool {
	needs := func(p *planner.ModificationPlan) bool { return !clientSentOne || p.AddsElements() }
	switch body := s.plan.Body.(type) {
	case *planner.ModificationPlan:
		return needs(body)
	case *planner.BatchPlan:
		return slices.ContainsFunc(body.Statements, needs)
	}
	return false
}

// takeTimestamp gives the request the node's timestamp, if the statement needs one. A request that starts again keeps its timestamp.
func (k *call) takeTimestamp(st *statement) {
	if k.r.Timestamp == 0 && st.needsTimestamp(k.opts.HasTimestamp) {
		k.r.Timestamp = k.h.o.Backend.Timestamp(k.opts.Now)
	}
	k.opts.NodeTimestamp = k.r.Timestamp
}

var _ server.Stamper = (*conn)(nil)

// Stamps implements server.Stamper.
func (c *conn) Stamps(arrived time.Time) func(*wire.Envelope) int64 {
	if clock := c.h.o.Clock; clock != nil {
		arrived, _ = clock(arrived)
	}
	var st *statement // the statement of the previous request
	return func(e *wire.Envelope) int64 {
		id, flags := wire.PeekExecute(e.Body, e.Version)
		if len(id) != len(st.id) {
			return 0
		}
		if st == nil || !bytes.Equal(st.id[:], id) {
			st = c.h.prepared.get([16]byte(id))
		}
		if st == nil || !st.needsTimestamp(flags&wire.FlagTimestamp != 0) {
			return 0
		}
		return c.h.o.Backend.Timestamp(arrived.UnixMicro())
	}
}
