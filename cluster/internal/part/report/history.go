package report

import (
	"context"
	"encoding/json"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/history"
	"github.com/helenusdb/helenus/cluster/internal/part/proxy"
	"github.com/helenusdb/helenus/cluster/metrics"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// HistoryMetrics returns the node's figures for its history. Unlike OwnVitals, it neither uses the disk nor stops the other goroutines.
func (in *Inspector) HistoryMetrics() (m history.Metrics) {
	rep := in.rep
	m[history.Heap], m[history.ProcessorMillis] = metrics.Heap(), metrics.ProcessorTime().Milliseconds()
	m[history.Memtables], m[history.MemoryLimit] = rep.opts.Engine.Stats().MemtableBytes, in.above.MemoryLimit
	if pool := rep.opts.Memory; pool != nil {
		m[history.RequestMemory] = pool.Used()
	}
	compactions, _ := rep.opts.Tables.CompactionStats() // a node in memory has none
	m[history.CompactionsEnded], m[history.CompactionsRunning] = compactions.Completed, int64(len(compactions.Active))
	for _, n := range compactions.Pending {
		m[history.CompactionsPending] += int64(n)
	}
	times := &rep.opts.Proxy.Times
	for k := range proxy.Kind(proxy.Kinds) {
		requests := history.Reads
		if k == proxy.Writes || k == proxy.CasWrites {
			requests = history.Writes
		}
		m[requests] += times.Counts[k].Load()
		m[history.Timeouts] += times.Failed[k].Timeouts.Load()
		m[history.Unavailables] += times.Failed[k].Unavailables.Load()
		m[history.Failures] += times.Failed[k].Failures.Load()
	}
	return m
}

// Settings returns the settings whose values differ from Cassandra's defaults.
func (in *Inspector) Settings() map[string]string { return systemSource{in.rep}.Settings() }

// Answer is a member's answer to AskAll. Its body is nil if the member is silent.
type Answer struct {
	admin.Asked
	Body json.RawMessage
}

// AskAll puts a question to the callback Inspected.Answer of all members, and returns the answers in the order of their addresses.
func (in *Inspector) AskAll(ctx context.Context, question string, patience time.Duration) []Answer {
	return sliceutil.Map(askAll[json.RawMessage](ctx, in, question, patience), func(t told[json.RawMessage]) Answer {
		a := Answer{Asked: admin.Asked{Address: t.node.Internode.Addr().String(), HostID: t.node.ID.String(), Silence: t.silence}}
		if t.answer != nil {
			a.Body = *t.answer
		}
		return a
	})
}
