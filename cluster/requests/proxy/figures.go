package proxy

import (
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/latency"
)

// requestKinds holds the name that Cassandra's metrics give to each kind of request.
var requestKinds = [Kinds]string{Reads: "Read", Scans: "RangeSlice", Writes: "Write", CasReads: "CASRead", CasWrites: "CASWrite"}

// AddMetrics implements report.Metered.
func (px *Proxy) AddMetrics(m *metrics.Node) {
	for k, name := range requestKinds {
		f := &px.Times.Failed[k]
		m.Requests = append(m.Requests, metrics.Request{
			Kind: name, Latency: px.Times.Kinds[k].Summary(time.Now(), px.Times.Counts[k].Load()),
			Timeouts: f.Timeouts.Load(), Unavailables: f.Unavailables.Load(), Failures: f.Failures.Load(),
		})
	}
	m.Own("read_repairs_total", "Reads whose replicas differed.", px.opts.Coordinator.Repairs())
}

// AddVitals implements report.Vital.
func (px *Proxy) AddVitals(v *operations.Vitals) {
	var read, written latency.Summary
	times, now := &px.Times, time.Now()
	for k := range Kind(Kinds) {
		if s := times.Kinds[k].Summary(now, times.Counts[k].Load()); k == Writes || k == CasWrites {
			written.Merge(&s)
		} else {
			read.Merge(&s)
		}
		f := &times.Failed[k]
		v.Timeouts, v.Unavailables, v.Failures = v.Timeouts+f.Timeouts.Load(), v.Unavailables+f.Unavailables.Load(), v.Failures+f.Failures.Load()
	}
	v.Reads, v.Writes = summarize(&read), summarize(&written)
}

func summarize(s *latency.Summary) operations.Requests {
	return operations.Requests{Count: s.Count, P50: s.Quantile(0.5) / 1e6, P99: s.Quantile(0.99) / 1e6}
}

// Requests returns how many reads and writes clients have sent.
func (px *Proxy) Requests() (reads, writes int64) {
	n := &px.Times.Counts
	return n[Reads].Load() + n[Scans].Load() + n[CasReads].Load(), n[Writes].Load() + n[CasWrites].Load()
}

// ReadRepairs returns the number of reads whose replicas differed.
func (px *Proxy) ReadRepairs() int64 { return px.opts.Coordinator.Repairs() }

// Latencies returns the latencies of each kind of request.
func (px *Proxy) Latencies() (read, scan, write, casRead, casWrite latency.Distribution) {
	k := &px.Times.Kinds
	return k[Reads].Distribution(), k[Scans].Distribution(), k[Writes].Distribution(), k[CasReads].Distribution(), k[CasWrites].Distribution()
}

// TableLatencies returns the latencies of a table, and the number of its unconditional writes.
func (px *Proxy) TableLatencies(id schema.UUID) (read, scan, write latency.Distribution, written int64) {
	if v, ok := px.Times.tables.Load(id); ok {
		t := v.(*tableTimes)
		return t.Kinds[Reads].Distribution(), t.Kinds[Scans].Distribution(), t.Kinds[Writes].Distribution(), t.Written.Load()
	}
	return read, scan, write, 0
}
