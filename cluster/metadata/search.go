package metadata

import (
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/helenusdb/helenus/cluster/ring"
)

// These constants set the timing of a new node's search for its cluster.
const (
	searchAgain = 300 * time.Millisecond
	// complainEvery is the number of rounds between two log messages about silent nodes.
	complainEvery = 30
	// These constants say how long a new seed waits for silent seeds before it founds a cluster. firstPatience applies to the node that is
	// first in the seed list. This wait is short, because nodes that are started one by one all depend on that seed. seedPatience applies
	// to every other seed, and equals Cassandra's ring delay.
	firstPatience, seedPatience = 3 * time.Second, 30 * time.Second
	maxCallers                  = 8
)

// This type ranks a new node's right to found a cluster. Among nodes with equal claims, the node with the lowest host id founds the
// cluster.
type claim uint8

const (
	noClaim claim = iota
	aSeed
	firstSeed
)

func (m *Machine) claim() claim {
	switch i := slices.Index(m.opts.Seeds, m.place().Internode); {
	case m.opts.Replace.IsValid():
		return noClaim
	case i == 0 || len(m.opts.Seeds) == 0:
		return firstSeed
	case i > 0:
		return aSeed
	}
	return noClaim
}

// search is the state of a new node that looks for its cluster.
type search struct {
	// waitsFor is the logged reason why the cluster has put this node off.
	waitsFor string
	began    time.Time
	// outranked is when a new node with a better claim has last answered or asked. It is zero if none has.
	outranked time.Time
	// blocked is when this node first found that a member is registered at its address.
	blocked time.Time
	// callers holds the addresses of members of any cluster that have called this node.
	callers []netip.AddrPort
	// This flag is set once the cluster is known to exist. This node must then not found a new one.
	exists bool
	// knocked is set once a cluster with this node's cluster name has called. This node then founds no cluster until unrelated is set,
	// which means that a caller's answer has shown that this node does not belong to that cluster.
	knocked, unrelated bool

	command *Command
	done    func(error)
	rounds  int
	// This function starts the next round at once. The field is nil during a round.
	wake func()
}

// Knock handles a request from a member of a cluster that this node does not belong to. Such requests come because members regularly
// contact their seeds and each missing member.
//
// sameName is true if the requesting node's cluster is known to have the name that this node is configured with. A call alone proves
// little, because addresses are reused and most clusters have the default name. So this node asks the caller about its cluster.
func (m *Machine) Knock(from netip.AddrPort, sameName bool) {
	if s := m.searching; s != nil && m.state == nil {
		if s.knocked = s.knocked || sameName; !slices.Contains(s.callers, from) {
			s.callers = append(s.callers[max(len(s.callers)-maxCallers+1, 0):], from)
			if s.wake != nil {
				s.wake()
			}
		}
	} else if sameName && m.state != nil && m.halted == nil {
		m.namesakes.watchCaller(from)
	}
}

// askedBy notes a question from a node that is not a member of this node's cluster. The first seed asks the others before it founds a
// cluster, and may do both between two rounds of this node's search.
func (m *Machine) askedBy(from netip.AddrPort) {
	if s := m.searching; s != nil && m.state == nil && m.claim() == aSeed && from == m.opts.Seeds[0] {
		s.outranked = m.env.Now()
	}
}

func (m *Machine) hasOtherSeeds() bool {
	return slices.ContainsFunc(m.opts.Seeds, func(a netip.AddrPort) bool { return a != m.place().Internode })
}

// belongsTo reports whether this node, which has started with an empty folder, is meant for the cluster of a caller. The caller's answer
// is d, and its cluster has this node's cluster name. A node that names only itself as a seed needs a sign that the cluster misses it.
func (m *Machine) belongsTo(d *discovery) bool {
	own := m.place().Internode
	if m.opts.Rejoins || m.opts.Replace.IsValid() || m.hasOtherSeeds() {
		return true
	}
	// A host name follows its node to a new address. So a node to which the name of the caller's own seed leads is taken for the member
	// that does not answer. An earlier version does not say where its names lead.
	if m.opts.SeedsByName && !d.Complete && (d.NamedSeeds == nil || slices.Contains(d.NamedSeeds, own)) {
		return true
	}
	return slices.ContainsFunc(d.Nodes, func(n NodeRecord) bool { return n.Internode == own || HasName(n.ID, m.opts.StableName) })
}

// This method runs one round of a new node's search for its cluster. It asks the seeds, and the nodes that have contacted this node.
// Rounds repeat until one of those nodes belongs to a cluster, or this node may found the cluster.
func (m *Machine) search(s *search) {
	// The seed's answer to the registration was lost, but the metadata log has arrived and lists this node as a member.
	if m.self() != nil {
		s.done(nil)
		return
	}
	s.rounds++
	s.wake = nil
	seeds := slices.DeleteFunc(slices.Clone(m.opts.Seeds), func(a netip.AddrPort) bool { return a == m.place().Internode })
	at := slices.Concat(seeds, s.callers)
	m.discoverAll(at, func(answers []*discovery) {
		// Pick the answer with the newest state. A seed that has left its cluster may still be running, with an older state than the
		// others.
		newest := -1
		for i, d := range answers {
			if d == nil || d.Cluster == nil || i >= len(seeds) && d.Cluster.Name != m.opts.Self.Cluster {
				continue
			}
			if i >= len(seeds) && !s.exists && !m.belongsTo(d) {
				s.unrelated = true
				continue
			}
			if best := answers[max(newest, 0)]; newest < 0 || d.Cluster.ID == best.Cluster.ID && (d.Epoch > best.Epoch || !best.has(best.Host)) {
				newest = i
			}
		}
		if newest >= 0 {
			s.exists = true
			m.joinBy(s, at[newest], answers[newest])
			return
		}
		m.consider(s, seeds, answers[:len(seeds)], len(at) < len(seeds)+len(s.callers))
	})
}

// This method founds a cluster if two conditions hold: this node ranks first among the new nodes that could found one, and it has waited
// long enough. Otherwise the method schedules the next round of the search. The parameter "called" is true if a member has contacted this
// node, and this node has not yet asked that member for its cluster.
func (m *Machine) consider(s *search, seeds []netip.AddrPort, answers []*discovery, called bool) {
	own, wait := m.claim(), m.opts.Listen
	first := own != noClaim && !s.exists && !called && (!s.knocked || s.unrelated)
	var missing []netip.AddrPort
	for i, d := range answers {
		if d == nil {
			missing = append(missing, seeds[i])
		} else if d.Claim > own || d.Claim == own && slices.Compare(d.Host[:], m.disk.host[:]) < 0 {
			first, s.outranked = false, m.env.Now()
		}
	}
	if len(missing) > 0 {
		first = first && m.opts.StableName == ""
		wait = max(wait, map[claim]time.Duration{firstSeed: firstPatience, aSeed: seedPatience}[own])
	}
	wait -= m.env.Now().Sub(s.began)
	// A seed does not answer while it writes the first metadata of its cluster, so its silence counts only from its last sign of life.
	if len(missing) > 0 && !s.outranked.IsZero() {
		wait = max(wait, seedPatience-m.env.Now().Sub(s.outranked))
	}
	switch {
	case first && wait <= 0:
		s.done(m.found())
	case first && wait < searchAgain:
		m.searchIn(s, wait)
	case first:
		m.searchIn(s, searchAgain)
	default:
		if s.rounds%complainEvery == 0 && m.opts.StableName != "" {
			m.opts.Log.Warn("Waiting for all seeds: with a stable_name, a cluster begins only when none of them is silent", slog.String("silent", describeSeeds(missing)))
		} else if s.rounds%complainEvery == 0 {
			m.opts.Log.Warn("Waiting for a cluster: no seed has one, and no member has called. Start a seed, or give --seeds a node of the cluster",
				slog.String("silent", describeSeeds(missing)))
		}
		m.again(s)
	}
}

// describeSeeds lists seeds for the log. A seed whose name does not resolve has an invalid address.
func describeSeeds(seeds []netip.AddrPort) string {
	var texts []string
	for _, a := range seeds {
		if a.IsValid() {
			texts = append(texts, a.String())
		} else {
			texts = append(texts, "a name that does not resolve")
		}
	}
	return strings.Join(texts, ", ")
}

func (m *Machine) again(s *search) {
	m.searchIn(s, searchAgain+time.Duration(m.env.Rand().Int64N(int64(searchAgain))))
}

func (m *Machine) searchIn(s *search, d time.Duration) {
	s.wake = m.wakeable(d, func() { m.search(s) })
}

// wakeable runs f once: after the duration d, or earlier if the returned function is called.
func (m *Machine) wakeable(d time.Duration, f func()) (wake func()) {
	woken := false
	wake = func() {
		if !woken {
			woken = true
			f()
		}
	}
	m.env.AfterFunc(d, wake)
	return wake
}

// This method founds a new cluster, with this node as its only member.
func (m *Machine) found() error {
	if a := m.opts.Admission; a != nil {
		if err := a.Found(); err != nil {
			return err
		}
	}
	self := &m.opts.Self
	next := &State{Cluster: Cluster{randomUUID(m.env.Rand()), self.Cluster, self.Partitioner}, Topology: ring.New(nil), Schema: m.opts.Base}
	next.AuthFollowsRing = m.opts.AuthFollowsRing
	if m.opts.HasInitFiles {
		next.Init = Init{m.disk.host, InitStatements}
	}
	b, err := next.encode()
	if err != nil {
		return err
	}
	// Encode and decode the state, because decoding sets its partitioner.
	if next, err = decodeState(b, m.opts.Base); err != nil {
		return err
	}
	next, o := next.apply(m.registration())
	if o.Refused != "" {
		return errors.New(o.Refused)
	}
	if b, err = next.encode(); err != nil {
		return err
	}
	one := uint64(1)
	snapshot := &raftpb.Snapshot{Data: b, Metadata: &raftpb.SnapshotMetadata{
		Index: &one, Term: &one, ConfState: &raftpb.ConfState{Voters: []uint64{m.id}},
	}}
	if err := m.disk.save(&raftpb.HardState{Term: &one, Commit: &one}, nil, snapshot); err != nil {
		return err
	}
	if err := m.restore(snapshot); err != nil {
		return err
	}
	m.alone, m.founded = true, true
	if err := m.startRaft(); err != nil {
		return err
	}
	m.opts.Joining(next.Cluster.ID)
	m.opts.Log.Info("Began a new cluster", slog.String("name", self.Cluster), slog.String("id", next.Cluster.ID.String()))
	m.publish(nil, nil)
	for _, a := range m.opts.Seeds {
		m.namesakes.watchSeed(a)
	}
	return nil
}
