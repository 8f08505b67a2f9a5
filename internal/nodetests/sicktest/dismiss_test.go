//go:build invariants

package sicktest

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// hangDisks lets the disks of some nodes hang until each of them must have noticed that.
func (w *ward) hangDisks(nodes ...int) {
	w.inflict(named("disk-hangs"), nodes...)
	for _, node := range nodes {
		go func() { _ = w.send(node, kind{level: cql.All}, "UPDATE k.hot SET v = 0x WHERE k = 1") }() // it gives the disk work, and times out
	}
	time.Sleep(refusalTime)
}

// connect opens a connection that stays idle.
func (w *ward) connect(node int) *client.Conn {
	c, err := w.Dial(node, client.Options{Timeout: time.Second})
	w.must(err)
	return c
}

// isOpen sends a heartbeat, and reports whether the connection is still there. A node whose commit log hangs may not answer.
func isOpen(c *client.Conn) bool {
	_, err := c.Do(wire.OpOptions, nil)
	return err == nil || errors.Is(err, os.ErrDeadlineExceeded)
}

// announced reports whether the first node tells its clients that the sick node serves clients.
func (w *ward) announced() bool {
	line := gossip.RPCReady.String() + ":"
	_, own, _ := strings.Cut(w.Tool(0, "gossipinfo"), "/"+w.Nodes[w.sick].Host()+"\n")
	_, value, found := strings.Cut(own, line)
	if !found {
		w.T.Fatalf("gossipinfo lacks %s", line)
	}
	value, _, _ = strings.Cut(value, "\n")
	return strings.HasSuffix(value, "true")
}

// TestSickNodeClosesConnections checks that a node that refuses everything makes its clients leave, and calls them back when it is well.
func TestSickNodeClosesConnections(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		w := openTrio(t)
		idle, other := w.connect(w.sick), w.connect(0)
		w.hangDisks(w.sick)
		if isOpen(idle) || !isOpen(other) || w.announced() {
			t.Errorf("the sick node keeps its client: %v, the well one: %v, announced: %v", isOpen(idle), isOpen(other), w.announced())
		}
		if _, err := w.Dial(w.sick, client.Options{}); !hasCode(err, cql.CodeBootstrapping) {
			t.Errorf("a new connection gets: %v", err)
		}
		w.inflict(fault{})
		harness.Await(t, "the node is announced again", w.announced)
		back := w.connect(w.sick)
		time.Sleep(2 * refusalTime)
		w.Run(back, "SELECT * FROM k.hot")
	})
}

// TestOwedAnswerKeepsConnection checks that a driver's own timeout ends a write that may have been applied. If the connection closed
// earlier, some drivers would send the write again. Meanwhile, further requests are refused at once.
func TestOwedAnswerKeepsConnection(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		w := openTrio(t)
		c := w.connect(w.sick)
		go w.hangDisks(w.sick)
		time.Sleep(5 * time.Second)
		sent := time.Now()
		if _, err := c.Query("UPDATE k.counts SET n = n + 1 WHERE k = 1"); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("the update gets: %v", err)
		}
		harness.Await(t, "the connection is closed", func() bool { return !isOpen(c) })
		if took := time.Since(sent); took < 12*time.Second || took > 2*refusalTime {
			t.Errorf("the connection is closed %v after the update", took)
		}
	})
}

// TestKeepsClientsWhoHaveNoChoice checks the cases in which a node must not close its connections.
func TestKeepsClientsWhoHaveNoChoice(t *testing.T) {
	harness.Tier2(t)
	for name, c := range map[string]struct {
		trial
		disabled []int
	}{
		"lone node":              {trial: trial{nodes: 1, perDC: 1, replicas: 1, struck: []int{0}}},
		"all nodes sick":         {trial: trial{nodes: 3, perDC: 3, replicas: 3, struck: []int{2, 1, 0}}},
		"others serve no client": {trial: trial{nodes: 3, perDC: 3, replicas: 3, struck: []int{2}}, disabled: []int{0, 1}},
		"refusals are off":       {trial: trial{nodes: 3, perDC: 3, replicas: 3, struck: []int{2}, settings: "refuse_clients_when_sick: false"}},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				w := c.open(t)
				for _, node := range c.disabled {
					w.Tool(node, "disablebinary")
				}
				idle := w.connect(w.sick)
				w.hangDisks(c.struck...)
				time.Sleep(2 * refusalTime)
				w.inflict(fault{})
				time.Sleep(time.Second)
				if _, err := idle.Do(wire.OpOptions, nil); err != nil {
					t.Errorf("the connection is lost: %v", err)
				}
			})
		})
	}
}

// TestRecoveryKeepsDisablebinary checks that the end of a sickness does not undo an operator's command from before or during it.
func TestRecoveryKeepsDisablebinary(t *testing.T) {
	harness.Tier2(t)
	for _, during := range []bool{false, true} {
		harness.Bubble(t, func(t *testing.T) {
			w := openTrio(t)
			if !during {
				w.Tool(w.sick, "disablebinary")
			}
			w.inflict(named("disk-hangs"), w.sick)
			w.load(refusalTime, []kind{kindNamed("write")})
			if ready := w.page(w.sick, "ready"); ready == "ok\n" {
				t.Fatal("the node has not stepped aside")
			}
			time.AfterFunc(time.Second, func() { w.inflict(fault{}) }) // the command waits for the requests that hang
			w.Tool(w.sick, "disablebinary")
			time.Sleep(3 * refusalTime)
			if _, err := w.Dial(w.sick, client.Options{}); err == nil || w.announced() {
				t.Errorf("a new connection gets %v, and the node is announced: %v", err, w.announced())
			}
			w.Tool(w.sick, "enablebinary")
			harness.Await(t, "the node is announced", w.announced)
		})
	}
}
