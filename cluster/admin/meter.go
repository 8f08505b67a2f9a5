package admin

// Meter has the methods behind the admin operations about a node's traffic.
type Meter interface {
	NetStats() NetStats
	PoolStats() PoolStats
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

// PoolStats is the answer to tpstats.
type PoolStats struct {
	Pools []Pool     `json:"thread_pools"`
	Verbs []VerbWait `json:"messages"`
}

// Pool counts the tasks of one kind. Name is the name of the thread pool that runs such tasks in Cassandra.
type Pool struct {
	Name           string `json:"name"`
	Active         int64  `json:"active"`
	Pending        int64  `json:"pending"`
	Completed      int64  `json:"completed"`
	Blocked        int64  `json:"blocked"`
	BlockedAllTime int64  `json:"all_time_blocked"`
}

// VerbWait describes the internode messages of one type: how many were dropped, and how long they waited in the queue. The waiting times
// are in microseconds.
type VerbWait struct {
	Verb    string      `json:"verb"`
	Dropped int64       `json:"dropped"`
	Waited  Percentiles `json:"waited_micros"`
}

// ProxyHistograms is the answer to proxyhistograms. It holds the latencies of the client requests that this node has coordinated, in
// microseconds. A field is nil if there were no requests of its kind.
type ProxyHistograms struct {
	Read      *Percentiles `json:"read"`
	Write     *Percentiles `json:"write"`
	Range     *Percentiles `json:"range"`
	CASRead   *Percentiles `json:"cas_read"`
	CASWrite  *Percentiles `json:"cas_write"`
	ViewWrite *Percentiles `json:"view_write"`
}
