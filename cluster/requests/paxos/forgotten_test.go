package paxos_test

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
)

// TestForgottenVote shows what cluster/DESIGN.md says of power cuts. Two of three replicas decide a conditional write. If
// one of them loses what it had not synced, it forms a majority with the third that knows nothing, and the same condition
// holds a second time. With votes that were synced, as commitlog_sync: batch and group do, it does not.
func TestForgottenVote(t *testing.T) {
	for _, synced := range []bool{true, false} {
		r := simring.New(t, 1, 3, 3)
		r.Hintless = true
		forgetful, knowing, absent := r.Nodes[0], r.Nodes[1], r.Nodes[2]
		claim := func(n *simring.Node, value int) (applied bool) {
			answered := false
			n.Step(linearizable.Step{Key: string(simring.IntBytes(0)), To: value}, func(out linearizable.Result, err error) { applied, answered = out.Applied, err == nil })
			if r.World.Run(3 * time.Second); !answered {
				t.Fatalf("the claim of %d has failed", value)
			}
			return applied
		}
		absent.Crash()
		r.World.Run(2 * time.Second)
		lastSync := forgetful.Host.FS().KillClone()
		if !claim(knowing, 1) {
			t.Fatal("the first claim is refused")
		}
		if forgetful.Crash(); !synced { // in periodic mode all of that may fall between two syncs
			forgetful.Host.Mount(lastSync)
		}
		knowing.Host.Pause(time.Minute) // it loses nothing
		for _, n := range []*simring.Node{forgetful, absent} {
			n.Host.Restart()
			n.Start()
		}
		r.World.Run(time.Second)
		if twice := claim(absent, 2); twice == synced {
			t.Errorf("votes are synced: %v; the second claim is applied: %v", synced, twice)
		}
		r.Close()
	}
}
