package system

import (
	"net/netip"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/gossip"

	"github.com/helenusdb/helenus/cql/schema"
)

// Ring supplies the rows about other nodes and about requests.
type Ring interface {
	Gossip() []gossip.Endpoint
	Outbound() []Internode
	Inbound() []Internode
	PendingHints() []PendingHints
	Streams() []operations.StreamProgress
	// Latencies returns how long requests on each table took.
	Latencies() []TableLatencies
	// Estimates returns the size of each table in this node's primary ranges.
	Estimates() []Estimate
}

// Internode is a row of system_views.internode_inbound or internode_outbound. Figures maps column names to values.
type Internode struct {
	Peer             netip.AddrPort
	DataCenter, Rack string
	Figures          map[string]int64
}

// PendingHints is a row of system_views.pending_hints. Times are milliseconds since 1970.
type PendingHints struct {
	Host             schema.UUID
	Address          netip.AddrPort
	DataCenter, Rack string
	Status           string // UP or DOWN
	Files            int32
	Newest, Oldest   int64
}

// Estimate is a row of system.table_estimates.
type Estimate struct {
	Keyspace, Table string
	Kind            string // "primary" for the whole ring, or "local_primary" for the data center
	Start, End      string // tokens, the first exclusive
	// MeanSize is the mean size of a partition in bytes. Partitions is the number of partitions in the range.
	MeanSize, Partitions int64
}

func tableEstimates(s Source, yield func(record)) {
	for _, e := range s.Estimates() {
		yield(record{
			"keyspace_name": []byte(e.Keyspace), "table_name": []byte(e.Table), "range_type": []byte(e.Kind), "range_start": []byte(e.Start),
			"range_end": []byte(e.End), "mean_partition_size": long(e.MeanSize), "partitions_count": long(e.Partitions),
		})
	}
}

// sizeEstimates yields the rows of system.size_estimates. This predecessor of table_estimates lists only the primary ranges of the whole
// ring.
func sizeEstimates(s Source, yield func(record)) {
	tableEstimates(s, func(r record) {
		if string(r["range_type"]) == "primary" {
			delete(r, "range_type")
			yield(r)
		}
	})
}

// TableLatencies holds the latencies of requests on one table. The Local fields measure this node's work as a replica. The Proxy fields
// measure the client requests that this node coordinates.
type TableLatencies struct {
	Keyspace, Table                  string
	LocalRead, LocalScan, LocalWrite Latency
	ProxyRead, ProxyScan, ProxyWrite Latency
}

// Latency is a row of the tables of latencies. Times are milliseconds.
type Latency struct {
	Count         int64
	Max, P50, P99 float64
	PerSecond     float64
}

func gossipInfo(s Source, yield func(record)) {
	for _, g := range s.Gossip() {
		r := record{
			"address": inet(g.Addr), "port": port(g.Addr), "hostname": []byte(g.Addr.Addr().String()), "generation": integer(g.Generation),
			"heartbeat": integer(g.Heartbeat),
		}
		for _, x := range g.Values {
			// A peer that runs a newer version may publish states that this version does not know.
			if name := strings.ToLower(x.State.String()); name != "unknown" {
				r[name], r[name+"_version"] = []byte(x.Text), integer(x.Version)
			}
		}
		// The table has a column for the version of the tokens, but none for the tokens themselves.
		delete(r, "tokens")
		yield(r)
	}
}

// internode returns the function that yields the rows of system_views.internode_inbound or internode_outbound.
func internode(of func(Source) []Internode) func(Source, func(record)) {
	return func(s Source, yield func(record)) {
		for _, x := range of(s) {
			r := record{"address": inet(x.Peer), "port": port(x.Peer), "dc": []byte(x.DataCenter), "rack": []byte(x.Rack)}
			for name, n := range x.Figures {
				r[name] = long(n)
			}
			yield(r)
		}
	}
}

func pendingHints(s Source, yield func(record)) {
	for _, h := range s.PendingHints() {
		yield(record{
			"host_id": h.Host[:], "address": inet(h.Address), "port": port(h.Address), "dc": text(h.DataCenter), "rack": text(h.Rack),
			"status": text(h.Status), "files": integer(h.Files), "newest": long(h.Newest), "oldest": long(h.Oldest),
		})
	}
}

// latencies returns the function that yields the rows of one virtual table of latencies, such as system_views.local_read_latency. The
// callback "of" selects the field of TableLatencies that the rows show.
func latencies(of func(*TableLatencies) *Latency) func(Source, func(record)) {
	return func(s Source, yield func(record)) {
		for _, t := range s.Latencies() {
			l := of(&t)
			yield(record{
				"keyspace_name": []byte(t.Keyspace), "table_name": []byte(t.Table), "count": long(l.Count), "max_ms": double(l.Max),
				"p50th_ms": double(l.P50), "p99th_ms": double(l.P99), "per_second": double(l.PerSecond),
			})
		}
	}
}
