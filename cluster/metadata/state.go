// Package metadata holds what all nodes of a cluster agree on: the nodes, their tokens, the moves of data and the
// schema. A Command makes the next immutable State, and the Machine gives all nodes the commands in one order.
//
// That order is a Raft log. One, three or five nodes vote, and the others are learners. So each node has all metadata
// on its own disk, and can serve clients when the others are unreachable. A command is validated when it is applied,
// so all nodes get the same result. Source: org.apache.cassandra.tcm.
package metadata

import (
	"encoding/json"
	"fmt"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// Cluster holds the properties of a cluster that never change.
type Cluster struct {
	ID          schema.UUID `json:"id"`
	Name        string      `json:"name"`
	Partitioner string      `json:"partitioner"` // full Java class name
}

// State is the metadata at one epoch. It is immutable.
type State struct {
	// Epoch counts the commands that were accepted.
	Epoch   uint64
	Cluster Cluster
	// Topology holds the nodes in the order of their ids, with the tokens that reads use.
	Topology *ring.Topology
	Schema   *schema.Snapshot
	Motion
	HandOvers
	// Generation counts how often the log was restarted, for example by an operator after a majority of the voters was lost.
	Generation uint64
	// Reused has an entry for each table that was created with a given id instead of a new one, as in a restore. The value is the schema's
	// epoch when that table was created. A node that has skipped some schema changes needs this epoch to distinguish the table from an
	// earlier table with the same id.
	Reused map[schema.UUID]uint64
	// Format is the newest storage format that any change in the log has needed so far, or 0. All nodes support that format.
	Format    format.Version
	Migration Migration
	// Feeds holds the change feeds in the order of their names.
	Feeds []*Feed
	Init  Init
	// AuthFollowsRing says that the nodes give system_auth more and fewer replicas as the ring changes. The founder of a cluster sets it,
	// and an operator's change of that keyspace clears it for good.
	AuthFollowsRing bool

	partitioner token.Partitioner
	// This is the second ring that writes must reach while nodes move, besides the ring that reads use. For each move, it has the new
	// tokens until reads switch, and the old tokens afterwards. The field is nil while no node moves.
	other *ring.Topology
	// outcomes remembers the results of the most recent commands, so that a command which is proposed twice is applied only once.
	outcomes outcomes
}

// Outcome is the result of a command: either the epoch that it created, or the reason why it was refused.
type Outcome struct {
	Command schema.UUID `json:"command"`
	Epoch   uint64      `json:"epoch,omitempty"`
	Refused string      `json:"refused,omitempty"`
	// Stale is set if a refused command may succeed when it is built again, because the schema has changed meanwhile or the command must
	// wait for a move.
	Stale bool `json:"stale,omitempty"`
}

// Node returns the node with the given host id, or nil.
func (s *State) Node(id schema.UUID) *ring.Node {
	return sliceutil.Find(s.Topology.Nodes(), func(n *ring.Node) bool { return n.ID == id })
}

// Precedes reports whether s is older than the given state.
func (s *State) Precedes(other *State) bool {
	return s.Generation < other.Generation || s.Generation == other.Generation && s.Epoch < other.Epoch
}

// outcome returns the result of the command with the given id, if the state still remembers it.
func (s *State) outcome(id schema.UUID) (Outcome, bool) {
	if o := s.outcomes.of(id); o != nil {
		return *o, true
	}
	return Outcome{}, false
}

// stateRecord is a State in JSON, as snapshots of the log hold it.
type stateRecord struct {
	Epoch       uint64       `json:"epoch"`
	Generation  uint64       `json:"generation"`
	Cluster     Cluster      `json:"cluster"`
	Nodes       []NodeRecord `json:"nodes"`
	SchemaEpoch uint64       `json:"schema_epoch"`
	Schema      [][]byte     `json:"schema"` // encoded changes
	Outcomes    []Outcome    `json:"outcomes"`
	Motion
	Reused map[schema.UUID]uint64 `json:"reused,omitempty"`
	Format format.Version         `json:"format,omitempty"`

	Migration Migration `json:"migration,omitzero"`
	Feeds     []*Feed   `json:"feeds,omitempty"`
	HandOvers HandOvers `json:"hand_overs,omitzero"`
	Init      Init      `json:"init,omitzero"`

	AuthFollowsRing bool `json:"auth_follows_ring,omitempty"`
}

// NodeRecord is a node in JSON, as commands and snapshots hold it.
type NodeRecord struct {
	ID        schema.UUID    `json:"id"`
	Internode netip.AddrPort `json:"internode"`
	Native    netip.AddrPort `json:"native"`
	DC        string         `json:"dc"`
	Rack      string         `json:"rack"`
	Tokens    []string       `json:"tokens,omitempty"` // as system.local shows them
}

func (r *NodeRecord) node(p token.Partitioner) (*ring.Node, error) {
	n := &ring.Node{ID: r.ID, Internode: r.Internode, Native: r.Native, DC: r.DC, Rack: r.Rack}
	for _, s := range r.Tokens {
		t, err := p.Parse(s)
		if err != nil {
			return nil, fmt.Errorf("token %q: %w", s, err)
		}
		n.Tokens = append(n.Tokens, t)
	}
	return n, nil
}

func recordOf(n *ring.Node, p token.Partitioner) NodeRecord {
	r := NodeRecord{ID: n.ID, Internode: n.Internode, Native: n.Native, DC: n.DC, Rack: n.Rack}
	r.Tokens = sliceutil.Append(r.Tokens, n.Tokens, func(t token.Token) string { return p.Format(t) })
	return r
}

// encode encodes the state. decodeState decodes the result.
func (s *State) encode() ([]byte, error) {
	r := stateRecord{Epoch: s.Epoch, Generation: s.Generation, Cluster: s.Cluster, SchemaEpoch: s.Schema.Epoch, Outcomes: s.outcomes.all(), Motion: s.Motion, Reused: s.Reused}
	r.Format, r.Migration, r.Feeds, r.HandOvers, r.Init = s.Format, s.Migration, s.Feeds, s.HandOvers, s.Init
	r.AuthFollowsRing = s.AuthFollowsRing
	r.Nodes = sliceutil.Append(r.Nodes, s.Topology.Nodes(), func(n *ring.Node) NodeRecord { return recordOf(n, s.partitioner) })
	r.Schema = sliceutil.Append(r.Schema, s.Schema.Changes(), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
	return json.Marshal(&r)
}

// decodeState decodes a state. The base schema is the schema that a new node starts with.
func decodeState(b []byte, base *schema.Snapshot) (*State, error) {
	var r stateRecord
	if err := json.Unmarshal(b, &r); err != nil {
		return nil, err
	}
	p, err := token.ByClass(r.Cluster.Partitioner)
	if err != nil {
		return nil, err
	}
	s := &State{Epoch: r.Epoch, Generation: r.Generation, Cluster: r.Cluster, partitioner: p, outcomes: outcomes{}.with(r.Outcomes...), Motion: r.Motion, Reused: r.Reused}
	s.Format, s.Migration, s.Feeds = r.Format, r.Migration, sliceutil.Append(nil, r.Feeds, (*Feed).Clone) // a clone has a Memo
	s.HandOvers, s.Init, s.AuthFollowsRing = r.HandOvers, r.Init, r.AuthFollowsRing
	nodes := make([]*ring.Node, len(r.Nodes))
	for i := range r.Nodes {
		if nodes[i], err = r.Nodes[i].node(p); err != nil {
			return nil, err
		}
	}
	s.arrange(nodes)
	changes := make([]schema.Change, len(r.Schema))
	for i, c := range r.Schema {
		if changes[i], err = schema.DecodeStored(c); err != nil {
			return nil, err
		}
	}
	s.Schema, err = schema.Restore(base, changes, r.SchemaEpoch)
	return s, err
}
