package messaging

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestRedialLosesNothing checks that a silent connection is replaced, and that an answer which is still due on it arrives.
func TestRedialLosesNothing(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a := node(t, nil, nil)
		b := node(t, nil, func(m *Messenger) {
			m.Handle(Probe, func(_ *Request, reply func([]byte, error)) { time.AfterFunc(5*time.Second, func() { reply(nil, nil) }) })
		})
		for _, verb := range []Verb{Write, Probe} {
			if _, err := ask(a, b.opts.Address, Message{Verb: verb, Timeout: time.Minute}); err != nil {
				t.Fatal(err)
			}
		}
		if dialled := a.Peers()[0].Outbound[Small].SuccessfulConnectionAttempts; dialled != 2 {
			t.Errorf("the lane was dialled %d times", dialled)
		}
		harness.Await(t, "the old connection is closed", func() bool { return len(b.connections()) == 1 })
	})
}
