package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Cluster holds the clients for the admin endpoints of a cluster's nodes.
type Cluster struct {
	nodes []*node
	// members is the ring that Connect has found.
	members []operations.LayoutNode
	// again repeats the call of Connect.
	again func(context.Context) (*Cluster, error)
}

type node struct {
	*nodetool.Client
	operations.Layout
	address string
}

// askTime is how long a node may take to report its layout. agreeTime is how long the nodes may take to agree on the schema and the ring.
const (
	askTime   = 30 * time.Second
	agreeTime = 15 * time.Second
)

// Connect finds all nodes of a cluster. The caller gives at least one admin address, of the form HOST or HOST:PORT. Every other node is
// called at its internode address, on the same admin port as the first given address, or else through the first node's relay. If skipDown is set, Connect leaves out the nodes
// that the first node sees as down.
func Connect(ctx context.Context, addresses []string, access nodetool.Access, skipDown bool) (*Cluster, error) {
	c := &Cluster{again: func(ctx context.Context) (*Cluster, error) { return Connect(ctx, addresses, access, skipDown) }}
	for _, a := range addresses {
		if err := c.add(ctx, AdminAddress(a), nodetool.NewClient(AdminAddress(a), access)); err != nil {
			return nil, err
		}
	}
	_, port, _ := net.SplitHostPort(c.nodes[0].address)
	c.members = c.layout().Nodes
	relayFirst := false
	for _, x := range c.members {
		if c.node(x.Host) != nil || !x.Up && skipDown {
			continue
		}
		if !x.Up {
			return nil, fmt.Errorf("node %s is down", x.Address)
		}
		address := net.JoinHostPort(x.Address.String(), port)
		relayed := c.nodes[0].Through(x.Host.String())
		// Once one admin port was closed, the others probably are, and a firewall makes each attempt wait.
		if relayFirst && c.addMember(ctx, x, x.Address.String(), relayed) == nil {
			continue
		}
		directErr := c.addMember(ctx, x, address, nodetool.NewClient(address, access))
		if directErr == nil {
			continue
		}
		if err := c.addMember(ctx, x, x.Address.String(), relayed); err != nil {
			return nil, fmt.Errorf("node %s: %w\nThrough %s: %w\nOr start each node with --admin-address and --admin-token-file, or name its admin endpoint with --host",
				x.Host, directErr, c.nodes[0].address, err)
		}
		relayFirst = true
	}
	return c, nil
}

// addMember is like add, for a client that must lead to the node x.
func (c *Cluster) addMember(ctx context.Context, x operations.LayoutNode, address string, client *nodetool.Client) error {
	err := c.add(ctx, address, client)
	if err == nil && c.node(x.Host) == nil {
		return errors.New("another node answers at its address")
	}
	return err
}

// reconnect finds the nodes anew.
func (c *Cluster) reconnect(ctx context.Context) error {
	fresh, err := c.again(ctx)
	if err == nil {
		*c = *fresh
	}
	return err
}

// AdminAddress adds the default port to a host that has none.
func AdminAddress(host string) string {
	if _, _, err := net.SplitHostPort(host); err != nil {
		return net.JoinHostPort(strings.Trim(host, "[]"), strconv.Itoa(admin.DefaultPort))
	}
	return host
}

func (c *Cluster) add(ctx context.Context, address string, client *nodetool.Client) error {
	n := &node{Client: client, address: address}
	if err := n.refresh(ctx); err != nil {
		return err
	}
	if len(c.nodes) > 0 && n.ClusterID != c.layout().ClusterID {
		return fmt.Errorf("%s and %s belong to different clusters", c.nodes[0].address, address)
	}
	if c.node(n.Host) == nil {
		c.nodes = append(c.nodes, n)
	}
	return nil
}

func (n *node) refresh(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	n.Layout = operations.Layout{}
	return n.Call(ctx, admin.LayoutVerb.Name, admin.Nothing{}, &n.Layout)
}

func (c *Cluster) layout() *operations.Layout { return &c.nodes[0].Layout }

// keepsLateExpiry reports whether all nodes keep expiry times after 2038.
func (c *Cluster) keepsLateExpiry() bool {
	return !slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.LateExpiry })
}

// checkExpiry returns an error if a node would shorten the TTLs in an SSTable.
func (c *Cluster) checkExpiry(x *sstable.Reader) error {
	if x.ExpiresLate() && !c.keepsLateExpiry() {
		return errors.New("some data expire after 2038, and a node of an older version would shorten their TTLs: upgrade all nodes first")
	}
	return nil
}

// hasAll reports whether no node of the ring was left out.
func (c *Cluster) hasAll() bool {
	return !slices.ContainsFunc(c.layout().Nodes, func(x operations.LayoutNode) bool { return c.node(x.Host) == nil })
}

func (c *Cluster) node(host schema.UUID) *node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.Host == host }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}

// This method calls f for all nodes at once, and waits until all calls have returned.
func (c *Cluster) each(f func(i int, n *node) error) error {
	errs := make([]error, len(c.nodes))
	var wg sync.WaitGroup
	for i, n := range c.nodes {
		wg.Go(func() {
			if err := f(i, n); err != nil {
				errs[i] = fmt.Errorf("node %s: %w", n.address, err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

// shape holds a hash for each keyspace, by name. The hash covers the keyspace's schema and the token ranges of all nodes.
type shape map[string][sha256.Size]byte

// This method reports whether s and "other" have equal hashes for the named keyspaces. If no keyspace is named, it compares the hashes of
// all keyspaces.
func (s shape) same(other shape, keyspaces []string) bool {
	if len(keyspaces) == 0 {
		return maps.Equal(s, other)
	}
	return sliceutil.All(keyspaces, func(name string) bool { return s[name] == other[name] })
}

// shapeOn returns a hash for each keyspace. The hash covers the keyspace's schema as node n knows it, and the token ranges of all nodes.
func (c *Cluster) shapeOn(n *node) (shape, error) {
	s, err := decodeSchema(n.Schema)
	if err != nil {
		return nil, err
	}
	out := shape{}
	for name := range n.Spans {
		var b []byte
		for _, change := range s.ChangesOf(name) {
			b = schema.AppendChange(b, change)
		}
		for _, x := range c.nodes {
			b = fmt.Appendln(b, operations.HashSpans(x.Spans[name]), operations.HashSpans(x.Held[name]))
		}
		out[name] = sha256.Sum256(b)
	}
	return out, nil
}

var errOtherMembers = errors.New("a node has joined or left meanwhile")

// agree waits until all nodes have the same ring, and the same schema for the given keyspaces. An empty list means all keyspaces. The
// schema of other keyspaces may keep changing. If atRest is set, agree also waits until no data are moving between nodes.
func (c *Cluster) agree(ctx context.Context, keyspaces []string, atRest bool) (shape, error) {
	sameMembers := func(n *node) bool {
		return slices.EqualFunc(c.members, n.Nodes, func(a, b operations.LayoutNode) bool { return a.Host == b.Host })
	}
	for began := time.Now(); ; {
		if err := c.each(func(_ int, n *node) error { return n.refresh(ctx) }); err != nil {
			return nil, err
		}
		if !sameMembers(c.nodes[0]) {
			return nil, errOtherMembers
		}
		first, err := c.shapeOn(c.nodes[0])
		if err != nil {
			return nil, err
		}
		if sliceutil.All(c.nodes, func(n *node) bool {
			if n.Moving || c.layout().Moving { // any epoch may switch the reads to other replicas
				return !atRest && n.Epoch == c.layout().Epoch
			}
			if n.Epoch == c.layout().Epoch {
				return true
			}
			other, err := c.shapeOn(n)
			return err == nil && sameMembers(n) && first.same(other, keyspaces)
		}) {
			return first, nil
		}
		if time.Since(began) > agreeTime {
			return nil, errors.New("the ring or the schema is changing: try again when nodetool status shows all nodes as UN")
		}
		_ = backoff.Sleep(ctx, 100*time.Millisecond)
	}
}
