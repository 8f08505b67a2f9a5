package admin

import "github.com/helenusdb/helenus/cluster/operations"

// Meter has the methods behind the admin operations about a node's traffic.
type Meter interface {
	NetStats() NetStats
	PoolStats() operations.PoolStats
	ProxyHistograms() ProxyHistograms
}

// These are the admin operations (verbs) that call the methods of the interface Meter.
var (
	NetStatsVerb        = query("netstats", harmless, reading(Meter.NetStats))
	TPStatsVerb         = query("tpstats", harmless, reading(Meter.PoolStats))
	ProxyHistogramsVerb = query("proxyhistograms", harmless, reading(Meter.ProxyHistograms))
)

// NetStats is the answer to netstats.
type NetStats struct {
	Streams []Stream `json:"streams,omitempty"`
	Mode    string   `json:"mode"` // NORMAL, DRAINED
	// Repairs counts the reads whose replicas did not agree.
	Repairs  ReadRepairs `json:"read_repair"`
	Messages []Messages  `json:"messages"`
}

// ReadRepairs counts the reads that needed a read repair. Source: org.apache.cassandra.metrics.ReadRepairMetrics.
type ReadRepairs struct {
	Attempted  int64 `json:"attempted"`
	Blocking   int64 `json:"mismatch_blocking"`
	Background int64 `json:"mismatch_background"`
}

// Messages counts the outbound messages on one kind of connection between nodes.
type Messages struct {
	Kind      string `json:"kind"` // Large, Small or Gossip
	Pending   int64  `json:"pending"`
	Completed int64  `json:"completed"`
	Dropped   int64  `json:"dropped"`
}

// ProxyHistograms is the answer to proxyhistograms. It holds the latencies of the client requests that this node has coordinated, in
// microseconds. A field is nil if there were no requests of its kind.
type ProxyHistograms struct {
	Read      *operations.Percentiles `json:"read"`
	Write     *operations.Percentiles `json:"write"`
	Range     *operations.Percentiles `json:"range"`
	CASRead   *operations.Percentiles `json:"cas_read"`
	CASWrite  *operations.Percentiles `json:"cas_write"`
	ViewWrite *operations.Percentiles `json:"view_write"`
}
