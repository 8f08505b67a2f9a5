package node

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/peers/clock"
)

// Lookout checks whether a new node without seeds is really a cluster member that has lost its data folder. It listens for peers for the
// duration p.Listen, and then closes p.Listener. It returns an error if a node with the same cluster name calls during that time.
func Lookout(o *Options, p *PeerOptions) error {
	callers := make(chan netip.AddrPort, 1)
	m := messaging.New(messaging.Options{
		Address: o.Internode, Encryption: p.Encryption, ClusterName: o.ClusterName,
		Knocked: func(from netip.AddrPort, sameName bool) {
			if sameName {
				select {
				case callers <- from:
				default: // one caller is enough
				}
			}
		},
	})
	m.Start(clock.NewUUIDs(clock.New(clock.Options{}), loop.NewRandom()).Next(), p.Listener)
	select {
	case from := <-callers:
		return errors.Join(fmt.Errorf("this node has an empty folder and no seeds, but cluster %q looks for a member at its address. If that "+
			"member has lost its folder, start this node with --replace-address %v. To add it as a new one, give --seeds %v",
			o.ClusterName, o.Internode, from), m.Close())
	case <-time.After(p.Listen):
		return m.Close()
	}
}
