// Package internode gives the parts of a node one way to call other nodes, whether the node has peers or is standalone.
package internode

import (
	"bytes"
	"context"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
)

// Network connects this node to its peers.
type Network interface {
	// Call sends a request. It runs the callback "done" exactly once, and never before Call returns.
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
	// Alive says whether n is believed to be up.
	Alive(n *ring.Node) bool
	Handle(v messaging.Verb, f messaging.Handler)
}

// Alone is the network of a cluster of one node.
type Alone struct{}

// Call fails with messaging.ErrUnreachable.
func (Alone) Call(_ netip.AddrPort, _ messaging.Message, done func([]byte, error)) {
	if done != nil {
		go done(nil, messaging.ErrUnreachable)
	}
}

// Alive reports that no other node is up.
func (Alone) Alive(*ring.Node) bool { return false }

// Handle does nothing, because no request can arrive.
func (Alone) Handle(messaging.Verb, messaging.Handler) {}

// Call sends a request to another node, and waits for the answer.
func Call(ctx context.Context, net Network, x *ring.Node, m messaging.Message) ([]byte, error) {
	var answer []byte
	ended := make(chan error, 1)
	m.To = x.ID
	net.Call(x.Internode, m, func(b []byte, err error) {
		answer = bytes.Clone(b)
		ended <- err
	})
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case err := <-ended:
		return answer, err
	}
}
