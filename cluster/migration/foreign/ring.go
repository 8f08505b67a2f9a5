package foreign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Node is a node of a Cassandra cluster, as its folders show it.
type Node struct {
	// Dir is the node's first data directory.
	Dir     string
	Folders []folder.Listed
	// Self describes the node itself. It is nil if the folders do not say which tokens the node has.
	Self *ring.Node
	// Peers lists the other nodes that this node knew.
	Peers []*ring.Node
	// Cluster is the name of the node's cluster.
	Cluster string
	// Partitioner is the cluster's partitioner. It is nil if Self is nil.
	Partitioner token.Partitioner
	// lastRun is the node's last sign of life, or zero if that is unknown. Only ReadCluster sets it.
	lastRun time.Time
}

// Cluster is what was found in the folders of several Cassandra nodes.
type Cluster struct {
	*Data
	Nodes []*Node
	// snapshot is Options.Snapshot.
	snapshot string
}

// ReadCluster inspects the data directories of each node of a Cassandra cluster without changing them. The schema
// is merged from all nodes.
func ReadCluster(ctx context.Context, fsys vfs.FS, nodes [][]string, o Options) (*Cluster, error) {
	c := &Cluster{Data: &Data{}}
	for _, dirs := range nodes {
		folders, err := tableFolders(fsys, dirs)
		switch {
		case err != nil:
		case len(folders) == 0:
			err = noSchema(fsys, dirs)
		case o.Snapshot != "":
			folders, err = snapshotFolders(fsys, dirs[0], folders, o.Snapshot)
		case !o.IgnoreLog:
			err = checkLogs(fsys, dirs)
		}
		if err != nil {
			return nil, err
		}
		n, err := readNode(ctx, fsys, dirs[0], folders)
		if err == nil {
			n.lastRun = lastRun(fsys, folders)
			err = c.add(n)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", dirs[0], err)
		}
	}
	return c, c.inspect(ctx, fsys, nodes, o)
}

// inspect reads the schema in c.Tables, and decides which folders are imported. dirs[i] holds the data directories of c.Nodes[i].
func (c *Cluster) inspect(ctx context.Context, fsys vfs.FS, dirs [][]string, o Options) error {
	if err := c.readSchema(ctx, fsys, slices.Concat(dirs...)); err != nil {
		return err
	}
	c.Tables, c.snapshot = nil, o.Snapshot
	for i, n := range c.Nodes {
		if err := c.account(fsys, dirs[i], n.Folders, o.Snapshot); err != nil {
			return err
		}
		if c.scylla {
			n.Folders = c.adoptRoles(fsys, n.Folders)
		}
		c.Tables = append(c.Tables, n.Folders...)
	}
	var err error
	if c.scylla && o.Roles {
		err = c.completeRoles(ctx, fsys, o.Scratch)
	}
	if err = cmp.Or(err, c.CheckSupported(o)); err != nil || !c.scylla {
		return err
	}
	return c.checkScyllaFiles(fsys)
}

func (c *Cluster) add(n *Node) error {
	for _, other := range c.Nodes {
		switch {
		case n.Self == nil || other.Self == nil:
		case n.Cluster != other.Cluster || n.Partitioner != other.Partitioner:
			return fmt.Errorf("it is of cluster %q, but %s is of cluster %q", n.Cluster, other.Dir, other.Cluster)
		case n.Self.ID == other.Self.ID || shareToken(n.Self, other.Self):
			return fmt.Errorf("it has the host id or a token of %s: name each node once, and none that was replaced", other.Dir)
		}
	}
	c.Nodes, c.Tables = append(c.Nodes, n), append(c.Tables, n.Folders...)
	return nil
}

func shareToken(a, b *ring.Node) bool {
	return slices.ContainsFunc(a.Tokens, func(t token.Token) bool { return slices.Contains(b.Tokens, t) })
}

// Missing returns the nodes that the other nodes list as peers, but whose folders were not passed to ReadCluster.
func (c *Cluster) Missing() (missing []*ring.Node) {
	var seen []*ring.Node
	for _, n := range c.Nodes {
		if n.Self != nil {
			seen = append(seen, n.Self)
		}
	}
	for _, n := range c.Nodes {
		for _, p := range n.Peers {
			if !slices.ContainsFunc(seen, func(x *ring.Node) bool { return x.ID == p.ID || shareToken(x, p) }) {
				seen, missing = append(seen, p), append(missing, p)
			}
		}
	}
	return missing
}

// RingSize returns the number of nodes in the ring of the Cassandra node whose data directory is dir. It is 1 if that cannot be read.
func RingSize(ctx context.Context, fsys vfs.FS, dir string) int {
	folders, _ := tableFolders(fsys, []string{dir}) // an import reports the errors
	if n, err := readNode(ctx, fsys, dir, folders); err == nil {
		return 1 + len(n.Peers)
	}
	return 1
}

// ReadSnapshot searches the data directories of one Cassandra node for the snapshot with the given tag. It returns the snapshot's folders,
// together with the node's identity, tokens and peers.
func ReadSnapshot(ctx context.Context, fsys vfs.FS, dirs []string, tag string) (*Node, error) {
	folders, err := tableFolders(fsys, dirs)
	if err == nil {
		folders, err = snapshotFolders(fsys, dirs[0], folders, tag)
	}
	if err != nil {
		return nil, err
	}
	return readNode(ctx, fsys, dirs[0], folders)
}

// snapshotFolders returns the folders of the snapshot with the given tag. If the snapshot lacks one of the node's own system tables, the
// table's live folder is used instead.
func snapshotFolders(fsys vfs.FS, dir string, live []folder.Listed, tag string) (out []folder.Listed, err error) {
	found := false
	for _, f := range live {
		if in := path.Join(f.Dir, "snapshots", tag); folder.IsDir(fsys, in) {
			f.Dir, found = in, true
		} else if !schema.IsOwnSystem(f.Keyspace) {
			continue
		}
		out = append(out, f)
	}
	if !found {
		return nil, fmt.Errorf("%s has no snapshot %s: take it on each node with nodetool snapshot -t %[2]s", dir, tag)
	}
	return out, nil
}

// readNode reads system.local and the table of peers.
func readNode(ctx context.Context, fsys vfs.FS, dir string, folders []folder.Listed) (*Node, error) {
	n := &Node{Dir: dir, Folders: folders}
	read := func(table string, keys ...string) ([]schema.Record, error) {
		return readTable(ctx, fsys, folders, "system", table, keys...)
	}
	local, err := read("local", "key")
	if err != nil || len(local) == 0 || local[0]["tokens"] == nil || local[0]["partitioner"] == nil {
		return n, err
	}
	if string(local[0]["bootstrapped"]) == "DECOMMISSIONED" {
		return nil, errors.New("this node has left its cluster, and may have rows that were deleted since: leave it out")
	}
	n.Cluster = string(local[0]["cluster_name"])
	if n.Partitioner, err = token.ByClass(string(local[0]["partitioner"])); err != nil {
		return nil, err
	}
	if n.Self, err = memberOf(local[0], n.Partitioner); err != nil {
		return nil, err
	}
	peers, err := read("peers_v2", "peer", "peer_port")
	// Cassandra 3 has no table peers_v2.
	if err == nil && len(peers) == 0 {
		peers, err = read("peers", "peer")
	}
	for _, r := range peers {
		if r["tokens"] == nil {
			continue
		}
		p, err := memberOf(r, n.Partitioner)
		if err != nil {
			return nil, err
		}
		n.Peers = append(n.Peers, p)
	}
	return n, err
}

// memberOf converts a row of system.local, system.peers or system.peers_v2 into a node.
func memberOf(r schema.Record, p token.Partitioner) (*ring.Node, error) {
	n := &ring.Node{DC: string(r["data_center"]), Rack: string(r["rack"])}
	copy(n.ID[:], r["host_id"])
	peer, _ := netip.AddrFromSlice(r["peer"])
	own, _ := netip.AddrFromSlice(r["broadcast_address"])
	n.Internode = netip.AddrPortFrom(cmp.Or(peer, own), 0)
	texts, err := types.Texts(r["tokens"])
	for _, text := range texts {
		t, bad := p.Parse(text)
		n.Tokens, err = append(n.Tokens, t), cmp.Or(err, bad)
	}
	if err != nil {
		return nil, fmt.Errorf("tokens of %v: %w", n.Internode.Addr(), err)
	}
	return n, nil
}
