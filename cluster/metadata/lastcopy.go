package metadata

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// CopyCheck finds the keyspaces in which a change of the ring or of a replication would leave some rows without any copy.
type CopyCheck struct {
	State *State
	// Up reports whether a node answers. A silent node does not count as a copy, because its disk may be gone too.
	Up func(*ring.Node) bool
	// Roles says that clients log in, so that system_auth counts. The other system keyspaces never count.
	Roles bool
}

func (c CopyCheck) usable(n *ring.Node) bool { return n != nil && !c.State.IsLost(n.ID) && c.Up(n) }

func (c CopyCheck) counts(keyspace string) bool {
	return CanBeOwed(c.State.Schema.Keyspaces.At(keyspace)) && (!schema.IsSystem(keyspace) || c.Roles && keyspace == "system_auth")
}

// Stranded returns the sorted names of the keyspaces in which a shift has no source or no destination.
func (c CopyCheck) Stranded(shifts Shifts) (keyspaces []string) {
	stranded := func(x ring.Shift) bool {
		return len(x.Old) > 0 && (len(x.New) == 0 || !slices.ContainsFunc(x.Old, c.usable))
	}
	for name, list := range shifts {
		if c.counts(name) && slices.ContainsFunc(list, stranded) {
			keyspaces = append(keyspaces, name)
		}
	}
	slices.Sort(keyspaces)
	return keyspaces
}

// LastCopies returns the sorted names of the keyspaces that would lose the last copy of some rows if a node left the cluster. A node that
// is up hands over its own ranges as it leaves, but not the rows that it owes.
func (c CopyCheck) LastCopies(node schema.UUID) []string {
	s := c.State
	keyspaces := c.Stranded(s.ShiftsWithout(node))
	for name := range s.Debts.where(func(name string, d Debt) bool {
		return d.Holder == node && (d.Stage == Owed || d.Stage == Doubtful) && c.counts(name) &&
			!slices.ContainsFunc(d.With, func(id schema.UUID) bool { return c.usable(s.Node(id)) })
	}) {
		keyspaces = append(keyspaces, name)
	}
	slices.Sort(keyspaces)
	return slices.Compact(keyspaces)
}

// LastCopyWarning tells the operator that a departing node takes rows of some keyspaces along. It is empty if there are no keyspaces.
func LastCopyWarning(node schema.UUID, keyspaces []string) string {
	if len(keyspaces) == 0 {
		return ""
	}
	return fmt.Sprintf("%s. Keep its data folder. %s.", holdsLastCopy(node, keyspaces), LoadAdvice(""))
}

func holdsLastCopy(node schema.UUID, keyspaces []string) string {
	return fmt.Sprintf("Node %v may hold the last copy of rows in these keyspaces: %s", node, strings.Join(keyspaces, ", "))
}

// Unasked marks a replacement that no operator has asked for. Such a replacement never gives up a last copy, because the node may only
// have been started without its volume.
type Unasked struct {
	// Answered lists the members that have answered the new node.
	Answered []schema.UUID `json:"answered"`
	// Roles has the meaning of CopyCheck.Roles.
	Roles bool `json:"roles,omitempty"`
}

// withheld returns the reason why a seed does not propose a new node's command yet, or "". The log itself cannot refuse the command,
// because older versions would accept it.
func (s *State) withheld(b *Bootstrap) string {
	if s == nil || b == nil || b.Unasked == nil || b.Replaces == nil || s.Node(b.Node.ID) != nil {
		return ""
	}
	dead, answered := *b.Replaces, func(n *ring.Node) bool { return slices.Contains(b.Unasked.Answered, n.ID) }
	keyspaces := CopyCheck{s, answered, b.Unasked.Roles}.LastCopies(dead)
	if len(keyspaces) == 0 {
		return ""
	}
	return fmt.Sprintf("%s. This node has the same stable_name, but an empty folder. Start it with its volume, and start the nodes that are "+
		"down. If the volume is lost for good, run nodetool removenode --force %v, or start this node with --replace-address %v",
		holdsLastCopy(dead, keyspaces), dead, s.Shown(s.Node(dead)).Internode)
}
