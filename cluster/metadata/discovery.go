package metadata

import (
	"encoding/json"
	"hash/fnv"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
)

const discoverTimeout = time.Second

// This type holds the two addresses of a node: one for other nodes, and one for clients.
type place struct {
	Internode netip.AddrPort `json:"internode"`
	Native    netip.AddrPort `json:"native"`
}

// card is a member's description of itself. Members look for each other with Discover requests. A card is the body of such a request, and
// is also a part of each answer. Releases whose storage format is 2 or lower neither send nor read cards.
type card struct {
	Cluster schema.UUID `json:"cluster"`
	Host    schema.UUID `json:"host"`
	place
	history
	// Began is the start time of this run of the node, and identifies the run (see life.began).
	Began int64 `json:"began"`
	// Up is how long the node has been running. Releases whose storage format is 5 or lower may leave it 0.
	Up time.Duration `json:"up,omitempty"`
	// Wall is the time of the wall clock when the node started, in Unix microseconds. Began can be later than Wall if the clock ran ahead
	// during an earlier run.
	Wall int64 `json:"wall,omitempty"`
	// Members is a checksum of the members' ids and addresses, as the node knows them. In a large ring, the list of members makes up
	// nearly all of an answer to Discover. So the answer leaves the list out if the caller has the same checksum. Older versions leave the
	// field 0.
	Members uint64 `json:"members,omitempty"`
}

// This method compares the cards of two processes that have the same host id, and reports whether c's process started first. The process
// that started later can only be running from a copy of the node's folder. The two machines may have different clocks, so the uptimes are
// compared. The start times are compared only if the uptimes are unknown, or so close that network delay could explain the difference.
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
	// Cluster is nil while the node belongs to no cluster. Claim then ranks the node's right to found a new cluster.
	Cluster *Cluster `json:"cluster,omitempty"`
	Claim   claim    `json:"claim,omitempty"`
	Epoch   uint64   `json:"epoch,omitempty"`
	// Nodes lists the members, without their tokens. Each member has the addresses at which the answering node last found that member.
	Nodes   []NodeRecord `json:"nodes,omitempty"`
	Joiners []joiner     `json:"joiners,omitempty"`
	HasData bool         `json:"has_data,omitempty"`
	// Unused says that the node will give its cluster up for the caller's, if that is another one. Version 0.5.0 never sets it.
	Unused bool `json:"unused,omitempty"`
	// Complete says that the node reaches all other members. Only a request without a card gets it, and earlier versions never set it.
	Complete bool `json:"complete,omitempty"`
	// NamedSeeds comes together with Complete, and holds the result of Options.NamedSeeds. It is nil if that is unknown.
	NamedSeeds []netip.AddrPort `json:"named_seeds,omitzero"`
	// Logins comes together with Complete, and holds the result of Admission.Logins. It is nil from version 0.4.0 and earlier.
	Logins     map[string]string `json:"logins,omitzero"`
	Generation uint64            `json:"generation,omitempty"`
	// Format is the newest storage format that the node supports. Releases whose format is 2 or lower do not set it.
	Format format.Version `json:"format,omitempty"`

	Card *card `json:"card,omitempty"`
	// Seen is the latest time at which the caller was running, as far as the answering node knows. Twin is normally unset. If an older
	// process with the caller's host id is still running, Twin is the address of that process.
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

// This method returns the time at which the answering node started, or 0 if the answer does not include that time.
func (d *discovery) began() int64 {
	if d.Card == nil {
		return 0
	}
	return d.Card.Began
}

// card returns this node's description of itself. The node must belong to a cluster.
func (m *Machine) card() *card {
	return &card{m.state.Cluster.ID, m.disk.host, m.place(), m.life.public(), m.life.began, max(m.env.Now().Sub(m.life.started), 1), m.life.wall, m.membersSum()}
}

// membersSum returns the checksum for card.Members, which is never 0.
func (m *Machine) membersSum() uint64 {
	if t := m.View().Topology; t != m.summed {
		h := fnv.New64a()
		for _, n := range t.Nodes() {
			_, _ = h.Write(n.Internode.AppendTo(slices.Clone(n.ID[:]))) // writing to a hash cannot fail
		}
		m.summed, m.sum = t, h.Sum64()|1
	}
	return m.sum
}

func (m *Machine) place() place { return place{m.opts.Self.Node.Internode, m.opts.Self.Node.Native} }

// This method returns this node's answer to a Discover request, without the fields Seen, Twin, HasData, Complete, NamedSeeds and
// Logins. The parameter "members" is the checksum that the requesting node sent in card.Members, or 0.
func (m *Machine) describe(members uint64) *discovery {
	d := &discovery{Host: m.disk.host, Format: format.Newest}
	if m.state == nil {
		d.Claim = m.claim()
		return d
	}
	s := m.View()
	d.Cluster, d.Epoch, d.Generation, d.Card = &s.Cluster, s.Epoch, s.Generation, m.card()
	d.Unused = m.isUnused()
	if members == d.Card.Members {
		return d
	}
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

// This method handles a Discover request. The request comes either from a new node that looks for its cluster, or from a member that looks
// for the other members.
func (m *Machine) discovered(r *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	c := new(card)
	err := json.Unmarshal(r.Body, c)
	d := m.describe(c.Members)
	switch {
	case err != nil:
		m.askedBy(r.From)
		d.HasData = m.opts.HasData != nil && m.state != nil && m.opts.HasData(m.state.Schema)
		d.Complete = m.state != nil && !slices.ContainsFunc(m.roll.others(), m.roll.isMissing)
		if m.opts.NamedSeeds != nil {
			d.NamedSeeds = m.opts.NamedSeeds()
		}
		if m.opts.Admission != nil {
			d.Logins = m.opts.Admission.Logins()
		}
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

// This method sends a Discover request to whichever node is at an address. The callback "done" gets the answer, or nil if there is none.
// The card c describes this node, and may be nil.
func (m *Machine) discover(at netip.AddrPort, c *card, timeout time.Duration, done func(*discovery)) {
	out := messaging.Message{Verb: messaging.Discover, Timeout: timeout}
	if c != nil {
		// This cannot fail, because JSON can encode every field of a card.
		out.Body, _ = json.Marshal(c)
	}
	m.sendDiscover(at, out, done)
}

// discoverAsGuest asks whichever node is at an address for its cluster. A node of another cluster answers too, and does not take the
// request for a call from this node's cluster. The callback "done" gets the answer, or nil if there is none.
func (m *Machine) discoverAsGuest(at netip.AddrPort, done func(*discovery)) {
	m.sendDiscover(at, messaging.Message{Verb: messaging.Discover, Timeout: discoverTimeout, AsGuest: true}, done)
}

// isOwn reports whether an answer, which may be nil, comes from this node's cluster.
func (m *Machine) isOwn(d *discovery) bool {
	return d != nil && d.Cluster != nil && d.Cluster.ID == m.state.Cluster.ID
}

func (m *Machine) sendDiscover(at netip.AddrPort, out messaging.Message, done func(*discovery)) {
	m.env.Call(at, out, func(b []byte, err error) {
		d := new(discovery)
		if err != nil || json.Unmarshal(b, d) != nil {
			d = nil
		}
		done(d)
	})
}

// discoverAll sends Discover requests to several addresses at once. The callback gets the answers in the order of the addresses, with nil
// for each address that did not answer.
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
