package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
)

// Mover has the methods behind the admin operations that change the ring. A warning of these methods names the keyspaces whose last
// copy may have left with a node.
type Mover interface {
	// Decommission takes this node out of the ring, and returns when other nodes have its data. If the parameter "force" is true, the ring
	// may shrink below the replication factor.
	Decommission(ctx context.Context, force bool) (warning string, err error)
	// RemoveNode removes a dead node, and returns when its data are re-replicated. The method Removal reports the progress of a removal.
	// The method ForceRemoval finishes a removal without waiting for the data. Unless "force" is true, RemoveNode refuses to give up
	// the last copy of any row.
	RemoveNode(ctx context.Context, id string, force bool) (warning string, err error)
	Removal() string
	ForceRemoval(ctx context.Context) (warning string, err error)
	// Assassinate removes a dead node from the ring without re-replicating its data.
	Assassinate(ctx context.Context, address string) (warning string, err error)
	// Join adds the node to the ring, if it was started with the setting join_ring: false.
	Join(ctx context.Context) error
	// ResumeBootstrap retries a failed bootstrap stream at once, and waits until the node has joined. It returns false if the node is not
	// joining.
	ResumeBootstrap(ctx context.Context) (resumed bool, err error)
	// Move moves a node that has a single token to a new token.
	Move(ctx context.Context, token string) error
	// CancelMove cancels the move or the removal of the node with the given host ID. An empty id means this node.
	CancelMove(ctx context.Context, id string) error
	Rebuild(ctx context.Context, o operations.RebuildOptions) error
}

// These are the admin operations (verbs) that call the methods of the interface Mover.
var (
	JoinVerb            = command("join", detached|reachable, join)
	ResumeBootstrapVerb = query("resumebootstrap", logged|lasting|reachable, resumeBootstrap)
	MoveVerb            = command("move", detached|reachable, move)
	CancelMoveVerb      = command("cancelmove", lasting|reachable, cancelMove)
	RebuildVerb         = command("rebuild", detached|reachable|heavy, rebuild)
	DecommissionVerb    = warningCommand("decommission", detached|reachable, decommission)
	RemoveNodeVerb      = query("removenode", logged|detached, removeNode)
	AssassinateVerb     = warningCommand("assassinate", detached|reachable, assassinate).offered("Forcefully remove a dead node without re-replicating any data. Use as a last resort if you cannot removenode")
)

// DecommissionArguments are the arguments of decommission.
type DecommissionArguments struct {
	Force bool `json:"force,omitempty"`
}

func decommission(ctx context.Context, n Mover, a DecommissionArguments) (warning string, err error) {
	return n.Decommission(ctx, a.Force)
}

// RemoveArguments are the arguments of removenode. They hold either a host id, or one of the words "status" and "force".
type RemoveArguments struct {
	Node string `json:"node"`
	// Force removes the node even if it may hold the last copy of some rows.
	Force bool `json:"force,omitempty"`
}

// Removal is the answer to removenode.
type Removal struct {
	Status string `json:"status"`
	Warned
}

func removeNode(ctx context.Context, n Mover, a RemoveArguments) (Removal, error) {
	if a.Node == "status" {
		return Removal{Status: n.Removal()}, nil
	}
	return whileAble(ctx, n, "removenode", reachable, func(ctx context.Context) (Removal, error) { return remove(ctx, n, a) })
}

func remove(ctx context.Context, n Mover, a RemoveArguments) (r Removal, err error) {
	if a.Node == "force" {
		r.Status = n.Removal()
		r.Warning, err = n.ForceRemoval(ctx)
	} else {
		r.Warning, err = n.RemoveNode(ctx, a.Node, a.Force)
	}
	return r, err
}

// AssassinateArguments are the arguments of assassinate.
type AssassinateArguments struct {
	Address string `json:"address" param:"ip_address"`
}

func assassinate(ctx context.Context, n Mover, a AssassinateArguments) (warning string, err error) {
	return n.Assassinate(ctx, a.Address)
}

func join(ctx context.Context, n Mover, _ Nothing) error { return n.Join(ctx) }

// Resumed is the answer to resumebootstrap.
type Resumed struct {
	Resumed bool `json:"resumed"`
}

func resumeBootstrap(ctx context.Context, n Mover, _ Nothing) (Resumed, error) {
	resumed, err := n.ResumeBootstrap(ctx)
	return Resumed{resumed}, err
}

// MoveArguments are the arguments of nodetool move.
type MoveArguments struct {
	Token string `json:"token"`
}

func move(ctx context.Context, n Mover, a MoveArguments) error {
	return n.Move(ctx, a.Token)
}

func cancelMove(ctx context.Context, n Mover, a RemoveArguments) error {
	return n.CancelMove(ctx, a.Node)
}

func rebuild(ctx context.Context, n Mover, a operations.RebuildOptions) error {
	return n.Rebuild(ctx, a)
}

// Stream describes a running streaming session, as nodetool netstats shows it.
type Stream struct {
	ID             string `json:"id"`
	Operation      string `json:"operation"`
	Peer           string `json:"peer"`
	Sending        bool   `json:"sending"`
	Files          int64  `json:"files"`
	FilesDone      int64  `json:"files_done"`
	Bytes          int64  `json:"bytes"`
	BytesDone      int64  `json:"bytes_done"`
	BytesPerSecond int64  `json:"bytes_per_second"`
	SecondsLeft    int64  `json:"seconds_left"`
}
