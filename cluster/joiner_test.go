package cluster

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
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
