package messaging

import (
	"net/netip"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestJoinDuringHandshake checks that a connection does not stay a stranger's when one of its ends joins the cluster
// in the middle of the handshake.
func TestJoinDuringHandshake(t *testing.T) {
	for _, calls := range []bool{false, true} {
		member := node(t, nil, nil)
		var joiner atomic.Pointer[Messenger]
		join := func() { joiner.Load().Join(member.id.Load().cluster) }
		joiner.Store(node(t, func(o *setup) {
			o.cluster = [16]byte{}
			o.Knocked = func(netip.AddrPort, bool) { join() }
			o.Distance = func(netip.AddrPort) Distance {
				if calls {
					join()
				}
				return SameRack
			}
		}, nil))
		from, to := member, joiner.Load()
		if calls {
			from, to = to, from
		}
		harness.Await(t, "the call succeeds", func() bool {
			_, err := ask(from, to.opts.Address, Message{Verb: Write})
			return err == nil
		})
	}
}
