package node

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/harness"
)

// routine are the verbs that nodes send by the clock, whatever else happens.
var routine = []messaging.Verb{
	messaging.Echo, messaging.GossipPacket, messaging.GossipStream, messaging.StateSyn, messaging.StateAck2, messaging.ReadClock,
	messaging.Discover, messaging.RaftMessage, messaging.Probe, messaging.Health,
}

// requests returns how many requests of each verb the nodes have sent, without the routine ones.
func requests(nodes []*Node) map[messaging.Verb]int {
	sent := map[messaging.Verb]int{}
	for _, n := range nodes {
		for _, v := range n.peers.Verbs() {
			if v.Sent > 0 && !slices.Contains(routine, v.Verb) {
				sent[v.Verb] += int(v.Sent)
			}
		}
	}
	return sent
}

// costs checks the round trips and the requests of a move. It then waits for the cleanup.
func (c *farCluster) costs(what string, mostTrips, mostRequests int, move func()) {
	c.t.Helper()
	before := requests(c.nodes)
	c.apart.Store(true)
	trips, _ := c.measure(0, move)
	c.apart.Store(false)
	sent, all := requests(c.nodes), 0
	for v := range sent {
		sent[v] -= before[v]
		all += sent[v]
	}
	maps.DeleteFunc(sent, func(_ messaging.Verb, n int) bool { return n == 0 })
	if c.t.Logf("%s: %d round trips, %d requests: %v", what, trips, all, sent); trips > mostTrips || all > mostRequests {
		c.t.Errorf("%s may take %d round trips and %d requests", what, mostTrips, mostRequests)
	}
	for _, n := range c.nodes {
		if n.Members.Mode() != "DECOMMISSIONED" {
			c.must(n.view.AwaitMetadata(c.t.Context(), func(s *metadata.State) bool { return s.AtRest() && len(s.Unclean) == 0 }))
		}
	}
}

// stop closes the last node, and returns it when the others have noticed.
func (c *farCluster) stop() *Node {
	n := c.nodes[len(c.nodes)-1]
	c.shutDown(n)
	time.Sleep(time.Second)
	return n
}

// TestRoundTripsOfMoves counts the round trips and requests of each move, on real nodes of which any two are far apart. Only a
// node with one token can move it. The goals do not depend on the tokens. They include the two pauses of a second in each move.
func TestRoundTripsOfMoves(t *testing.T) {
	for _, size := range [][2]int{{3, 1}, {3, 16}, {3, 256}, {9, 1}, {9, 16}, {9, 256}, {48, 1}, {48, 16}, {48, 256}} {
		t.Run(fmt.Sprint(size[0], "x", size[1]), func(t *testing.T) {
			if size[0] > 9 {
				harness.Tier3(t)
			} else if size[0] > 3 || size[1] > 16 {
				harness.Tier2(t)
			}
			harness.Bubble(t, func(t *testing.T) { movesOn(t, size[0], size[1]) })
		})
	}
}

func movesOn(t *testing.T, nodes, tokens int) {
	const rows = 1000
	c, random, ctx := newFar(t), rand.New(rand.NewPCG(1, 2)), t.Context()
	place := func(o *Options) {
		for o.NumTokens = tokens; len(o.InitialTokens) < tokens; {
			o.InitialTokens = append(o.InitialTokens, fmt.Sprint(int64(random.Uint64())))
		}
	}
	for c.tune = func(o *Options) { place(o); o.Peers.JoinWithoutData = true }; len(c.nodes) < nodes; {
		c.add(0)
	}
	c.tune = place
	c.define(map[string]string{"class": "NetworkTopologyStrategy", "dc0": "3"}, 2)
	c.fill(c.nodes[1:], rows)
	// A survey goes to each pair of other replicas. A rebuild also fetches each range that has rows.
	first, pairs := c.nodes[0], (nodes-1)*(nodes-2)/2
	trips, each := 90+nodes/2, 70*nodes
	c.costs("rebuild", 25, 20*nodes+4*pairs+rows, func() { c.must(first.Members.Rebuild(ctx, operations.RebuildOptions{})) })
	c.expect(first, rows)
	if tokens == 1 {
		c.costs("move", 60, 20*nodes, func() { c.must(first.Members.Move(ctx, fmt.Sprint(int64(random.Uint64())))) })
		c.expect(first, rows)
		return
	}
	c.costs("repair", 20, 20*nodes+2*pairs, func() {
		if _, err := repaired(t, first, operations.RepairOptions{Names: operations.Names{Keyspace: "k"}}); err != "" {
			t.Error(err)
		}
	})
	c.costs("join", trips, each, func() { c.add(0) })
	c.costs("decommission", trips, each, func() { c.must(errorOf(c.nodes[nodes].Members.Decommission(ctx, false))) })
	c.stop()
	dead := c.stop()
	c.tune = func(o *Options) { o.NumTokens, o.Peers.Replace = tokens, dead.self.Internode }
	c.costs("replace", trips, each+2*pairs, func() { c.add(0) })
	dead = c.stop()
	// Each receiver also asks each of its sources for the purge marks, after the copy.
	c.costs("removenode", trips, each+3*pairs, func() { c.must(errorOf(first.Members.RemoveNode(ctx, dead.self.ID.String(), false))) })
	for _, n := range c.nodes {
		c.expect(n, rows)
	}
}
