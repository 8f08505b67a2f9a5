package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"regexp"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/integration/clients/check"
	"github.com/helenusdb/helenus/integration/start"
)

// ringNodes is the number of nodes in a ring. It equals the number of replicas, so that a majority is left when one
// node is killed.
const ringNodes = 3

// lost matches the errors that clients report for a request whose node was killed, for a node that they cannot reach,
// and for TRUNCATE, which needs all nodes. A check that fails with such an error may be repeated. Any other failure
// after a node was killed is a bug.
var lost = regexp.MustCompile(`(?i)connection (broken|closed|refused|reset|shutdown)|ConnectionShutdown|ClosedConnection|ECONNRE|\bEOF\b|` +
	`no (hosts|connections) available|NoHostAvailable|Unable to connect|consistency level ALL|the driver reads the schema no more`)

// servers is the node or the ring that the clients connect to.
type servers struct {
	hosts string // separated by commas
	port  int
	nodes int
	ring  *start.Ring // nil if no node is to be killed
	stop  func() error
}

// serve starts one node, or three, unless addr names a running server.
func serve(addr string, ring bool) (*servers, error) {
	s := &servers{nodes: 1, stop: func() error { return nil }}
	switch {
	case ring && addr != "":
		return nil, errors.New("-ring kills nodes, so it starts its own: it goes without -addr")
	case ring:
		r, err := start.NewRing(ringNodes)
		if err != nil {
			return nil, err
		}
		s.nodes, s.ring, s.stop = ringNodes, r, r.Stop
		addr = r.Nodes[0].Address
	case addr == "":
		node, err := start.Helenus()
		if err != nil {
			return nil, err
		}
		s.stop, addr = node.Stop, node.Address
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, errors.Join(err, s.stop())
	}
	s.hosts = host
	for i := 1; i < s.nodes; i++ {
		s.hosts += "," + s.ring.Host(i)
	}
	s.port, err = strconv.Atoi(port)
	return s, err
}

// run runs the checks of one client. On a ring it kills a random node at a random moment, and starts it again soon
// after.
func (s *servers) run(c client, want check.Want) ([]check.Result, error) {
	if s.ring == nil {
		return c.run(want)
	}
	after := check.Names[rand.IntN(len(check.Names)-1)]
	node := rand.IntN(ringNodes)
	done := make(chan error, 1)
	begun := false
	var killed atomic.Bool
	want.Excuses = func(reason string) bool { return killed.Load() && lost.MatchString(reason) }
	want.Told = func(r check.Result) {
		if !begun && r.Name == after {
			begun = true
			fmt.Fprintf(os.Stderr, "killing node %d after %s\n", node+1, after)
			go func() { done <- s.lose(node, &killed) }()
		}
	}
	results, err := c.run(want)
	if !begun {
		done <- fmt.Errorf("the run ended before %s, so node %d was not killed", after, node+1)
	}
	if problem := <-done; problem != nil {
		results = append(results, check.Result{Name: "kill", State: check.Failed, Reason: problem.Error()})
	}
	return results, err
}

// lose kills a node after a short random time and starts it again about a second later. It sets the flag just before the kill.
func (s *servers) lose(node int, killed *atomic.Bool) error {
	time.Sleep(rand.N(200 * time.Millisecond))
	killed.Store(true)
	if err := s.ring.Kill(node); err != nil {
		return err
	}
	time.Sleep(500*time.Millisecond + rand.N(time.Second))
	return s.ring.Restart(node)
}
