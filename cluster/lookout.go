package cluster

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/messaging"
)

// Lookout checks a new node without seeds before the node starts alone. Such a node may really be a cluster member that has lost its data
// folder. Lookout listens for the duration p.Listen. It returns an error if, during that time, a cluster with the same cluster name looks
// for a member at this address. It closes p.Listener.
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
