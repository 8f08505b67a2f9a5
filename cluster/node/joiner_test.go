package node

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDeadJoiner kills a node in each phase of its join. The others must end the move by themselves, say meanwhile for
// whom they wait, and take writes at ALL afterwards unless the node had become a member.
func TestDeadJoiner(t *testing.T) {
	for name, phase := range map[string]metadata.Phase{"announced": metadata.Announced, "switched": metadata.Switched} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				g := newGrowing(t, func(o *Options) { o.Peers.JoinerPatience, o.Peers.EnterLater = 3*time.Second, true })
				first := g.add()
				g.add()
				g.add()
				harness.Await(t, "the nodes see each other", func() bool { return len(first.view.LivePeers()) == 2 })
				table := testKeyspace(t, first, 3)
				joiner := g.add()
				ctx, cancel := context.WithCancel(t.Context())
				entered := make(chan error)
				go func() { entered <- joiner.Members.EnterRing(ctx) }()
				harness.Await(t, "the phase begins", func() bool {
					m := first.view.Metadata().MoveOf(joiner.self.ID)
					return m != nil && m.Phase >= phase
				})
				cancel()
				<-entered
				g.kill(joiner)
				if phase == metadata.Switched {
					harness.Await(t, "the move ends", func() bool { return first.view.Metadata().AtRest() })
					return
				}
				harness.Await(t, "the wait is told", func() bool {
					s, _ := first.Reporter.Status("")
					return strings.Contains(strings.Join(s.Waits, ""), "nodetool removenode "+joiner.self.ID.String())
				})
				harness.Await(t, "the join is taken back", func() bool {
					return first.view.Metadata().Node(joiner.self.ID) == nil && len(first.Reporter.Waits()) == 0
				})
				for k := range 50 {
					if err := write(t.Context(), first, table, keyOf(k), []byte{1}, cql.All); err != nil {
						t.Fatal(err)
					}
				}
			})
		})
	}
}

// TestJoinerWithoutMove kills nodes that are listed without tokens, while no move of theirs is running. The cluster must forget those that
// were joining, and no others. A node that only waits for its turn must have time for a reboot.
func TestJoinerWithoutMove(t *testing.T) {
	harness.Tier2(t)
	const patience = 3 * time.Second
	for name, c := range map[string]struct {
		stays bool
		// play adds a node, and returns it.
		play func(g *growing) *Node
	}{
		"rebooting before its move": {true, func(g *growing) *Node { return g.killed(g.add()) }},
		"dead before its move": {false, func(g *growing) *Node {
			defer time.Sleep(25 * patience)
			return g.killed(g.add())
		}},
		"dead before its replacement of a node": {false, func(g *growing) *Node {
			g.replace = g.killed(g.nodes[2]).self.Internode
			return g.killed(g.add())
		}},
		"dead in a move that the death of another has ended": {false, func(g *growing) *Node {
			joiners := []*Node{g.add(), g.add()}
			ctx, cancel := context.WithCancel(g.t.Context())
			var entering sync.WaitGroup
			for _, n := range joiners {
				entering.Go(func() { _ = n.Members.EnterRing(ctx) }) // it is cancelled
			}
			harness.Await(g.t, "the nodes share a move", func() bool {
				m := g.nodes[0].view.Metadata().MoveOf(joiners[0].self.ID)
				return m != nil && m.Involves(joiners[1].self.ID)
			})
			cancel()
			entering.Wait()
			g.kill(joiners[0])
			g.kill(joiners[1])
			harness.Await(g.t, "both are seen to be down", func() bool { return len(g.nodes[0].view.LivePeers()) == 2 })
			time.Sleep(patience / 3)
			g.must(g.nodes[0].Members.CancelMove(g.t.Context(), joiners[0].self.ID.String()))
			return joiners[1]
		}},
		"alive before its move": {true, (*growing).add},
		"dead with join_ring false": {true, func(g *growing) *Node {
			g.adjust = func(o *Options) { o.Peers.StayOutside = true }
			return g.killed(g.add())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				g := newGrowing(t, func(o *Options) { o.Peers.JoinerPatience, o.Peers.EnterLater = patience, true })
				first := g.add()
				g.add()
				g.add()
				harness.Await(t, "the nodes see each other", func() bool { return len(first.view.LivePeers()) == 2 })
				testKeyspace(t, first, 3)
				id := c.play(g).self.ID
				time.Sleep(10 * patience)
				if s := first.view.Metadata(); (s.Node(id) != nil) != c.stays || !c.stays && len(s.Entering) > 0 {
					t.Errorf("the ring lists %v, and waits for %v", s.Node(id), s.Entering)
				}
			})
		})
	}
}

// TestTwoDeadJoinersBesideOneMember kills two nodes that have registered, and have not joined. They must not have been the majority of
// the voters.
func TestTwoDeadJoinersBesideOneMember(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		g := newGrowing(t, nil)
		first := g.add()
		testKeyspace(t, first, 1) // in an empty ring, a node joins at once
		g.adjust = func(o *Options) { o.Peers.EnterLater = true }
		joiners := []*Node{g.add(), g.add()}
		time.Sleep(30 * time.Second)
		g.kill(joiners[0])
		g.kill(joiners[1])
		time.Sleep(30 * time.Second)
		for _, n := range joiners {
			g.must(errorOf(first.Members.RemoveNode(t.Context(), n.self.ID.String(), false)))
		}
	})
}

// killed kills a node, and returns it.
func (g *growing) killed(n *Node) *Node {
	g.kill(n)
	return n
}

// TestTruncateBesideDeadWaiter truncates a table while a new node that waits for its turn is down. That node then joins, and must not take
// the truncation for one that it still has to repeat. A node that stays outside of the ring serves clients, so a TRUNCATE needs it.
func TestTruncateBesideDeadWaiter(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		g := newGrowing(t, func(o *Options) { o.Peers.EnterLater = true })
		first := g.add()
		table := testKeyspace(t, first, 2)
		addAndKill := func() (*Node, *vfs.Mem) {
			n := g.add()
			g.awaitUp()
			peers := len(first.view.LivePeers())
			disk := g.kill(n)
			harness.Await(t, "the node is seen to be down", func() bool { return len(first.view.LivePeers()) < peers })
			return n, disk
		}
		waiter, disk := addAndKill()
		g.must(first.Truncator.Truncate(t.Context(), table))

		joiner, err := g.start(t.Context(), waiter.self.Internode, disk)
		g.must(err)
		g.must(joiner.Members.EnterRing(t.Context()))
		if joiner.events.Records().Millis(tableevents.TruncationCompleted, table.ID) == 0 {
			t.Fatal("the node has not learned of the truncation")
		}
		if missed := joiner.events.MissedTruncation(table.ID); missed != nil {
			t.Errorf("the node would repeat the truncation of %+v", *missed)
		}

		g.adjust = func(o *Options) { o.Peers.StayOutside = true }
		addAndKill()
		if first.Truncator.Truncate(t.Context(), table) == nil {
			t.Error("a TRUNCATE does without a node that may have hints")
		}
	})
}
