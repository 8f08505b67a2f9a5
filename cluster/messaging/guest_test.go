package messaging

import (
	"net/netip"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestGuest checks that a node of another cluster answers a guest's open verbs and no others, and does not count the guest as a caller.
func TestGuest(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a := node(t, nil, nil)
		b := node(t, func(o *setup) {
			o.cluster[0]++
			o.Knocked = func(netip.AddrPort, bool) { t.Error("the guest counts as a caller") }
		}, func(m *Messenger) {
			m.Handle(Discover, func(_ *Request, reply func([]byte, error)) { reply([]byte("here"), nil) })
		})
		if got, err := ask(a, b.opts.Address, Message{Verb: Discover, AsGuest: true}); string(got) != "here" || err != nil {
			t.Errorf("%q, %v", got, err)
		}
		if _, err := ask(a, b.opts.Address, Message{Verb: Write, AsGuest: true}); err == nil {
			t.Error("a guest writes")
		}
		harness.Await(t, "the guest has hung up", func() bool { return len(b.connections()) == 0 })
		a.Close()
		wantError(t, a, b.opts.Address, Message{Verb: Discover, AsGuest: true}, ErrUnreachable, 0, time.Second)
	})
}
