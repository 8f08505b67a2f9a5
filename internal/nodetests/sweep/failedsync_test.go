package sweep

import (
	"errors"
	"math/rand/v2"

	"github.com/helenusdb/helenus/storage/vfs"
)

// failSync makes a sync of the commit log fail as on Linux, and kills the node. The given function must write to the node. What that sync has
// dropped can still be read, until the power is cut.
func (n *node) failSync(write func()) {
	earlier := n.hook.Load()
	defer n.hook.Store(earlier)
	n.setHook(func(op vfs.Op, name string) error {
		if op == vfs.OpSync && isCommitLog(name) {
			return vfs.ErrWriteback
		}
		if earlier != nil && *earlier != nil {
			return (*earlier)(op, name)
		}
		return nil
	})
	n.rig.await("the commit log of "+n.String()+" fails", func() error {
		write()
		if n.run.Node.Healthy() == nil {
			return errors.New("the node is healthy")
		}
		return nil
	})
	n.kill()
}

// cutPower ends a running node, whose disk loses a random part of what is not synced.
func (n *node) cutPower(r *rand.Rand) {
	n.run.Silence()
	n.abandon(n.disk.CrashClone(r))
}
