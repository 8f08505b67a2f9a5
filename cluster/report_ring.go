package cluster

import (
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Tokens implements admin.Ringer.
func (rep *reporter) Tokens() []admin.RingToken {
	return sliceutil.Append(nil, rep.state.Load().topology.Ranges(), func(r ring.Owned) admin.RingToken {
		return admin.RingToken{Token: rep.opts.Partitioner.Format(r.End), HostID: uuidText(r.Node.ID)}
	})
}

// Ranges implements admin.Ringer. Source: StorageService.describeRing.
func (rep *reporter) Ranges(keyspace string) ([]admin.RingRange, error) {
	s := rep.state.Load()
	p := s.placements.Of(keyspace)
	if p == nil || p.Strategy.Kind == ring.Local {
		return nil, admin.Failed("There is no ring for the keyspace: %s", keyspace)
	}
	var out []admin.RingRange
	for _, r := range s.topology.Ranges() {
		x := admin.RingRange{Start: rep.opts.Partitioner.Format(r.Start), End: rep.opts.Partitioner.Format(r.End)}
		x.Endpoints = sliceutil.Append(x.Endpoints, p.Replicas(r.End), func(node *ring.Node) admin.Endpoint { return endpoint(s.meta.Shown(node)) })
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
func (rep *reporter) DescribeCluster() admin.Cluster {
	s := rep.state.Load()
	c := admin.Cluster{
		Name: s.cluster.Name, Snitch: rep.opts.Snitch, Partitioner: s.cluster.Partitioner, Schemas: map[string][]string{}, Versions: map[string][]string{},
	}
	if !strings.Contains(c.Snitch, ".") {
		c.Snitch = "org.apache.cassandra.locator." + c.Snitch
	}
	status, _ := rep.Status("") // fails only for an unknown keyspace
	c.Nodes, c.Note = status.Members, status.Note
	for _, m := range c.Nodes {
		at := netip.AddrPortFrom(netip.MustParseAddr(m.Address), uint16(m.Port))
		version := rep.gossiper.gossipValue(at, gossip.ReleaseVersion)
		if version == "" {
			version = cql.ReleaseVersion // the node has not gossiped its version yet; all nodes report the same one
		}
		c.Versions[version] = append(c.Versions[version], at.String())
		if !m.Up {
			c.Unreachable = append(c.Unreachable, m.Address)
		} else if v := rep.gossiper.gossipValue(at, gossip.Schema); v != "" {
			c.Schemas[v] = append(c.Schemas[v], m.Address)
		}
	}
	for _, name := range slices.Sorted(s.snapshot.Keyspaces.Keys()) {
		ks := s.snapshot.Keyspaces.At(name)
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
func (rep *reporter) Replicas(t *schema.Table, key string) ([]admin.Endpoint, error) {
	k, err := parseKey(t, key)
	if err != nil {
		return nil, err
	}
	p, err := rep.placement(t)
	if err != nil {
		return nil, err
	}
	out := sliceutil.Append(nil, p.Replicas(rep.opts.Partitioner.Token(k)), func(x *ring.Node) admin.Endpoint { return endpoint(rep.metadata().Shown(x)) })
	return out, nil
}
