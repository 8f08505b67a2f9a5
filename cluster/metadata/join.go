package metadata

import (
	"context"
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
	// patientRounds is the number of rounds for which a joining node waits for a silent member. After that, the joining node assumes that
	// the member holds data and is at the address recorded in the log.
	patientRounds = 10
	// addressPatience is how long a new node waits for the member whose address it has got to come back at another one.
	addressPatience = 20 * time.Second
)

// Join rejoins the node's cluster, joins the cluster of its seeds, or founds a new cluster. It calls the callback "done" once the node is
// a member. If the node cannot become a member, "done" gets the error.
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

// census is what a new node has learned about the cluster that it joins.
type census struct {
	// discovery is the seed's answer.
	*discovery
	seed netip.AddrPort
	// live holds the answers of the members that have answered, by host id.
	live map[schema.UUID]*discovery
}

// joinBy asks all members whether they are running and hold data. It then asks a seed to register this node.
func (m *Machine) joinBy(s *search, seed netip.AddrPort, d *discovery) {
	if d.Cluster.Name != m.opts.Self.Cluster {
		s.done(fmt.Errorf("%v is of cluster %q, this node is configured for %q", seed, d.Cluster.Name, m.opts.Self.Cluster))
		return
	}
	if err := m.chooseRack(s, d); err != nil {
		s.done(err)
		return
	}
	// This node is already registered, but the answer to its request was lost.
	if d.has(m.disk.host) {
		m.register(s, seed, d)
		return
	}
	at := make([]netip.AddrPort, len(d.Nodes))
	for i := range d.Nodes {
		at[i] = d.Nodes[i].Internode
	}
	m.discoverAll(at, func(answers []*discovery) {
		if err := m.admit(d, answers); err != nil {
			s.done(err)
			return
		}
		c := &census{d, seed, map[schema.UUID]*discovery{}}
		for _, a := range answers {
			if a != nil {
				c.live[a.Host] = a
			}
		}
		m.enter(s, c)
	})
}

// This method decides how this node joins the cluster. If any member holds data, this node bootstraps: it first copies its share of the
// data. Otherwise it enters the ring at once.
func (m *Machine) enter(s *search, c *census) {
	if j, ok := m.earlierAttempt(c); ok {
		m.opts.Log.Info("Taking back a join that did not finish", slog.String("node", j.String()))
		// This cannot fail, because JSON can encode every field of a command.
		b, _ := json.Marshal(&Command{ID: randomUUID(m.env.Rand()), Move: &MoveStep{Action: Cancel, Node: j}})
		m.env.Call(c.seed, messaging.Message{Verb: messaging.LogPropose, Body: b, Timeout: joinTimeout}, func(_ []byte, err error) {
			m.notAccepted(s, c.seed, err)
		})
		return
	}
	full, unknown := m.opts.StayOutside, false
	for i := range c.Nodes {
		n := &c.Nodes[i]
		if a := c.live[n.ID]; a == nil {
			unknown = true
		} else if a.HasData {
			full = true
		}
	}
	named := m.named(c)
	own, replaces := m.place().Internode, m.opts.Replace.IsValid() || len(named) > 0
	holder := slices.IndexFunc(c.Nodes, func(n NodeRecord) bool { return n.Internode == own })
	switch {
	case holder >= 0 && m.opts.Replace != own && !slices.Contains(named, c.Nodes[holder].ID):
		m.awaitAddress(s, fmt.Errorf("%w It is %v. If that node has lost its folder, start this one with --replace-address %v. Otherwise give this one "+
			"another address, or run nodetool removenode %v, and then start this one with --seeds %v",
			addressTaken(own), c.Nodes[holder].ID, own, c.Nodes[holder].ID, c.seed))
	case m.opts.JoinWithoutData && !m.opts.StayOutside && !replaces:
		if r := s.command.Register; r != nil {
			r.Bare = full || unknown
		}
		m.register(s, c.seed, c.discovery)
	case replaces:
		m.replace(s, c)
	// No member that has answered holds data, but some members are silent, so wait for them. The cluster may be new and still starting, in
	// which case this node needs no bootstrap.
	case !full && unknown && s.rounds < patientRounds:
		m.again(s)
	case full || unknown:
		s.command = &Command{ID: randomUUID(m.env.Rand()), Bootstrap: &Bootstrap{Register: m.opts.Self, Enters: !m.opts.StayOutside}}
		m.register(s, c.seed, c.discovery)
	default:
		m.register(s, c.seed, c.discovery)
	}
}

// awaitAddress puts off the refusal of a node that has a member's address. A container engine hands out addresses in the order in which
// the containers start, so the member may be about to come back at another address. A node that names only itself as a seed does not wait,
// because only that address has tied it to the cluster.
func (m *Machine) awaitAddress(s *search, refusal error) {
	now := m.env.Now()
	if !m.hasOtherSeeds() || !s.blocked.IsZero() && now.Sub(s.blocked) >= addressPatience {
		s.done(refusal)
		return
	}
	if s.blocked.IsZero() {
		s.blocked = now
		m.opts.Log.Warn(fmt.Sprintf("Waiting up to %v for the member that had this address to come back at another one", addressPatience),
			slog.Any("otherwise", refusal))
	}
	m.again(s)
}

// This method returns the dead nodes that this node may be meant to replace. With --replace-address, these are the node at that address,
// and any node that had the address until another node took it. Without the flag, they are the nodes that have the same Options.StableName
// as this node.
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

// earlierAttempt looks for an abandoned join that blocks this node's join. It returns a node that began to join and no longer answers.
// Such a silent node is in the way in three cases. It may have this node's address. It may be the node that this node is to replace. Or it
// may have been trying to replace that same node.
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
	// The dead node may have changed its address shortly before it died, and the log may not have the new address yet.
	case len(named) == 0 && len(c.live) < len(c.Nodes) && s.rounds < patientRounds:
		m.again(s)
	case len(named) == 0:
		s.done(refuse("Cannot replace_address /%v because it doesn't exist in gossip", m.opts.Replace.Addr()))
	// The node to be replaced is still running. A platform such as Kubernetes may start a replacement before the old process has ended, so
	// wait for the old process to stop.
	case dead < 0 && !m.opts.Replace.IsValid():
		if s.rounds%complainEvery == 1 {
			m.opts.Log.Warn("Waiting until the other node with this stable_name has stopped", slog.String("node", named[0].String()))
		}
		m.again(s)
	case dead < 0:
		s.done(refuse("Cannot replace a live node (/%v)", m.opts.Replace.Addr()))
	default:
		s.command = &Command{ID: randomUUID(m.env.Rand()), Bootstrap: &Bootstrap{Register: m.opts.Self, Replaces: &named[dead]}}
		if !m.opts.Replace.IsValid() {
			u := &Unasked{Roles: m.checksLogins()}
			for i := range c.Nodes {
				if id := c.Nodes[i].ID; c.live[id] != nil {
					u.Answered = append(u.Answered, id)
				}
			}
			s.command.Bootstrap.Unasked = u
		}
		m.register(s, c.seed, c.discovery)
	}
}

// notAccepted is called when registering through a seed has failed. It schedules the next round of the search for the cluster. If err is
// not nil, the seed could not get the request committed, and a warning is logged.
func (m *Machine) notAccepted(s *search, seed netip.AddrPort, err error) {
	if err != nil {
		m.opts.Log.Warn("The cluster has not accepted this node yet, which needs a majority of its voters. "+RecoverAdvice,
			slog.Any("seed", seed), slog.Any("reason", err))
	}
	m.again(s)
}

func (m *Machine) register(s *search, seed netip.AddrPort, d *discovery) {
	// The leader has sent the metadata log in the meantime, and the log lists this node as a member.
	if m.self() != nil {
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
		// The metadata log arrived before the seed's answer, so the join is already complete.
		case m.joined == nil:
		case err != nil || json.Unmarshal(b, &o) != nil:
			m.joined = nil
			m.notAccepted(s, seed, err)
		// Retry if the command has to wait, or if another node has this node's address. By the next round, the other node may have moved
		// to a new address. If it has not moved, the next round reports what the operator must do.
		case o.Stale, messaging.AddressTaken.In(o.Refused):
			level := slog.LevelInfo
			if b := s.command.Bootstrap; b != nil && b.Unasked != nil { // only an operator may be able to end this wait
				level = slog.LevelWarn
			}
			if o.Refused != s.waitsFor {
				s.waitsFor = o.Refused
				m.opts.Log.LogAttrs(context.Background(), level, "Waiting to join", slog.String("reason", o.Refused))
			}
			// Retry with a new command ID, because the metadata log would repeat its refusal for the old ID.
			m.joined, s.command = nil, m.registration()
			m.again(s)
		case o.Refused != "":
			m.joined = nil
			s.done(errors.New(o.Refused))
		}
	})
}
