package session

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/percore"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// counters counts executions. Source: org.apache.cassandra.metrics.CQLMetrics.
type counters struct{ executed, regular percore.Counter }

// PreparedStatement describes a cached prepared statement. Keyspace is "" if the statement does not depend on one.
type PreparedStatement struct {
	ID             [16]byte
	Keyspace, Text string
}

// PreparedStatements returns all cached prepared statements.
func (h *Handler) PreparedStatements() []PreparedStatement {
	sts, _ := h.prepared.all()
	return sliceutil.Map(sts, func(st *statement) PreparedStatement {
		return PreparedStatement{st.id, st.keyspace, withoutSecret(st.text)}
	})
}

// Metrics holds the values of CQLMetrics and BatchMetrics.
type Metrics struct {
	PreparedCount, PreparedEvicted, PreparedExecuted, RegularExecuted int64
	LoggedBatches, UnloggedBatches, CounterBatches                    latency.Distribution // partitions per batch
}

// Metrics returns the current values.
func (h *Handler) Metrics() Metrics {
	sts, evicted := h.prepared.all()
	return Metrics{
		PreparedCount: int64(len(sts)), PreparedEvicted: evicted, PreparedExecuted: h.counters.executed.Load(), RegularExecuted: h.counters.regular.Load(),
		LoggedBatches: h.modifier.BatchSizes(cql.LoggedBatch), UnloggedBatches: h.modifier.BatchSizes(cql.UnloggedBatch),
		CounterBatches: h.modifier.BatchSizes(cql.CounterBatch),
	}
}
