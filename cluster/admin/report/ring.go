package report

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Tokens implements admin.Ringer.
func (rep *Reporter) Tokens() []admin.RingToken {
	return sliceutil.Append(nil, rep.opts.Cluster.State().Topology.Ranges(), func(r ring.Owned) admin.RingToken {
		return admin.RingToken{Token: rep.opts.Partitioner.Format(r.End), HostID: r.Node.ID.String()}
	})
}

// Ranges implements admin.Ringer. Source: StorageService.describeRing.
func (rep *Reporter) Ranges(keyspace string) ([]admin.RingRange, error) {
	s := rep.opts.Cluster.State()
	p := s.Placements.Of(keyspace)
	if p == nil || p.Strategy.Kind == ring.Local {
		return nil, operations.Failed("There is no ring for the keyspace: %s", keyspace)
	}
	var out []admin.RingRange
	for _, r := range s.Topology.Ranges() {
		x := admin.RingRange{Start: rep.opts.Partitioner.Format(r.Start), End: rep.opts.Partitioner.Format(r.End)}
		x.Endpoints = sliceutil.Append(x.Endpoints, p.Replicas(r.End), func(node *ring.Node) admin.Endpoint { return endpoint(s.Meta.Shown(node)) })
		out = append(out, x)
	}
	return out, nil
}

func endpoint(n *ring.Node) admin.Endpoint {
	return admin.Endpoint{
		Address: n.Internode.Addr().String(), Port: int(n.Internode.Port()), NativeAddress: n.Native.Addr().String(), NativePort: int(n.Native.Port()),
		DataCenter: n.DC, Rack: n.Rack,
	}
}

// DescribeCluster implements admin.Ringer.
func (rep *Reporter) DescribeCluster() admin.Cluster {
	s := rep.opts.Cluster.State()
	c := admin.Cluster{
		Name: s.Cluster.Name, Snitch: rep.opts.Snitch, Partitioner: s.Cluster.Partitioner, Schemas: map[string][]string{}, Versions: map[string][]string{},
	}
	if !strings.Contains(c.Snitch, ".") {
		c.Snitch = "org.apache.cassandra.locator." + c.Snitch
	}
	status, _ := rep.Status("") // fails only for an unknown keyspace
	c.Nodes, c.Note = status.Members, status.Note
	for _, m := range c.Nodes {
		at := netip.AddrPortFrom(netip.MustParseAddr(m.Address), uint16(m.Port))
		version := rep.opts.Gossiper.GossipValue(at, gossip.ReleaseVersion)
		if version == "" {
			version = cql.ReleaseVersion // the node has not gossiped its version yet; all nodes report the same one
		}
		c.Versions[version] = append(c.Versions[version], at.String())
		if !m.Up {
			c.Unreachable = append(c.Unreachable, m.Address)
		} else if v := rep.opts.Gossiper.GossipValue(at, gossip.Schema); v != "" {
			c.Schemas[v] = append(c.Schemas[v], m.Address)
		}
	}
	for _, name := range slices.Sorted(s.Snapshot.Keyspaces.Keys()) {
		ks := s.Snapshot.Keyspaces.At(name)
		if ks.Virtual {
			continue
		}
		r := admin.Replication{Keyspace: name, Options: maps.Clone(ks.Replication)}
		class := r.Options["class"]
		r.Class = class[strings.LastIndexByte(class, '.')+1:]
		delete(r.Options, "class")
		c.Keyspaces = append(c.Keyspaces, r)
	}
	return c
}

// Replicas implements admin.Ringer.
func (rep *Reporter) Replicas(t *schema.Table, key string) ([]admin.Endpoint, error) {
	k, err := localdata.ParseKey(t, key)
	if err != nil {
		return nil, err
	}
	p, err := rep.opts.Cluster.Placement(t)
	if err != nil {
		return nil, err
	}
	out := sliceutil.Append(nil, p.Replicas(rep.opts.Partitioner.Token(k)),
		func(x *ring.Node) admin.Endpoint { return endpoint(rep.opts.Cluster.Metadata().Shown(x)) })
	return out, nil
}
