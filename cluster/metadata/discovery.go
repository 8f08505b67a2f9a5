package metadata

import (
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
)

const discoverTimeout = time.Second

// place is where a node is reached by peers and by clients.
type place struct {
	Internode netip.AddrPort `json:"internode"`
	Native    netip.AddrPort `json:"native"`
}

// card is what a member says of itself. It is the body of a roll call, and a part of each answer. Versions up to format
// 2 neither send nor read it.
type card struct {
	Cluster schema.UUID `json:"cluster"`
	Host    schema.UUID `json:"host"`
	place
	history
	Began int64 `json:"began"` // see life
	// Up is how long the node has run. Versions up to format 5 may not tell.
	Up time.Duration `json:"up,omitempty"`
	// Wall is what the wall clock said at the start, in Unix microseconds. Began does not tell that after a fast clock.
	Wall int64 `json:"wall,omitempty"`
}

// precedes reports whether a run began before another run of the same node, which is then a copy. The two may be on
// machines with different clocks. Their uptimes decide, unless the time between reading the cards could explain the difference.
func (c *card) precedes(other *card) bool {
	switch {
	case c == nil:
		return true
	case c.Up > 0 && other.Up > 0 && (c.Up-other.Up).Abs() > 2*discoverTimeout:
		return c.Up > other.Up
	}
	return c.Began < other.Began || c.Began == other.Began && c.Wall < other.Wall
}

// discovery is the answer to messaging.Discover.
type discovery struct {
	Host schema.UUID `json:"host"`
	// Cluster is nil while the node has none. Claim then says how much right it has to begin one.
	Cluster *Cluster `json:"cluster,omitempty"`
	Claim   claim    `json:"claim,omitempty"`
	Epoch   uint64   `json:"epoch,omitempty"`
	// Nodes have no tokens, and the addresses at which the answering node knows them to be.
	Nodes   []NodeRecord `json:"nodes,omitempty"`
	Joiners []joiner     `json:"joiners,omitempty"`
	HasData bool         `json:"has_data,omitempty"`
	// Moves says that the node supports the commands that move data.
	Moves      bool   `json:"moves,omitempty"`
	Generation uint64 `json:"generation,omitempty"`
	// Format is the newest format that the node knows. Versions up to format 2 do not tell.
	Format format.Version `json:"format,omitempty"`

	Card *card `json:"card,omitempty"`
	// Seen is the caller's last beat that this node knows. Twin is where an earlier run of the caller still answers.
	Seen int64          `json:"seen,omitempty"`
	Twin netip.AddrPort `json:"twin,omitzero"`
}

// joiner is a registered node that is not in the ring yet.
type joiner struct {
	Node     schema.UUID `json:"node"`
	Replaces schema.UUID `json:"replaces,omitzero"`
}

func (d *discovery) has(node schema.UUID) bool {
	return slices.ContainsFunc(d.Nodes, func(n NodeRecord) bool { return n.ID == node })
}

// began returns when the answering node started, or 0 if it does not tell.
func (d *discovery) began() int64 {
	if d.Card == nil {
		return 0
	}
	return d.Card.Began
}

// card returns what this node says of itself. It must have a cluster.
func (m *Machine) card() *card {
	return &card{m.state.Cluster.ID, m.disk.host, m.place(), m.life.history, m.life.began, max(m.env.Now().Sub(m.life.started), 1), m.life.wall}
}

func (m *Machine) place() place { return place{m.opts.Self.Node.Internode, m.opts.Self.Node.Native} }

// describe returns what this node tells anybody about its cluster.
func (m *Machine) describe() *discovery {
	d := &discovery{Host: m.disk.host, Moves: true, Format: format.Newest}
	if m.state == nil {
		d.Claim = m.claim()
		return d
	}
	s := m.View()
	d.Cluster, d.Epoch, d.Generation, d.Card = &s.Cluster, s.Epoch, s.Generation, m.card()
	for _, n := range s.Topology.Nodes() {
		d.Nodes = append(d.Nodes, NodeRecord{ID: n.ID, Internode: n.Internode, Native: n.Native, DC: n.DC, Rack: n.Rack})
		if l := s.predecessor(n.ID); len(n.Tokens) == 0 && l != nil {
			d.Joiners = append(d.Joiners, joiner{n.ID, l.Node})
		} else if len(n.Tokens) == 0 {
			d.Joiners = append(d.Joiners, joiner{Node: n.ID})
		}
	}
	return d
}

// discovered answers a new node, or a member's roll call.
func (m *Machine) discovered(r *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	c, d := new(card), m.describe()
	switch {
	case json.Unmarshal(r.Body, c) != nil:
		d.HasData = m.opts.HasData != nil && m.state != nil && m.opts.HasData(m.state.Schema)
	case m.state == nil:
		m.Knock(c.Internode, false)
	case c.Cluster == m.state.Cluster.ID && c.Host != m.disk.host:
		d.Seen = m.life.Seen[c.Host]
		m.roll.greeted(c, func(twin netip.AddrPort) {
			d.Twin = twin
			reply(json.Marshal(d))
		})
		return
	}
	reply(json.Marshal(d))
}

// discover asks whoever is at an address. done gets nil if nobody answers. c may be nil.
func (m *Machine) discover(at netip.AddrPort, c *card, timeout time.Duration, done func(*discovery)) {
	out := messaging.Message{Verb: messaging.Discover, Timeout: timeout}
	if c != nil {
		out.Body, _ = json.Marshal(c) // a card has nothing that JSON cannot hold
	}
	m.env.Call(at, out, func(b []byte, err error) {
		d := new(discovery)
		if err != nil || json.Unmarshal(b, d) != nil {
			d = nil
		}
		done(d)
	})
}

// discoverAll asks at several addresses. done gets the answers in their order, with nil for silence.
func (m *Machine) discoverAll(at []netip.AddrPort, done func([]*discovery)) {
	answers, left := make([]*discovery, len(at)), len(at)
	if left == 0 {
		done(nil)
	}
	for i, a := range at {
		m.discover(a, nil, discoverTimeout, func(d *discovery) {
			answers[i] = d
			if left--; left == 0 {
				done(answers)
			}
		})
	}
}
