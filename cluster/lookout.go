package cluster

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/messaging"
)

// Lookout checks that a new node without seeds, which would run alone, is not a member of a cluster that has lost its folder. It listens
// for the duration p.Listen. It returns an error if a cluster with the node's cluster name tries to reach a member at this address. It
// closes p.Listener.
func Lookout(o *Options, p *PeerOptions) error {
	callers := make(chan netip.AddrPort, 1)
	m := messaging.New(messaging.Options{
		Address: o.Internode, Encryption: p.Encryption, ClusterName: o.ClusterName,
		Knocked: func(from netip.AddrPort, sameName bool) {
			if sameName {
				select {
				case callers <- from:
				default: // one is enough
				}
			}
		},
	})
	m.Start(clock.NewUUIDs(clock.New(clock.Options{}), newRandom()).Next(), p.Listener)
	select {
	case from := <-callers:
		return errors.Join(fmt.Errorf("this node has an empty folder and no seeds, but cluster %q looks for a member at its address. If that "+
			"member has lost its folder, start this node with --replace-address %v. To add it as a new one, give --seeds %v",
			o.ClusterName, o.Internode, from), m.Close())
	case <-time.After(p.Listen):
		return m.Close()
	}
}
