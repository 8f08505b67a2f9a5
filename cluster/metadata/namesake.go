package metadata

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// askAgain is the pause between two questions to a watched address.
	askAgain = 10 * time.Second
	// callerMemory is how long an address stays watched after its last call. A cluster of one node calls its seeds only when it starts.
	callerMemory = 10 * time.Minute
)

// Namesake is a seed or a caller that belongs to another cluster with the same name as this node's cluster. The two clusters may be
// unrelated, or may be the halves of what was meant to be one. Only the operator knows which.
type Namesake struct {
	Address netip.AddrPort
	// Seed says that the address is one of this node's seeds.
	Seed bool
}

// String describes the namesake in a sentence for operators.
func (n Namesake) String() string {
	role := "caller"
	if n.Seed {
		role = "seed"
	}
	return fmt.Sprintf("The %s %v belongs to another cluster of the same name, and the two clusters share no rows.", role, n.Address)
}

// NamesakeAdvice tells an operator what to do about a Namesake.
const NamesakeAdvice = "If the clusters are unrelated, correct the seeds and run nodetool reloadseeds. To make them one, drain and stop the " +
	"nodes of one cluster, set their folders aside, and start them with --seeds naming a node of the other. Then create their tables there, " +
	"and load the rows with " + loadCommand + " FOLDER."

// namesakes watches the addresses at which a Namesake may run: callers from other clusters, and seeds that have not answered as members.
type namesakes struct {
	m       *Machine
	watched map[netip.AddrPort]*watch
	// found is sorted by address, and may be read from any goroutine.
	found atomic.Pointer[[]Namesake]
}

// watch is the state of one watched address.
type watch struct {
	// called is the time of the last call from the address, or zero.
	called time.Time
	// foreign says that a Namesake has answered the last question.
	foreign bool
	// askNow ends the pause before the next question. It is nil while a question is under way.
	askNow func()
}

// Namesakes returns the seeds and callers that belong to another cluster of the same name. It may be called from any goroutine.
func (m *Machine) Namesakes() []Namesake {
	if found := m.namesakes.found.Load(); found != nil {
		return *found
	}
	return nil
}

// watchSeed begins to watch an address if it is that of another seed.
func (n *namesakes) watchSeed(at netip.AddrPort) {
	if n.watched[at] == nil && n.isSeed(at) {
		n.watched[at] = new(watch)
		n.ask(at)
	}
}

// watchCaller notes a call from a node of another cluster.
func (n *namesakes) watchCaller(at netip.AddrPort) {
	if w := n.watched[at]; w != nil {
		if w.called = n.m.env.Now(); !w.foreign && w.askNow != nil {
			w.askNow()
		}
	} else if len(n.watched) < len(n.m.opts.Seeds)+maxCallers {
		n.watched[at] = &watch{called: n.m.env.Now()}
		n.ask(at)
	}
}

func (n *namesakes) isSeed(at netip.AddrPort) bool {
	return at.IsValid() && at != n.m.place().Internode && slices.Contains(n.m.opts.Seeds, at)
}

// ask asks the node at a watched address for its cluster. It repeats the question until a member of this node's cluster answers, or the
// address is neither a seed nor a recent caller.
func (n *namesakes) ask(at netip.AddrPort) {
	m, w := n.m, n.watched[at]
	w.askNow = nil
	m.discoverAsGuest(at, func(d *discovery) {
		defer n.publish()
		calls := m.env.Now().Sub(w.called) < callerMemory
		if m.halted != nil || m.isOwn(d) || !calls && !n.isSeed(at) {
			delete(n.watched, at)
			return
		}
		known := w.foreign
		w.foreign = d != nil && d.Cluster != nil && d.Cluster.Name == m.state.Cluster.Name
		if w.foreign && m.mustYield(d, calls) {
			m.yield(at)
			return
		}
		if w.foreign && !known {
			m.opts.Log.Warn("A seed or a caller belongs to another cluster of the same name. "+NamesakeAdvice, slog.Any("node", at))
		}
		w.askNow = m.wakeable(askAgain, func() { n.ask(at) })
	})
}

func (n *namesakes) publish() {
	var found []Namesake
	for at, w := range n.watched {
		if w.foreign {
			found = append(found, Namesake{at, n.isSeed(at)})
		}
	}
	slices.SortFunc(found, func(a, b Namesake) int { return a.Address.Compare(b.Address) })
	n.found.Store(&found)
}
