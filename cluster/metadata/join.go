package metadata

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// discovery is a node's answer to a peer that is joining or rejoining the cluster.
type discovery struct {
	Host schema.UUID `json:"host"`
	// Cluster is nil while the node has none.
	Cluster *Cluster     `json:"cluster,omitempty"`
	Epoch   uint64       `json:"epoch,omitempty"`
	Nodes   []NodeRecord `json:"nodes,omitempty"`
	HasData bool         `json:"has_data,omitempty"`
	// Moves says that the node supports the commands that move data.
	Moves      bool   `json:"moves,omitempty"`
	Generation uint64 `json:"generation,omitempty"`
}

// Timing of a join.
const (
	discoverTimeout = time.Second
	searchAgain     = 300 * time.Millisecond
	joinTimeout     = 10 * time.Second
	// complainEvery is the number of search rounds between two log messages about silent seeds.
	complainEvery = 30
	// patientRounds is the number of rounds after which a silent node is assumed to hold data.
	patientRounds = 10
)

func (m *Machine) discovered(_ *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	d := discovery{Host: m.disk.host, HasData: m.opts.HasData != nil && m.state != nil && m.opts.HasData(m.state.Schema), Moves: true}
	if m.state != nil {
		d.Generation = m.state.Generation
		d.Cluster, d.Epoch = &m.state.Cluster, m.state.Epoch
		for _, n := range m.state.Topology.Nodes() {
			r := recordOf(n, m.state.partitioner)
			r.Tokens = nil
			d.Nodes = append(d.Nodes, r)
		}
	}
	b, err := json.Marshal(&d)
	reply(b, err)
}

// Join rejoins the node's cluster, joins that of its seeds, or starts a new one. It calls done when the node is a
// member, or with an error when it cannot become one.
func (m *Machine) Join(done func(error)) {
	if m.state != nil {
		if m.decides() && m.state.Topology.Size() > 1 { // after a recovery the others must learn of the new log
			m.step(m.node.Campaign())
		}
		m.tellAddresses()
		done(nil)
		return
	}
	own := m.opts.Self.Node.Internode
	seeds := slices.DeleteFunc(slices.Clone(m.opts.Seeds), func(a netip.AddrPort) bool { return a == own })
	if len(seeds) == 0 || m.opts.Alone {
		done(m.found())
		return
	}
	m.search(&search{seeds: seeds, founder: len(seeds) < len(m.opts.Seeds), command: m.registration(), done: done})
}

// registration is the command that registers this node.
func (m *Machine) registration() *Command {
	return &Command{ID: randomUUID(m.env.Rand()), Register: new(m.opts.Self)}
}

// tellAddresses registers the node's new addresses, if they changed. It does not wait, because that needs a majority.
func (m *Machine) tellAddresses() {
	n, want := m.self(), &m.opts.Self.Node
	if n == nil || n.Internode == want.Internode && n.Native == want.Native {
		return
	}
	c := m.registration()
	c.Register.Again = true
	m.Propose(c, func(o Outcome) {
		if o.Refused != "" {
			m.opts.Log.Error("The cluster does not know this node's address", slog.String("reason", o.Refused))
		}
	})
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
	m.alone = true
	if err := m.startRaft(); err != nil {
		return err
	}
	m.opts.Joining(next.Cluster.ID)
	m.opts.Log.Info("Began a new cluster", slog.String("name", self.Cluster), slog.String("id", next.Cluster.ID.String()))
	m.publish(nil, nil)
	return nil
}

// search is the state of a new node that looks for its cluster.
type search struct {
	seeds []netip.AddrPort // without this node
	// founder says that this node is a seed itself and may begin a cluster.
	founder bool
	command *Command
	done    func(error)
	rounds  int
}

// search polls all seeds until one has a cluster. If every seed answers that it has none, the seed with the lowest id
// starts one.
func (m *Machine) search(s *search) {
	if m.self() != nil { // the answer was lost, but the log has arrived
		s.done(nil)
		return
	}
	s.rounds++
	left := len(s.seeds)
	answers := map[netip.AddrPort]*discovery{}
	for _, a := range s.seeds {
		m.env.Call(a, messaging.Message{Verb: messaging.Discover, Timeout: discoverTimeout}, func(b []byte, err error) {
			d := new(discovery)
			if err == nil && json.Unmarshal(b, d) == nil {
				answers[a] = d
			}
			if left--; left == 0 {
				m.choose(s, answers)
			}
		})
	}
}

func (m *Machine) choose(s *search, answers map[netip.AddrPort]*discovery) {
	first := s.founder
	var missing []netip.AddrPort
	// A seed that has left its cluster may still run. Its state is older than that of the others.
	var newest netip.AddrPort
	for _, a := range s.seeds {
		d := answers[a]
		if d == nil {
			missing = append(missing, a)
			continue
		}
		if best := answers[newest]; d.Cluster != nil && (best == nil || d.Cluster.ID == best.Cluster.ID && (d.Epoch > best.Epoch || !best.has(best.Host))) {
			newest = a
		}
		first = first && slices.Compare(m.disk.host[:], d.Host[:]) < 0
	}
	if newest.IsValid() {
		m.joinBy(s, newest, answers[newest])
		return
	}
	if first && len(missing) == 0 {
		s.done(m.found())
		return
	}
	if s.rounds%complainEvery == 0 {
		m.opts.Log.Warn("Waiting for a cluster: no seed has one yet, and a new one begins only when all seeds are there", slog.Any("missing", missing))
	}
	m.again(s)
}

func (m *Machine) again(s *search) {
	m.env.AfterFunc(searchAgain+time.Duration(m.env.Rand().Int64N(int64(searchAgain))), func() { m.search(s) })
}

// joinBy asks a seed to register this node. If any node holds data, this node bootstraps; otherwise it enters the ring
// at once.
func (m *Machine) joinBy(s *search, seed netip.AddrPort, d *discovery) {
	if d.Cluster.Name != m.opts.Self.Cluster {
		s.done(fmt.Errorf("%v is of cluster %q, this node is configured for %q", seed, d.Cluster.Name, m.opts.Self.Cluster))
		return
	}
	replaces := m.opts.Replace.IsValid()
	known := d.has(m.disk.host) // the answer was lost
	if m.opts.JoinWithoutData && !m.opts.StayOutside && !replaces || known {
		m.register(s, seed, d)
		return
	}
	left := len(d.Nodes)
	var unknown, full, old []netip.AddrPort
	for _, n := range d.Nodes {
		m.env.Call(n.Internode, messaging.Message{Verb: messaging.Discover, Timeout: discoverTimeout}, func(b []byte, err error) {
			peer := new(discovery)
			if err != nil || json.Unmarshal(b, peer) != nil {
				unknown = append(unknown, n.Internode)
			} else if !peer.Moves {
				old = append(old, n.Internode)
			}
			if peer.HasData || m.opts.StayOutside {
				full = append(full, n.Internode)
			}
			if left--; left > 0 {
				return
			}
			switch {
			case len(old) > 0 && (len(full) > 0 || replaces):
				s.done(fmt.Errorf("%v cannot give a new node its share of the data: they run an earlier version, and are to be upgraded first", old))
			case replaces:
				m.replace(s, seed, d)
			case len(full) == 0 && len(unknown) > 0 && (s.rounds < patientRounds || len(old) > 0): // a new cluster may be starting
				m.again(s)
			case len(full)+len(unknown) > 0:
				s.command = &Command{ID: randomUUID(m.env.Rand()), Bootstrap: &Bootstrap{Register: m.opts.Self}}
				m.register(s, seed, d)
			default:
				m.register(s, seed, d)
			}
		})
	}
}

// replace asks a seed to let this node take the place of a dead one. Source: StorageService.prepareForReplacement.
func (m *Machine) replace(s *search, seed netip.AddrPort, d *discovery) {
	at := m.opts.Replace
	i := slices.IndexFunc(d.Nodes, func(n NodeRecord) bool { return n.Internode == at && n.ID != m.disk.host })
	if i < 0 {
		s.done(refuse("Cannot replace_address /%v because it doesn't exist in gossip", at.Addr()))
		return
	}
	old := &d.Nodes[i]
	m.env.Call(old.Internode, messaging.Message{Verb: messaging.Discover, Timeout: discoverTimeout}, func(b []byte, err error) {
		peer := new(discovery)
		if err == nil && json.Unmarshal(b, peer) == nil && peer.Host == old.ID {
			s.done(refuse("Cannot replace a live node (/%v)", at.Addr()))
			return
		}
		s.command = &Command{ID: randomUUID(m.env.Rand()), Bootstrap: &Bootstrap{Register: m.opts.Self, Replaces: &old.ID}}
		m.register(s, seed, d)
	})
}

func (m *Machine) register(s *search, seed netip.AddrPort, d *discovery) {
	if m.self() != nil { // the log has arrived in the meantime
		s.done(nil)
		return
	}
	if r := s.command.Register; r != nil {
		r.Again = d.has(m.disk.host)
	}
	b, err := json.Marshal(s.command)
	if err != nil {
		s.done(err)
		return
	}
	m.joining, m.joined = d.Cluster.ID, s.done
	m.opts.Joining(m.joining)
	m.env.Call(seed, messaging.Message{Verb: messaging.LogPropose, Body: b, Timeout: joinTimeout}, func(b []byte, err error) {
		var o Outcome
		switch {
		case m.joined == nil: // the log arrived before the answer
		case err != nil || json.Unmarshal(b, &o) != nil:
			m.opts.Log.Warn("The cluster has not accepted this node yet", slog.Any("seed", seed), slog.Any("reason", err))
			m.joined = nil
			m.again(s)
		case o.Stale:
			m.opts.Log.Info("Waiting to join", slog.String("reason", o.Refused))
			m.joined, s.command = nil, m.registration() // the log remembers the refusal by the command's ID
			m.again(s)
		case o.Refused != "":
			m.joined = nil
			s.done(errors.New(o.Refused))
		}
	})
}
