package metadata

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
)

const (
	joinTimeout = 10 * time.Second
	// patientRounds is the number of rounds after which a silent node is assumed to hold data, and to be where the log says.
	patientRounds = 10
)

// Join rejoins the node's cluster, joins that of its seeds, or starts a new one. It calls done when the node is a
// member, or with an error when it cannot become one.
func (m *Machine) Join(done func(error)) {
	switch {
	case m.state == nil:
		m.searching = &search{began: m.env.Now(), command: m.registration(), done: done}
		m.search(m.searching)
	case m.life.Rival.IsValid():
		done(m.rivalled())
	default:
		m.roll.open(done)
	}
}

// registration is the command that registers this node.
func (m *Machine) registration() *Command {
	return &Command{ID: randomUUID(m.env.Rand()), Register: new(m.opts.Self)}
}

// census is what a new node knows of the cluster that it joins.
type census struct {
	*discovery // of the seed
	seed       netip.AddrPort
	// live holds the answers of the members that gave one.
	live map[schema.UUID]*discovery
}

// joinBy asks all members whether they run and hold data, and then has a seed register this node.
func (m *Machine) joinBy(s *search, seed netip.AddrPort, d *discovery) {
	if d.Cluster.Name != m.opts.Self.Cluster {
		s.done(fmt.Errorf("%v is of cluster %q, this node is configured for %q", seed, d.Cluster.Name, m.opts.Self.Cluster))
		return
	}
	m.chooseRack(s, d.Nodes)
	if d.has(m.disk.host) { // the answer was lost
		m.register(s, seed, d)
		return
	}
	at := make([]netip.AddrPort, len(d.Nodes))
	for i := range d.Nodes {
		at[i] = d.Nodes[i].Internode
	}
	m.discoverAll(at, func(answers []*discovery) {
		c := &census{d, seed, map[schema.UUID]*discovery{}}
		for _, a := range answers {
			if a != nil {
				c.live[a.Host] = a
			}
		}
		m.enter(s, c)
	})
}

// enter picks the way into the cluster. If any node holds data, this node bootstraps; otherwise it enters the ring at
// once.
func (m *Machine) enter(s *search, c *census) {
	if j, ok := m.earlierAttempt(c); ok {
		m.opts.Log.Info("Taking back a join that did not finish", slog.String("node", j.String()))
		b, _ := json.Marshal(&Command{ID: randomUUID(m.env.Rand()), Move: &MoveStep{Action: Cancel, Node: j}}) // JSON can hold it
		m.env.Call(c.seed, messaging.Message{Verb: messaging.LogPropose, Body: b, Timeout: joinTimeout}, func(_ []byte, err error) {
			m.notAccepted(s, c.seed, err)
		})
		return
	}
	var old []netip.AddrPort
	full, unknown := m.opts.StayOutside, false
	for i := range c.Nodes {
		n := &c.Nodes[i]
		if a := c.live[n.ID]; a == nil {
			unknown = true
		} else if full = full || a.HasData; !a.Moves {
			old = append(old, n.Internode)
		}
	}
	named := m.named(c)
	own, replaces := m.place().Internode, m.opts.Replace.IsValid() || len(named) > 0
	holder := slices.IndexFunc(c.Nodes, func(n NodeRecord) bool { return n.Internode == own })
	switch {
	case holder >= 0 && m.opts.Replace != own && !slices.Contains(named, c.Nodes[holder].ID):
		s.done(fmt.Errorf("%w It is %v. If that node has lost its folder, start this one with --replace-address %v. Otherwise give this one "+
			"another address, or run nodetool removenode %v, and then start this one with --seeds %v",
			addressTaken(own), c.Nodes[holder].ID, own, c.Nodes[holder].ID, c.seed))
	case m.opts.JoinWithoutData && !m.opts.StayOutside && !replaces:
		m.register(s, c.seed, c.discovery)
	case len(old) > 0 && (full || replaces):
		s.done(fmt.Errorf("%v cannot give a new node its share of the data: they run an earlier version, and are to be upgraded first", old))
	case replaces:
		m.replace(s, c)
	case !full && unknown && (s.rounds < patientRounds || len(old) > 0): // a new cluster may be starting
		m.again(s)
	case full || unknown:
		s.command = &Command{ID: randomUUID(m.env.Rand()), Bootstrap: &Bootstrap{Register: m.opts.Self}}
		m.register(s, c.seed, c.discovery)
	default:
		m.register(s, c.seed, c.discovery)
	}
}

// named returns the nodes that --replace-address may mean: the one at that address, and those that had it before.
// Without that flag it returns the nodes that have this node's stable name.
func (m *Machine) named(c *census) (all []schema.UUID) {
	at := m.opts.Replace
	if !at.IsValid() {
		for i := range c.Nodes {
			if HasName(c.Nodes[i].ID, m.opts.StableName) {
				all = append(all, c.Nodes[i].ID)
			}
		}
		return all
	}
	for _, address := range []netip.AddrPort{at, netip.AddrPortFrom(at.Addr(), 0)} {
		for i := range c.Nodes {
			if c.Nodes[i].Internode == address {
				all = append(all, c.Nodes[i].ID)
			}
		}
	}
	return all
}

// earlierAttempt returns a dead joiner that is in this node's way: it has this node's address, or replaces the same node.
func (m *Machine) earlierAttempt(c *census) (schema.UUID, bool) {
	named := m.named(c)
	for _, j := range c.Joiners {
		here := slices.ContainsFunc(c.Nodes, func(n NodeRecord) bool { return n.ID == j.Node && n.Internode == m.place().Internode })
		if c.live[j.Node] == nil && (here || slices.Contains(named, j.Node) || slices.Contains(named, j.Replaces)) {
			return j.Node, true
		}
	}
	return schema.UUID{}, false
}

// replace asks a seed to let this node take the place of a dead one. Source: StorageService.prepareForReplacement.
func (m *Machine) replace(s *search, c *census) {
	named := m.named(c)
	dead := slices.IndexFunc(named, func(id schema.UUID) bool { return c.live[id] == nil })
	switch {
	case len(named) == 0 && len(c.live) < len(c.Nodes) && s.rounds < patientRounds: // the log may lag behind a dead node's last move
		m.again(s)
	case len(named) == 0:
		s.done(refuse("Cannot replace_address /%v because it doesn't exist in gossip", m.opts.Replace.Addr()))
	case dead < 0 && !m.opts.Replace.IsValid(): // a platform may start a successor before the old process has ended
		if s.rounds%complainEvery == 1 {
			m.opts.Log.Warn("Waiting until the other node with this stable_name has stopped", slog.String("node", named[0].String()))
		}
		m.again(s)
	case dead < 0:
		s.done(refuse("Cannot replace a live node (/%v)", m.opts.Replace.Addr()))
	default:
		s.command = &Command{ID: randomUUID(m.env.Rand()), Bootstrap: &Bootstrap{Register: m.opts.Self, Replaces: &named[dead]}}
		m.register(s, c.seed, c.discovery)
	}
}

// notAccepted starts the next round after a request to a seed. An error means that the seed could not decide on it.
func (m *Machine) notAccepted(s *search, seed netip.AddrPort, err error) {
	if err != nil {
		m.opts.Log.Warn("The cluster has not accepted this node yet, which needs a majority of its voters. "+RecoverAdvice,
			slog.Any("seed", seed), slog.Any("reason", err))
	}
	m.again(s)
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
			m.joined = nil
			m.notAccepted(s, seed, err)
		case o.Stale, o.Refused == addressTaken(m.place().Internode).Error(): // its holder has moved, or the next round tells what to do
			m.opts.Log.Info("Waiting to join", slog.String("reason", o.Refused))
			m.joined, s.command = nil, m.registration() // the log remembers the refusal by the command's ID
			m.again(s)
		case o.Refused != "":
			m.joined = nil
			s.done(errors.New(o.Refused))
		}
	})
}
