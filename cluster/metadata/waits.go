package metadata

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Waits returns one message for each node that is down and delays a change of the ring. The message names the command that ends the wait.
func (s *State) Waits(up func(*ring.Node) bool) (waits []string) {
	var needed []*ring.Node
	for _, m := range s.Moves {
		if m.Phase == Moving || m.Phase == Finishing {
			needed = append(needed, s.Shifts(m).Major().Nodes(func(x *ring.Shift) []*ring.Node { return slices.Concat(x.Old, x.New) })...)
		}
	}
	for _, n := range s.Topology.Nodes() {
		if up(n) || s.IsLost(n.ID) {
			continue
		}
		what, verb := "", "removenode"
		switch m := s.MoveOf(n.ID); {
		case len(n.Tokens) == 0 && (m == nil || m.Kind == Joining):
			what = "Its join waits for it"
		case m != nil && !switched(m):
			what, verb = "Its move waits for it, and so do others", "cancelmove"
		case ring.Has(needed, n.ID):
			what = "A move may need its data"
		case s.UncleanSince(n.ID) != 0:
			what = "No move can give it data before it has removed the rows that it lost in an earlier one"
		default:
			continue
		}
		waits = append(waits, fmt.Sprintf("Node %v is down. %s: start it, or run nodetool %s %v.", n.Internode, what, verb, n.ID))
	}
	return waits
}

// Outvoted returns a message that names the voters that are down, if no majority of the voters is up. Otherwise it returns "".
func (m *Machine) Outvoted(up func(*ring.Node) bool) string {
	for _, voters := range [][]uint64{m.members.GetVoters(), m.members.GetVotersOutgoing()} {
		var down []string
		able := 0
		for _, n := range m.View().Topology.Nodes() {
			switch {
			case !slices.Contains(voters, raftID(n.ID)):
			case !up(n):
				down = append(down, n.Internode.String())
			case n.ID != m.disk.host || !m.life.Relearn:
				able++
			}
		}
		if len(down) > 0 && able <= len(voters)/2 {
			return fmt.Sprintf("The schema and the ring cannot change while the voters %v are down: start them. %s.", down, RecoverAdvice)
		}
	}
	return ""
}

// Voters returns the nodes of which a majority must be up for any change of the schema or the ring.
func (m *Machine) Voters() []*ring.Node {
	return sliceutil.Filter(m.View().Topology.Nodes(), func(n *ring.Node) bool { return slices.Contains(m.members.GetVoters(), raftID(n.ID)) })
}
