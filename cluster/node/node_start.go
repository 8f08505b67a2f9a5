package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
)

// stage says how far a node has started. A part is created only when everything that it needs exists, so no part knows of stages. But the
// network, the metadata log and the engine call the Node while it starts. Their callbacks check the stage before they use a later part.
type stage int32

const (
	// At stageJoined the node knows its cluster, and has published its first metadata.
	stageJoined stage = iota + 1
	// At stageAssembled the engine has replayed its commit log, and all parts exist.
	stageAssembled
	// At stageLoaded the node has read its system tables, and has carried out the table drops that it missed while it was down.
	stageLoaded
)

// progress holds a node's stage. A goroutine that sees a stage also sees the fields that were set before the node entered that stage.
type progress struct{ last atomic.Int32 }

func (p *progress) enter(s stage)        { p.last.Store(int32(s)) }
func (p *progress) reached(s stage) bool { return p.last.Load() >= int32(s) }

// Open loads a node's identity, metadata and data, so that the node can serve requests. It creates the folder if it is missing. A folder
// that belongs to somebody else is refused and left unchanged. A new node waits for its cluster until ctx ends.
func Open(ctx context.Context, o Options) (*Node, error) {
	o.Timeouts, o.TokensForRF = o.Timeouts.WithDefaults(), cmp.Or(o.TokensForRF, DefaultTokensForRF)
	if err := o.ResolvePaths(); err != nil {
		return nil, err
	}
	random := loop.NewRandom()
	n := newNode(o, random)
	if o.Dir != "" {
		if err := n.takeFolder(ctx); errors.Is(err, fs.ErrPermission) {
			return nil, fmt.Errorf("%w: data folder %s must belong to the user that runs the node: chown it, or give %s to use another one", err, o.Dir, o.dirOption())
		} else if err != nil {
			return nil, err
		}
	}
	defer n.disks.lendReserve()()
	err := n.open(ctx, random)
	if err == nil {
		err = n.finishRestore(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	n.Gossiper.AllowLateExpiry(ctx)
	n.Encryption.Resume()
	n.Feeds.Look()
	return n, nil
}

func (n *Node) open(ctx context.Context, random *rand.Rand) error {
	var err error
	if n.gaps, err = refill.Open(n.opts.FS, n.opts.Dir, n.opts.Partitioner); err != nil {
		return err
	}
	if n.opts.Peers != nil {
		n.peers = n.newPeers()
		n.net = n.peers
	}
	if n.meta, err = n.openMetadata(random); err != nil {
		return err
	}
	if n.peers != nil {
		err = n.startPeers(ctx)
	} else {
		err = n.meta.Join(ctx)
	}
	if err != nil {
		return err
	}
	if a := n.opts.Admission; a != nil && len(a.Logins()) > 0 { // a new node may have taken the logins of its cluster
		n.opts.ChecksLogins = true
	}
	s := n.meta.State()
	if n.self, err = n.findSelf(s); err != nil {
		return err
	}
	if s, err = n.awaitSchemaOfData(ctx, s); err != nil {
		return err
	}
	if err := n.assembleView(s); err != nil {
		return err
	}
	n.Clocks.WatchClocks(ctx)
	if err := n.retention.CheckAbsence(); err != nil {
		return err
	}
	if err := n.openEngine(s.Schema); err != nil {
		return err
	}
	defer n.Refills.AwaitRefill(ctx)
	if n.peers == nil {
		return nil
	}
	if err := n.catchUp(ctx); err != nil {
		return err
	}
	switch p := n.opts.Peers; {
	case p.StayOutside && !n.view.Joining():
		return errors.New("join_ring: false is only for a new node of an existing cluster, and this node is in the ring")
	case p.StayOutside:
		n.Members.StayOutside()
		return nil
	case p.EnterLater:
		return nil
	}
	return n.Members.EnterRing(ctx)
}
