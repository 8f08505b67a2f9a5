package admin

import "context"

// Mover has the methods for verbs that change the ring.
type Mover interface {
	// Decommission returns when other nodes have this node's data. force allows fewer nodes than the replication
	// factor.
	Decommission(ctx context.Context, force bool) error
	// RemoveNode removes a dead node and returns when its data is re-replicated. Removal reports the progress.
	// ForceRemoval finishes without waiting.
	RemoveNode(ctx context.Context, id string) error
	Removal() string
	ForceRemoval(ctx context.Context) error
	// Assassinate forgets a dead node without copying anything.
	Assassinate(ctx context.Context, address string) error
}

// DecommissionArguments are the arguments of decommission.
type DecommissionArguments struct {
	Force bool `json:"force,omitempty"`
}

func decommission(ctx context.Context, n Node, a DecommissionArguments) (any, error) {
	return nil, n.Decommission(ctx, a.Force)
}

// RemoveArguments are the arguments of removenode: the id of a host, "status" or "force".
type RemoveArguments struct {
	Node string `json:"node"`
}

// Removal is the answer to removenode.
type Removal struct {
	Status string `json:"status"`
}

func removeNode(ctx context.Context, n Node, a RemoveArguments) (any, error) {
	switch a.Node {
	case "status":
		return Removal{n.Removal()}, nil
	case "force":
		return Removal{n.Removal()}, n.ForceRemoval(ctx)
	}
	return Removal{}, n.RemoveNode(ctx, a.Node)
}

// AssassinateArguments are the arguments of assassinate.
type AssassinateArguments struct {
	Address string `json:"address"`
}

func assassinate(ctx context.Context, n Node, a AssassinateArguments) (any, error) {
	return nil, n.Assassinate(ctx, a.Address)
}
