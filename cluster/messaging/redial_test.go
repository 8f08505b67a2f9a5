package messaging

import (
	"errors"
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

// TestRedialEndsOldCalls checks that a call ends when its replaced connection closes, however long its timeout is. A call on the new
// connection must go on.
func TestRedialEndsOldCalls(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		answerAfter := func(d time.Duration) Handler {
			return func(_ *Request, reply func([]byte, error)) { time.AfterFunc(d, func() { reply(nil, nil) }) }
		}
		a := node(t, nil, nil)
		b := node(t, nil, func(m *Messenger) {
			m.Handle(Probe, answerAfter(redialEvery+redialAfter))
			m.Handle(RepairNote, answerAfter(2*lingerTime))
		})
		slow, old := Message{Verb: RepairNote, Timeout: time.Hour}, make(chan error, 1)
		a.Call(b.opts.Address, slow, func(_ []byte, err error) { old <- err })
		// The write waits until the first connection is open, and the late answer to the probe causes its replacement.
		for _, msg := range []Message{{Verb: Write}, {Verb: Probe}, slow} {
			if _, err := ask(a, b.opts.Address, msg); err != nil {
				t.Fatalf("%v: %v", msg.Verb, err)
			}
		}
		select {
		case err := <-old:
			if !errors.Is(err, ErrLost) {
				t.Errorf("the call on the old connection ends with: %v", err)
			}
		default:
			t.Error("the call on the old connection still waits")
		}
	})
}
