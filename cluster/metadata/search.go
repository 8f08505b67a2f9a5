package metadata

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"path"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/helenusdb/helenus/cluster/ring"
)

// Timing of a search.
const (
	searchAgain = 300 * time.Millisecond
	// complainEvery is the number of rounds between two log messages about silent nodes.
	complainEvery = 30
	// The first seed begins a cluster when the others have been silent for firstPatience: with ordered starts they wait
	// for it. Any other seed does so after seedPatience, which is Cassandra's ring delay.
	firstPatience, seedPatience = 3 * time.Second, 30 * time.Second
	maxCallers                  = 8
)

// claim is a new node's right to begin a cluster. Among equals the lowest host id has it.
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
	began time.Time
	// callers are members of some cluster that have called at this node's address.
	callers []netip.AddrPort
	// exists says that the cluster is known to exist, so this node must not begin it.
	exists  bool
	command *Command
	done    func(error)
	rounds  int
	// wake starts the next round at once. It is nil during a round.
	wake func()
}

// Knock handles a call by a member of a cluster that this node is not in. sameName says that this cluster is known to have
// the name that this node is configured for. Members call their seeds and each member that is missing.
func (m *Machine) Knock(from netip.AddrPort, sameName bool) {
	if s := m.searching; s != nil && m.state == nil {
		if s.exists = s.exists || sameName; !slices.Contains(s.callers, from) {
			s.callers = append(s.callers[max(len(s.callers)-maxCallers+1, 0):], from)
			if s.wake != nil {
				s.wake()
			}
		}
	} else if sameName && m.founded && m.alone && m.halted == nil {
		m.life.Rival = from
		m.halt(errors.Join(m.rivalled(), m.life.save()))
	}
}

// rivalled is the error of a node that began a cluster while the real one was silent.
func (m *Machine) rivalled() error {
	return fmt.Errorf("this node began a new cluster, but %q exists already, and its node %v looks for a member or seed here. Start this "+
		"node with an empty folder and --seeds %v. If it has lost its folder, add --replace-address %v, or the address that it had. Rows "+
		"written to this node since are only in its present folder. To keep that as a cluster of its own, give it another address and delete %s",
		m.opts.Self.Cluster, m.life.Rival, m.life.Rival, m.place().Internode, path.Clean(m.life.path))
}

// search asks the seeds and the callers until one has a cluster, or this node may begin it.
func (m *Machine) search(s *search) {
	if m.self() != nil { // the answer was lost, but the log has arrived
		s.done(nil)
		return
	}
	s.rounds++
	s.wake = nil
	seeds := slices.DeleteFunc(slices.Clone(m.opts.Seeds), func(a netip.AddrPort) bool { return a == m.place().Internode })
	at := slices.Concat(seeds, s.callers)
	m.discoverAll(at, func(answers []*discovery) {
		newest := -1 // a seed that has left its cluster may still run, with an older state than the others
		for i, d := range answers {
			if d == nil || d.Cluster == nil || i >= len(seeds) && d.Cluster.Name != m.opts.Self.Cluster {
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

// consider begins a cluster if this node has the best claim and has waited long enough. called says that a caller has
// not been asked yet.
func (m *Machine) consider(s *search, seeds []netip.AddrPort, answers []*discovery, called bool) {
	own, wait := m.claim(), m.opts.Listen
	first := own != noClaim && !s.exists && !called
	var missing []netip.AddrPort
	for i, d := range answers {
		if d == nil {
			missing = append(missing, seeds[i])
		} else if d.Claim > own || d.Claim == own && slices.Compare(d.Host[:], m.disk.host[:]) < 0 {
			first = false
		}
	}
	if len(missing) > 0 {
		first = first && m.opts.StableName == ""
		wait = max(wait, map[claim]time.Duration{firstSeed: firstPatience, aSeed: seedPatience}[own])
	}
	wait -= m.env.Now().Sub(s.began)
	switch {
	case first && wait <= 0:
		s.done(m.found())
	case first && wait < searchAgain:
		m.searchIn(s, wait)
	case first:
		m.searchIn(s, searchAgain)
	default:
		if s.rounds%complainEvery == 0 && m.opts.StableName != "" {
			m.opts.Log.Warn("Waiting for all seeds: with a stable_name, a cluster begins only when none of them is silent", slog.Any("silent", missing))
		} else if s.rounds%complainEvery == 0 {
			m.opts.Log.Warn("Waiting for a cluster: no seed has one, and no member has called. Start a seed, or give --seeds a node of the cluster",
				slog.Any("silent", missing))
		}
		m.again(s)
	}
}

func (m *Machine) again(s *search) {
	m.searchIn(s, searchAgain+time.Duration(m.env.Rand().Int64N(int64(searchAgain))))
}

func (m *Machine) searchIn(s *search, d time.Duration) {
	woken := false
	s.wake = func() {
		if !woken {
			woken = true
			m.search(s)
		}
	}
	m.env.AfterFunc(d, s.wake)
}

// found starts a new cluster that has only this node.
func (m *Machine) found() error {
	self := &m.opts.Self
	next := &State{Cluster: Cluster{randomUUID(m.env.Rand()), self.Cluster, self.Partitioner}, Topology: ring.New(nil), Schema: m.opts.Base}
	b, err := next.encode()
	if err != nil {
		return err
	}
	if next, err = decodeState(b, m.opts.Base); err != nil { // decoding resolves the partitioner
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
	return nil
}
