package metadata

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
)

// Command is a log entry that describes one change of the metadata. Exactly one of its pointer fields is set, and Command.change lists
// them all. The proposer chooses all ids and times in advance, so the result of applying a command depends only on the State.
type Command struct {
	// ID is unique to the command. A retry uses the same ID.
	ID       schema.UUID   `json:"id"`
	Register *Register     `json:"register,omitempty"`
	Schema   *SchemaChange `json:"schema,omitempty"`
	// Bootstrap, Move and Spread exist since format version 2.
	Bootstrap *Bootstrap `json:"bootstrap,omitempty"`
	Move      *MoveStep  `json:"move,omitempty"`
	// Spread applies to a Schema change that alters a keyspace's replication. If it is set, the data are copied to the new replicas before
	// the new replicas serve reads. Otherwise the replicas change at once, without a copy.
	Spread bool `json:"spread,omitempty"`
	// Migration exists since format version 6.
	Migration *MigrationChange `json:"migration,omitempty"`
	// Feed exists since format version 10.
	Feed *FeedChange `json:"feed,omitempty"`
}

// This interface is the effect of a command. Its apply method edits a shallow copy of the state. So the method must replace maps and
// slices instead of modifying them in place. If the method returns an error, the state stays unchanged and the proposer gets the error.
type change interface {
	fmt.Stringer
	apply(next *State) error
}

// String describes the command in one line, for the output of helenus metadata log.
func (c *Command) String() string { return c.change().String() }

// This method returns the change that the command holds. It returns nil unless exactly one change is set.
func (c *Command) change() change {
	var is change
	count := 0
	if c.Register != nil {
		is, count = c.Register, count+1
	}
	if c.Schema != nil {
		x := *c.Schema
		x.spread = c.Spread
		is, count = &x, count+1
	}
	if c.Bootstrap != nil {
		is, count = c.Bootstrap, count+1
	}
	if c.Move != nil {
		is, count = c.Move, count+1
	}
	if c.Migration != nil {
		is, count = c.Migration, count+1
	}
	if c.Feed != nil {
		is, count = c.Feed, count+1
	}
	if count != 1 {
		return nil
	}
	return is
}

// Register adds a node to the cluster, or updates the addresses of a known node.
type Register struct {
	// Cluster is the cluster name in the node's settings. Partitioner is the class name of its partitioner.
	Cluster     string `json:"cluster"`
	Partitioner string `json:"partitioner"`
	// Node lists the tokens that the node asks for. If it lists none, NumTokens tokens are allocated.
	Node      NodeRecord `json:"node"`
	NumTokens int        `json:"num_tokens"`
	// Copies is the replication factor that most keyspaces will have in the node's data center.
	Copies int `json:"copies"`
	// Again is set if the node has been registered before. If the node has since been removed, the command is refused, because the node
	// must not come back without its data.
	Again bool `json:"again,omitempty"`
	// Format is the newest storage format that the node supports. Releases whose format is 2 or lower do not set it.
	Format format.Version `json:"format,omitempty"`
	// SettlesDebts says that the node keeps and delivers the rows that it owes. Older versions ignore this field and the next three.
	SettlesDebts bool `json:"settles_debts,omitempty"`
	// Bare says that a new node copies nothing although the cluster may have data.
	Bare bool `json:"bare,omitempty"`
	// Report, unless nil, replaces the node's debts.
	Report *DebtReport `json:"report,omitempty"`
	// Init, unless empty, is the stage that the node's init files have reached.
	Init InitStage `json:"init,omitempty"`

	// This flag is set if the node is registered without tokens, and enters the ring only later.
	outside bool
}

func (r *Register) String() string {
	if r.Init != "" {
		return fmt.Sprintf("the init files of node %s reach the stage %q", r.Node.ID, r.Init)
	}
	if r.Report != nil {
		return fmt.Sprintf("node %s reports what it owes", r.Node.ID)
	}
	return fmt.Sprintf("node %s at %v", r.Node.ID, r.Node.Internode)
}

// SchemaChange is a change of the schema. The field Base is the epoch of the schema from which the change was computed. The change is
// refused unless the schema is still at that epoch.
type SchemaChange struct {
	Base uint64 `json:"base"`
	// Change is encoded by schema.AppendChange.
	Change []byte `json:"change"`
	// Events are the schema events that every node sends to its clients.
	Events []schema.Event `json:"events"`
	// Reuses is the id of the table that the change creates, if that id is not newly generated. Older versions ignore the field.
	Reuses *schema.UUID `json:"reuses,omitempty"`
	// Step raises the cluster's storage format. It is set only in the first change that needs the newer format.
	Step *Step `json:"step,omitempty"`
	// Automatic says that a node adapts system_auth to the size of the ring, and no operator has asked. Older versions ignore the field.
	Automatic bool `json:"automatic,omitempty"`

	// spread is a copy of Command.Spread.
	spread bool
}

func (c *SchemaChange) String() string {
	var list []string
	for _, v := range c.Events {
		list = append(list, strings.TrimSpace(strings.Join([]string{v.Change, v.Target, v.Keyspace, v.Name}, " ")))
	}
	if list == nil && c.Step != nil {
		return fmt.Sprint("step to format ", c.Step.Format)
	}
	return strings.Join(list, ", ")
}

// refusal is the reason why a command was rejected.
type refusal struct {
	text  string
	stale bool
}

func (r *refusal) Error() string { return r.text }

func refuse(format string, args ...any) error { return &refusal{text: fmt.Sprintf(format, args...)} }

func addressTaken(a netip.AddrPort) error {
	return refuse("%s%v already exists, cancelling join.", messaging.AddressTaken, a)
}

// maxTokens is the greatest num_tokens; Cassandra warns above 256 and has no limit.
const maxTokens = 1536

// decodeCommand reads a command.
func decodeCommand(b []byte) (*Command, error) {
	c := new(Command)
	if err := json.Unmarshal(b, c); err != nil {
		return nil, err
	}
	if c.change() == nil {
		return nil, errors.New("a command has one change")
	}
	return c, nil
}

// apply returns the state after the command c. It cannot fail: a rejection is reported in the Outcome. A command that was applied before
// has no further effect.
func (s *State) apply(c *Command) (*State, Outcome) {
	if o, ok := s.outcome(c.ID); ok {
		return s, o
	}
	next := *s
	next.Epoch++
	next.Motion = s.clone()
	err := c.change().apply(&next)
	o := Outcome{Command: c.ID, Epoch: next.Epoch}
	if err == nil {
		next.beginWaiting()
		next.followDebts(s)
		err = next.followFeeds(s)
	}
	if err != nil {
		next = *s
		o = Outcome{Command: c.ID, Refused: err.Error()}
		if r, ok := errors.AsType[*refusal](err); ok {
			o.Stale = r.stale
		}
	}
	next.outcomes = s.outcomes.with(o)
	return &next, o
}

func (c *SchemaChange) apply(s *State) error {
	if c.Base != s.Schema.Epoch {
		return &refusal{"the schema has changed meanwhile", true}
	}
	change, err := schema.DecodeChange(c.Change)
	if err == nil {
		err = c.Step.apply(s)
	}
	if err != nil {
		return err
	}
	if ks, _ := s.replicates(change); ks != nil && (c.spread || s.MustSpread(change)) {
		placed := map[string]map[string]string{ks.Name: ks.Replication}
		maps.Copy(placed, s.Placed)
		s.Placed = placed
	} else if ks != nil {
		s.owe(s.ShiftsBy(change), s.uncopied)
	}
	if s.Schema, err = schema.Apply(s.Schema, change); err != nil {
		return err
	}
	if put, ok := change.(*schema.PutKeyspace); ok && put.Name == "system_auth" && !c.Automatic {
		s.AuthFollowsRing = false
	}
	if c.Reuses != nil {
		reused := map[schema.UUID]uint64{}
		maps.Copy(reused, s.Reused)
		maps.DeleteFunc(reused, func(id schema.UUID, _ uint64) bool { return s.Schema.ByID.At(id) == nil })
		reused[*c.Reuses], s.Reused = s.Schema.Epoch, reused
	}
	if _, ok := change.(*schema.PutKeyspace); ok && !s.independent() {
		// The change is refused for now if its new replication would make two running moves change the same range.
		return ErrMoving
	}
	return nil
}

func (r *Register) apply(s *State) error {
	if r.Cluster != s.Cluster.Name {
		return refuse("the node is configured for cluster %q, this is %q", r.Cluster, s.Cluster.Name)
	}
	if r.Partitioner != s.Cluster.Partitioner {
		return refuse("the node is configured for partitioner %s, the cluster has %s", r.Partitioner, s.Cluster.Partitioner)
	}
	if r.Format < s.Format && s.Node(r.Node.ID) == nil {
		return refuse("the cluster's schema has format %d, which this version of Helenus does not know: upgrade the node first", s.Format)
	}
	n, err := r.Node.node(s.partitioner)
	if err != nil {
		return err
	}
	if !n.Internode.IsValid() || n.DC == "" || n.Rack == "" {
		return refuse("the node tells no address, data center or rack")
	}
	nodes := slices.Clone(s.Topology.Nodes())
	old := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x.ID == n.ID })
	for i, x := range nodes {
		switch {
		case i == old:
		case x.Internode == n.Internode:
			return addressTaken(n.Internode)
		// Raft ids use the first half of the host id, and Paxos ballots use the second half, so each half must be unique.
		case raftID(x.ID) == raftID(n.ID) || [8]byte(x.ID[8:]) == [8]byte(n.ID[8:]):
			return refuse("the node's host id is too much like that of %v", x.Internode)
		}
	}
	if old < 0 && r.Again {
		return ErrRemoved
	}
	if old >= 0 {
		x := nodes[old]
		if x.DC != n.DC || x.Rack != n.Rack {
			return refuse("Cannot start node if snitch's data center (%s) or rack (%s) differs from previous (%s, %s)", n.DC, n.Rack, x.DC, x.Rack)
		}
		n.Tokens = x.Tokens
		nodes[old] = n
	} else {
		if !r.outside {
			if !s.AtRest() {
				return ErrMoving
			}
			if err := s.place(s.Topology, n, r); err != nil {
				return err
			}
		} else if n.Tokens = nil; s.Topology.Size() == 0 {
			return refuse("there is no ring yet")
		}
		nodes = append(nodes, n)
		slices.SortFunc(nodes, func(a, b *ring.Node) int { return slices.Compare(a.ID[:], b.ID[:]) })
	}
	before := s.Topology
	s.arrange(nodes)
	if old < 0 && r.SettlesDebts { // a new node owes nothing
		s.markAudited(n.ID)
	}
	if old < 0 && !r.outside {
		s.oweAfterEntry(before, r)
	}
	r.Report.apply(s, n.ID)
	s.advanceInit(n.ID, r.Init)
	return nil
}

// This method checks the tokens that a new node asks for, or allocates tokens if the node asks for none. It runs while the command is
// applied, so two nodes cannot take the same token.
func (s *State) place(met *ring.Topology, n *ring.Node, r *Register) error {
	if len(n.Tokens) == 0 {
		if r.NumTokens < 1 || r.NumTokens > maxTokens {
			return refuse("num_tokens must be between 1 and %d", maxTokens)
		}
		seed := binary.BigEndian.Uint64(n.ID[:])
		n.Tokens = ring.Allocate(met, s.partitioner, n.DC, n.Rack, r.NumTokens, r.Copies, rand.New(rand.NewPCG(seed, 0)))
		return nil
	}
	for i, t := range n.Tokens {
		if slices.Contains(n.Tokens[:i], t) {
			return refuse("token %s is given twice", s.partitioner.Format(t))
		}
		for _, x := range met.Nodes() {
			if slices.Contains(x.Tokens, t) {
				return refuse("Bootstrapping to existing token %s is not allowed (decommission/removenode the old node first).", s.partitioner.Format(t))
			}
		}
	}
	return nil
}
