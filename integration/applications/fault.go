package applications

import (
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/faults"
	"github.com/helenusdb/helenus/internal/testutil/sicknet"
)

// fault is something that happens to one node while the applications run.
type fault struct {
	name string
	// strike returns when the fault is over. It is nil for a run without a fault.
	strike func(c *cluster, node int) error
	// losesAnswers is true if the node's connections break while it owes answers.
	losesAnswers bool
}

var noFault = fault{name: "no fault"}

// processFaults work with any build.
var processFaults = []fault{
	{name: "kill", losesAnswers: true, strike: func(c *cluster, node int) error {
		return outage(func() error { return c.Kill(node) }, time.Second, func() error { return c.Restart(node) })
	}},
	{name: "restart", strike: func(c *cluster, node int) error {
		return outage(c.Nodes[node].Stop, time.Second, func() error { return c.Restart(node) })
	}},
	{name: "pause", strike: func(c *cluster, node int) error {
		return outage(func() error { return c.Pause(node) }, 4*time.Second, func() error { return c.Resume(node) })
	}},
	{name: "disablebinary", strike: func(c *cluster, node int) error {
		return outage(func() error { return c.tool(node, "disablebinary") }, time.Second, func() error { return c.tool(node, "enablebinary") })
	}},
}

// machineFaults need simulated machines. They last long enough for a node to step aside, and to close all its connections.
var machineFaults = []fault{
	machineFault("hung disk", faults.Order{Delays: faults.Delays{Read: time.Hour, Write: time.Hour, Sync: time.Hour}}, 25*time.Second),
	machineFault("hung syncs", faults.Order{Delays: faults.Delays{Sync: time.Hour}}, 15*time.Second),
	machineFault("slow links", faults.Order{Link: sicknet.Fault{Delay: 1100 * time.Millisecond}}, 15*time.Second),
	machineFault("cut links", faults.Order{Link: sicknet.Fault{NoInbound: true, NoOutbound: true}}, 15*time.Second),
}

func outage(begin func() error, length time.Duration, end func() error) error {
	if err := begin(); err != nil {
		return err
	}
	time.Sleep(length)
	return end()
}

// machineFault puts an order in force for some time. The other nodes get its fault of the links too, because each node disturbs only the
// connections that it opens.
func machineFault(name string, order faults.Order, length time.Duration) fault {
	return fault{name: name, strike: func(c *cluster, node int) error {
		give := func(o faults.Order) (err error) {
			for i, w := range c.wires {
				own := faults.Order{Link: o.Link}
				if i == node {
					own = o
				}
				own.Link.Host = c.Host(node)
				_, failure := w.Give(own, harness.Patience)
				err = errors.Join(err, failure)
			}
			return err
		}
		return outage(func() error { return give(order) }, length, func() error { return give(faults.Order{}) })
	}}
}

func (c *cluster) tool(node int, verb string) error {
	cmd, err := start.Command("nodetool", "-h", c.Host(node), verb)
	if err != nil {
		return err
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("nodetool %s: %w: %s", verb, err, out)
	}
	return nil
}
