// Package ringview holds the metadata by which a node serves requests: the schema, the ring and the replicas of each keyspace. A caller can
// read the current State without a lock, or wait for a later one.
package ringview

import (
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
)

// Options name what a View needs.
type Options struct {
	Life *lifetime.Lifetime
	Self *ring.Node
	Meta *metadata.Service
	Net  internode.Network

	ChecksLogins bool
	Partitioner  token.Partitioner
}

// New returns a View that has published its first state.
func New(o Options, first *metadata.State) (*View, error) {
	v := &View{opts: needs.All(o)}
	return v, v.Publish(first)
}
