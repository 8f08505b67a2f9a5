// Package metrics writes the figures of a node in the text format of Prometheus. Each figure has two names: that of
// Instaclustr's cassandra-exporter, and that of the JMX exporter with the rules of Grafana's Cassandra integration.
package metrics

import (
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/latency"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/table"
)

// Node is the figures of a node at one moment. Sizes are bytes and times nanoseconds.
type Node struct {
	Cluster string
	Self    Endpoint
	figures []figure

	admin.PoolStats
	Endpoints   []Endpoint
	Connections []Connection
	Requests    []Request
	Caches      []Cache
	Disks       []Disk
	// Tables are ordered by keyspace.
	Tables []Table
}

// figure is a series of the node as a whole.
type figure struct {
	prefix, exporter, jmx, kind, help string
	value                             int64
}

// Gauge adds a figure by its two names, without "cassandra_". "" leaves it out of that set. Labels may follow a name.
func (n *Node) Gauge(exporter, jmx, help string, value int64) {
	n.figures = append(n.figures, figure{"cassandra_", exporter, jmx, "gauge", help, value})
}

// Counter is Gauge for a figure that only grows.
func (n *Node) Counter(exporter, jmx, help string, value int64) {
	n.figures = append(n.figures, figure{"cassandra_", exporter, jmx, "counter", help, value})
}

// Own adds a figure that Cassandra lacks, without "helenus_". The name of a counter ends in "_total".
func (n *Node) Own(name, help string, value int64) {
	kind := "gauge"
	if strings.HasSuffix(name, "_total") {
		kind = "counter"
	}
	n.figures = append(n.figures, figure{"helenus_", name, name, kind, help, value})
}

// Endpoint is a node of the cluster.
type Endpoint struct {
	Address, DC, Rack string
	// ClockOffset is how far its clock is ahead of this node's.
	ClockOffset time.Duration
	Up          bool
}

// Connection counts the messages to a peer in the lanes gossip, small and large.
type Connection struct {
	Address                     string
	Pending, Completed, Dropped [3]int64
}

// Request is the clients' requests of one kind, such as Read or CASWrite.
type Request struct {
	Kind                             string
	Latency                          latency.Summary
	Timeouts, Unavailables, Failures int64
}

// Cache is the Key, Row or Chunk cache.
type Cache struct {
	Name string
	admin.Cache
}

// Disk is the volume of a folder.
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

// Files is the figures of a table that only change with its SSTables.
type Files struct {
	// OnDisk has the figures of nodetool tablestats that follow from the SSTables.
	OnDisk admin.TableStats
	// PartitionSizes and Cells have a value for each of Quantiles, or none.
	PartitionSizes, Cells []float64
}

// Quantiles are those of every distribution.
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
