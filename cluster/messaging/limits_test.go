package messaging

import "testing"

// TestLimitsWithin checks that queues follow a small memory, keep their defaults in a large one, and obey settings.
func TestLimitsWithin(t *testing.T) {
	if got, want := (Limits{}).Within(8<<30).withDefaults(), (Limits{}).withDefaults(); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	got := Limits{SendPeer: 100 << 20}.Within(128 << 20)
	if want := (Limits{Send: 2 << 20, SendPeer: 100 << 20, SendAll: 32 << 20, Receive: 2 << 20, ReceivePeer: 16 << 20, ReceiveAll: 32 << 20}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// TestMessageLargerThanQueues checks that small queues refuse no message for its size, in either direction.
func TestMessageLargerThanQueues(t *testing.T) {
	small := func(o *setup) { o.Limits = Limits{}.Within(1 << 20) }
	a, b := node(t, small, nil), node(t, small, func(m *Messenger) {
		m.Handle(Read, func(r *Request, reply func([]byte, error)) { reply(r.Body, nil) })
	})
	if reply, err := ask(a, b.opts.Address, Message{Verb: Read, Body: make([]byte, 2<<20)}); err != nil || len(reply) != 2<<20 {
		t.Errorf("%d bytes: %v", len(reply), err)
	}
}
