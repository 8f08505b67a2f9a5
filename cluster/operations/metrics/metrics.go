// Package metrics writes the metrics of a node in the text format of Prometheus. Each metric has two names. One is the name that
// Instaclustr's cassandra-exporter uses. The other is the name that the JMX exporter produces with the rules of Grafana's Cassandra
// integration.
package metrics

import (
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/storage/table"
)

// Node holds the metrics of a node at one moment. Sizes are in bytes, and times are in nanoseconds.
type Node struct {
	Cluster string
	Self    Endpoint
	figures []figure

	operations.PoolStats
	Endpoints   []Endpoint
	Connections []Connection
	Requests    []Request
	Caches      []Cache
	Disks       []Disk
	Feeds       []operations.FeedStatus
	Views       []operations.ViewState
	// Tables are ordered by keyspace.
	Tables []Table
}

// figure is a metric with a single value for the whole node.
type figure struct {
	prefix, exporter, jmx, kind, help string
	value                             int64
}

// Gauge adds a gauge for the whole node. The parameter "exporter" is the gauge's name in cassandra-exporter, and "jmx" is its name in the
// JMX exporter, both without the prefix "cassandra_". An empty name leaves the gauge out of that naming scheme. A name may be followed by
// labels, each after a comma.
func (n *Node) Gauge(exporter, jmx, help string, value int64) {
	n.figures = append(n.figures, figure{"cassandra_", exporter, jmx, "gauge", help, value})
}

// Counter adds a metric that only grows. Its parameters have the same meaning as in Gauge.
func (n *Node) Counter(exporter, jmx, help string, value int64) {
	n.figures = append(n.figures, figure{"cassandra_", exporter, jmx, "counter", help, value})
}

// Own adds a metric that Cassandra does not have. The name is given without the prefix "helenus_". The metric is a counter if its name
// ends in "_total", and a gauge otherwise. Labels may follow the name, as in Gauge.
func (n *Node) Own(name, help string, value int64) {
	kind := "gauge"
	if bare, _, _ := strings.Cut(name, ","); strings.HasSuffix(bare, "_total") {
		kind = "counter"
	}
	n.figures = append(n.figures, figure{"helenus_", name, name, kind, help, value})
}

// Endpoint is a node of the cluster.
type Endpoint struct {
	Address, DC, Rack string
	// ClockOffset is how far the endpoint's clock is ahead of this node's clock.
	ClockOffset time.Duration
	Up          bool
}

// Connection counts the messages to one peer. Each array has three elements: for gossip messages, for small messages and for large
// messages.
type Connection struct {
	Address                     string
	Pending, Completed, Dropped [3]int64
}

// Request holds the metrics of client requests of one kind, such as Read or CASWrite.
type Request struct {
	Kind                             string
	Latency                          latency.Summary
	Timeouts, Unavailables, Failures int64
}

// Cache is the Key, Row or Chunk cache.
type Cache struct {
	Name string
	operations.Cache
}

// Disk holds the size and the free space of the volume that a folder is on.
type Disk struct {
	Dir         string
	Free, Total int64
}

// Table is a table or a materialized view.
type Table struct {
	Schema *schema.Table
	table.Figures
	table.Summaries
	*Files
	PendingCompactions, Compacted, Snapshots int64
}

// Files holds the metrics of a table that change only when its set of SSTables changes.
type Files struct {
	// OnDisk has the figures of nodetool tablestats that follow from the SSTables.
	OnDisk operations.TableStats
	// PartitionSizes and Cells each have one value for each element of Quantiles, or are empty.
	PartitionSizes, Cells []float64
}

// Quantiles lists the quantiles that are reported for every distribution.
var Quantiles = [...]float64{0.5, 0.75, 0.95, 0.99}

type keyspace struct {
	name                            string
	read, write                     latency.Summary
	live, total, pendingCompactions int64
}

func (n *Node) keyspaces() (out []keyspace) {
	for i := range n.Tables {
		t := &n.Tables[i]
		if i == 0 || out[len(out)-1].name != t.Schema.Keyspace {
			out = append(out, keyspace{name: t.Schema.Keyspace})
		}
		k := &out[len(out)-1]
		k.read.Merge(&t.Read)
		k.write.Merge(&t.Write)
		k.live, k.total, k.pendingCompactions = k.live+t.LiveDiskSpaceUsed, k.total+t.TotalDiskSpaceUsed, k.pendingCompactions+t.PendingCompactions
	}
	return out
}
