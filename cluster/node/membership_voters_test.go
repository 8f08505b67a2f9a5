package node

import (
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestLeaderLeavesBesideDeadVoter decommissions the leader of three voters just after another one has died. The last vote must go to the
// survivor, although the dead node has the lower host id, which otherwise decides.
func TestLeaderLeavesBesideDeadVoter(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		time.Sleep(5 * time.Second)
		leader, dead := d.nodes[0], slices.MinFunc(d.nodes[1:], func(a, b *Node) int { return slices.Compare(a.self.ID[:], b.self.ID[:]) })
		d.kill(dead)
		d.awaitDown(dead)
		go leader.Members.Decommission(t.Context(), true) // it waits for the dead node
		time.Sleep(10 * time.Second)
		d.must(errorOf(d.nodes[1].Members.RemoveNode(t.Context(), dead.self.ID.String(), false)))
	})
}
