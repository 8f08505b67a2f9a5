// Package gossip knows which nodes can be reached from here, and what nodes tell about themselves.
//
// The Detector probes peers over the connections that requests use, so its verdicts match what a coordinator sees.
// States spreads each node's load, version and readiness by digests and deltas. HashiCorp's memberlist adds the
// observations of other nodes. A Service combines the three.
//
// Membership is not decided here, but in the metadata log.
//
// Floor: above messaging. Source: org.apache.cassandra.gms (Gossiper, FailureDetector, EndpointState); DESIGN.md.
package gossip

import (
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
)

// Host is the clock and the network of a node: a Messenger with the real clock, or a simulator's host.
type Host interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func()) (stop func())
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
	Handle(v messaging.Verb, f messaging.Handler)
}
