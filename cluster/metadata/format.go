package metadata

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// A node that does not know a new kind of schema object would refuse its log entry while the other nodes accept it. So every node must
// confirm that it supports a newer format before the first entry in that format is made. Afterward, no node with an older version may
// register.

// Step raises the cluster's format version. It is part of the first command that needs the newer format.
type Step struct {
	Format format.Version `json:"format"`
	// Ready lists the nodes that have confirmed that they support Format.
	Ready []schema.UUID `json:"ready"`
}

// StepTo asks all nodes whether they support the format v, and returns the Step that a command in that format must carry. It returns nil
// if the cluster already uses that format. The error names a node that is too old or does not answer. The nodes "dead" are not asked.
func (s *Service) StepTo(ctx context.Context, v format.Version, dead ...schema.UUID) (*Step, error) {
	state, step := s.State(), &Step{Format: v, Ready: append([]schema.UUID{s.HostID()}, dead...)}
	if v <= max(state.Format, format.V1) {
		return nil, nil
	}
	peers := sliceutil.Append(nil, step.missing(state), func(n *ring.Node) netip.AddrPort { return n.Internode })
	for _, d := range s.discover(ctx, peers) {
		if n := state.Node(d.Host); n != nil && d.Format < v {
			return nil, fmt.Errorf("node %v runs an earlier version of Helenus: upgrade it first", n.Internode.Addr())
		}
		step.Ready = append(step.Ready, d.Host)
	}
	if silent := step.missing(state); silent != nil {
		return nil, fmt.Errorf("node %v does not answer, and may run an earlier version of Helenus: start it or remove it first", silent[0].Internode.Addr())
	}
	return step, nil
}

// Raise brings the cluster to a format by a command of its own, which has the given id. The caller learns from the State whether the
// command was accepted.
func (s *Service) Raise(ctx context.Context, id schema.UUID, v format.Version, dead ...schema.UUID) error {
	step, err := s.StepTo(ctx, v, dead...)
	if step != nil {
		_, err = s.Propose(ctx, &Command{ID: id, Schema: s.State().Carrying(step, "system_traces")})
	}
	return err
}

// Carrying returns a change that leaves a keyspace as it is, because a Step can travel only as part of another change.
func (s *State) Carrying(step *Step, keyspace string) *SchemaChange {
	k := s.Schema.Keyspaces.At(keyspace)
	same := schema.AppendChange(nil, &schema.PutKeyspace{Name: k.Name, DurableWrites: k.DurableWrites, Replication: k.Replication})
	return &SchemaChange{Base: s.Schema.Epoch, Change: same, Step: step}
}

// missing returns the nodes that have not confirmed that they support the step's format. Lost nodes are left out, because they never come
// back.
func (step *Step) missing(s *State) (nodes []*ring.Node) {
	return sliceutil.Filter(s.Topology.Nodes(), func(n *ring.Node) bool { return !slices.Contains(step.Ready, n.ID) && !s.IsLost(n.ID) })
}

func (step *Step) apply(s *State) error {
	if step == nil {
		return nil
	}
	if step.missing(s) != nil {
		return &refusal{"a node has joined meanwhile", true}
	}
	s.Format = max(s.Format, step.Format)
	return nil
}
