package viewcheck

import (
	"encoding/json"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
)

// RebuildSteps is the number of steps in a rebuild.
var RebuildSteps = len(rebuildSteps)

// Engine returns the node's engine.
func (c *Checker) Engine() *storage.Engine { return c.opts.Engine }

// Gaps returns the ranges in which the node has lost rows.
func (c *Checker) Gaps() *refill.Gaps { return c.opts.Gaps }

// DelayUpdates keeps the node's updates of a view for other nodes in its batch log for a while, as a truncation does.
func (c *Checker) DelayUpdates(view schema.UUID, d time.Duration) error {
	views := []schema.UUID{view}
	time.AfterFunc(d, func() { c.opts.Coordinator.EndTruncation(views, 1) })
	return c.opts.Coordinator.BeginTruncation(c.life, views, 1)
}

// Intercept passes each step that the node orders from a peer to f. If f returns an error, that is the answer, and the peer gets nothing.
func (c *Checker) Intercept(f func(to netip.AddrPort, step string) error) {
	if n, ok := c.opts.Net.(intercepted); ok {
		c.opts.Net = n.Network
	}
	c.opts.Net = intercepted{c.opts.Net, f}
}

type intercepted struct {
	internode.Network
	f func(netip.AddrPort, string) error
}

func (n intercepted) Call(to netip.AddrPort, m messaging.Message, done func([]byte, error)) {
	var o order
	err := json.Unmarshal(m.Body, &o)
	go func() {
		if err == nil && o.Step != stepPoll && o.Step != stepKeep {
			err = n.f(to, string(o.Step))
		}
		if err != nil {
			done(nil, err)
			return
		}
		n.Network.Call(to, m, done)
	}()
}
