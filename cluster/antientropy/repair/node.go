// Package repair makes the replicas of a range equal. A Sweep asks them for checksums of many segments at once, and a Repair compares one
// segment in ever more detail, and sends each replica the rows that it lacks. Survey and Compare are the replica's side of the two.
//
// Rebuilds, moves, refills and the delivery of owed rows use the same code, and write only to some of the replicas. Package repairpart
// runs the repairs of a real node, and package autorepair schedules them. Source: org.apache.cassandra.repair.
package repair

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// Coordinator is what a repair needs from its node's coordinator.Coordinator, which describes the methods.
type Coordinator interface {
	Locals() coordinator.Locals
	Timeouts() coordinator.Timeouts
	Call(n *ring.Node, m messaging.Message, done func([]byte, error))
	Fenced(epoch uint64, operation func() error) error
	Depart() *atomic.Int64
	RefuseCopy(table schema.UUID, since time.Time) error
}

// node is the node that coordinates a repair.
type node struct {
	Coordinator
	coordinator.Locals
}

func nodeOf(c Coordinator) *node { return &node{Coordinator: c, Locals: c.Locals()} }

func (c *node) isSelf(n *ring.Node) bool { return n.ID == c.Self.ID }

func (c *node) token(key []byte) ring.Token { return c.Partitioner.Token(key) }

func (c *node) sleep(ctx context.Context, d time.Duration) error {
	return coordinator.Sleep(ctx, c.Clock, d)
}

// errReply reports a reply that no release sends.
var errReply = errors.New("malformed reply")
