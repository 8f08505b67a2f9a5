// Package metrics writes the figures of a node in the text format of Prometheus. Each figure has two names: that of
// Instaclustr's cassandra-exporter, and that of the JMX exporter with the rules of Grafana's Cassandra integration.
package metrics

import (
	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/system"
	"github.com/helenusdb/helenus/cql/latency"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/compaction"
)

// Node is the figures of a node at one moment. Sizes are bytes and times nanoseconds.
type Node struct {
	Cluster string
	Self    Endpoint
	Ready   bool
	Epoch   uint64

	Engine      storage.EngineStats
	Compactions compaction.Stats
	Statements  system.Metrics
	Changes     cdc.Status
	Server
	Load, Hints, ReadRepairs int64

	admin.PoolStats
	Endpoints   []Endpoint
	Connections []Connection
	Requests    []Request
	Caches      []Cache
	Disks       []Disk
	// Tables are ordered by keyspace.
	Tables []Table
}

// Server is the figures of the parts above the node.
type Server struct{ Clients, Logins, FailedLogins, Errors int64 }

// Endpoint is a node of the cluster.
type Endpoint struct {
	Address, DC, Rack string
	Up                bool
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
	storage.TableStats
	storage.Summaries
	*Files
	PendingCompactions, Compacted, Snapshots int64
}

// Files is the figures of a table that only change with its SSTables.
type Files struct {
	CompressionRatio, Repaired                            float64
	FilterSize, PartitionMin, PartitionMean, PartitionMax int64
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
