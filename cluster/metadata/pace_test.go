package metadata

import (
	"testing"
	"time"
)

// TestTicksFollowLeader checks that the nodes tick together while they have a leader, and apart once it is silent.
func TestTicksFollowLeader(t *testing.T) {
	r := newRing(t, 2, 3)
	r.startAll()
	if !r.world.RunUntil(20*time.Second, func() bool { return r.agreed() && r.governed() }) {
		t.Fatal("no cluster")
	}
	phases := func() map[time.Duration]bool {
		seen := map[time.Duration]bool{}
		for _, n := range r.up() {
			due := n.machine.pace.due
			seen[due.Sub(due.Truncate(tick))] = true
		}
		return seen
	}
	r.world.Run(time.Second)
	if got := phases(); len(got) != 1 || !got[0] {
		t.Errorf("with a leader, the phases are %v", got)
	}
	r.leader().host.Crash()
	r.world.Run(850 * time.Millisecond)
	if got := phases(); len(got) != 2 {
		t.Errorf("without a leader, the phases are %v", got)
	}
}
