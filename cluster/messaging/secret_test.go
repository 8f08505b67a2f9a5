package messaging

import (
	"net"
	"net/netip"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/cql/certs"
)

func withSecret(t *testing.T, secret string, optional bool) func(*setup) {
	t.Helper()
	o, err := certs.FromSecret(secret)
	if err != nil {
		t.Fatal(err)
	}
	return encrypted(t, EncryptionOptions{InternodeEncryption: ScopeAll, Optional: optional, Fallback: optional, Options: o})
}

// TestWithoutSecret sends every verb to a node with a secret. None may arrive from a caller that lacks it.
func TestWithoutSecret(t *testing.T) {
	var arrived atomic.Int32
	var all []Verb
	for v := range Verb(len(traits)) {
		if v.Known() {
			all = append(all, v)
		}
	}
	member := node(t, withSecret(t, "right", false), func(m *Messenger) {
		for _, v := range all {
			if v != Write {
				m.Handle(v, func(_ *Request, reply func([]byte, error)) {
					arrived.Add(1)
					reply(nil, nil)
				})
			}
		}
	})
	member.HandleAdmin(func(_ netip.AddrPort, c net.Conn) { _ = c.Close() })
	outside := func(o *setup) { o.cluster = [16]byte{} }
	for i, prepare := range []func(*setup){nil, outside, withSecret(t, "wrong", false), withSecret(t, "wrong", true)} {
		stranger := node(t, prepare, nil)
		for _, v := range all {
			if _, err := ask(stranger, member.opts.Address, Message{Verb: v}); err == nil || arrived.Load() > 0 {
				t.Fatalf("%v of stranger %d: %v, %d arrived", v, i, err, arrived.Load())
			}
		}
		if _, err := stranger.dial(member.opts.Address, streamLane); err == nil {
			t.Errorf("stranger %d opens a stream", i)
		}
		if _, err := stranger.dial(member.opts.Address, adminLane); err == nil {
			t.Errorf("stranger %d reaches the admin endpoint", i)
		}
	}
	if _, err := ask(node(t, withSecret(t, "right", false), nil), member.opts.Address, Message{Verb: Discover}); err != nil || arrived.Load() != 1 {
		t.Errorf("with the secret: %v, %d arrived", err, arrived.Load())
	}
}

// TestTakeUpSecret checks that nodes speak in both directions while they are at most one step apart.
func TestTakeUpSecret(t *testing.T) {
	steps := []func(*setup){nil, withSecret(t, "old", true), withSecret(t, "old", false), withSecret(t, "old", true), withSecret(t, "new", true)}
	for i := range steps[1:] {
		a, b := node(t, steps[i], nil), node(t, steps[i+1], nil)
		for _, pair := range [][2]*Messenger{{a, b}, {b, a}} {
			if _, err := ask(pair[0], pair[1].opts.Address, Message{Verb: Write}); err != nil {
				t.Errorf("step %d: %v", i+1, err)
			}
		}
	}
}
