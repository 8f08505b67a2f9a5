package testdb

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/localring"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// driverWait is how long Revive waits for drivers. It is no error if they stay away, because the test may have closed them.
	driverWait = 5 * time.Second
	// steadyTime is how long a connection must last in order to count. A driver probes a node before it opens its pool, and needs a moment
	// more until it uses that pool.
	steadyTime = 200 * time.Millisecond
)

// Node is one node of a database.
type Node struct {
	*localring.Node
	db *DB
	// lost holds the connections that drivers had before a kill or a chosen disconnection, until awaitDrivers has waited for them.
	lost atomic.Pointer[[]server.Client]
}

// Disturb returns the node for a fault such as CutOff, and lets the next checkpoint or reset know of the fault.
func (n *Node) Disturb() *localring.Node {
	n.db.faults.Add(1)
	return n.Node
}

// Kill stops the node as if its process were killed.
func (n *Node) Kill() error {
	if n.Runs() {
		n.lost.Store(new(n.drivers()))
	}
	return n.Disturb().Kill()
}

// Revive starts a killed node, and waits until the other nodes and the drivers use it again. So the test can kill the next node at once.
func (n *Node) Revive(ctx context.Context) error {
	if err := n.db.Ring.Revive(ctx, n.Node); err != nil {
		return err
	}
	return n.awaitDrivers(ctx)
}

func (n *Node) awaitDrivers(ctx context.Context) error {
	lost := n.lost.Swap(nil)
	if lost == nil || len(*lost) == 0 {
		return nil
	}
	// A driver's connection for events moves to another node for good, so only the other connections are expected back.
	pooled := func(c server.Client) bool { return c.Events == 0 }
	for deadline := time.Now().Add(driverWait); time.Now().Before(deadline) && !n.driversHaveLeft(); {
		earlier := n.drivers()
		if err := backoff.Sleep(ctx, steadyTime); err != nil {
			return err
		}
		steady := sliceutil.Filter(n.drivers(), func(c server.Client) bool {
			return slices.ContainsFunc(earlier, func(e server.Client) bool { return e.ID == c.ID })
		})
		if len(steady) > 0 && sliceutil.Count(steady, pooled) >= sliceutil.Count(*lost, pooled) {
			break
		}
	}
	return nil
}

// driversHaveLeft reports whether the node's data center has other nodes, which were not just killed too, and yet has no drivers.
func (n *Node) driversHaveLeft() bool {
	near := sliceutil.Filter(n.db.Nodes, func(x *Node) bool { return x.Datacenter() == n.Datacenter() && x.lost.Load() == nil })
	return len(near) > 1 && sliceutil.All(near, func(x *Node) bool { return len(x.drivers()) == 0 })
}

// drivers returns the node's ready connections whose clients have named their driver.
func (n *Node) drivers() []server.Client {
	running := n.Instance()
	if running == nil {
		return nil
	}
	return sliceutil.Filter(running.Clients(), func(c server.Client) bool { return c.Stage == "READY" && c.Options["DRIVER_NAME"] != "" })
}
