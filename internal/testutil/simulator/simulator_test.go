package simulator

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
)

func addr(i int) netip.AddrPort { return netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", i)) }

// world has n hosts that answer Echo with what they were sent.
func world(seed uint64, n int) *World {
	w := New(seed)
	for i := range n {
		listen(w.AddHost(addr(i + 1)))
	}
	return w
}

func listen(h *Host) {
	h.Handle(messaging.Echo, func(r *messaging.Request, reply func([]byte, error)) { reply(r.Body, nil) })
}

// TestOneSeedOneRun checks that a seed gives the same trace each time, with all faults on, and another seed another one.
func TestOneSeedOneRun(t *testing.T) {
	run := func(seed uint64) uint64 {
		w := world(seed, 4)
		w.Faults = Faults{Drop: 0.1, Duplicate: 0.1, MinDelay: time.Millisecond, MaxDelay: 50 * time.Millisecond}
		w.SickenHosts(time.Minute)
		for i := range 500 {
			w.After(time.Duration(w.Rand().Int64N(int64(time.Minute))), func() {
				from, to := w.Hosts()[w.Rand().IntN(4)], w.Hosts()[w.Rand().IntN(4)]
				switch {
				case !from.Up():
					from.Restart()
					listen(from)
				case i%50 == 0:
					from.Crash()
				case i%51 == 0:
					from.Pause(time.Second)
				default:
					from.Call(to.Addr(), messaging.Message{Verb: messaging.Echo, Body: []byte{byte(i)}, Timeout: time.Second},
						func(_ []byte, err error) { w.Note("call %d: %v", i, err) })
				}
			})
		}
		w.Run(2 * time.Minute)
		return w.Trace()
	}
	a, b, c := run(7), run(7), run(8)
	if a != b || a == c {
		t.Fatalf("seed 7: %x, again: %x; seed 8: %x", a, b, c)
	}
}

// TestCallEndsOnce checks that a call ends exactly once, with the right error, under each fault.
func TestCallEndsOnce(t *testing.T) {
	w := world(1, 3)
	a, b, c := w.Hosts()[0], w.Hosts()[1], w.Hosts()[2]
	w.Faults = Faults{Duplicate: 1, MaxDelay: 10 * time.Millisecond}
	c.Crash()
	call := func(to *Host) error {
		ends, got := 0, error(nil)
		a.Call(to.Addr(), messaging.Message{Verb: messaging.Echo, Timeout: time.Second}, func(_ []byte, err error) { ends, got = ends+1, err })
		w.Run(3 * time.Second)
		if ends != 1 {
			t.Fatalf("ended %d times", ends)
		}
		return got
	}
	if err := call(b); err != nil {
		t.Error(err)
	}
	if err := call(c); !errors.Is(err, messaging.ErrUnreachable) {
		t.Error(err)
	}
	w.Cut(b, a)
	if err := call(b); !errors.Is(err, messaging.ErrTimeout) {
		t.Error(err)
	}
	w.Heal()
	b.Pause(900 * time.Millisecond)
	if err := call(b); err != nil {
		t.Error(err)
	}
	w.After(5*time.Millisecond, b.Crash)
	w.Faults.MinDelay = 8 * time.Millisecond
	if err := call(b); !errors.Is(err, messaging.ErrLost) {
		t.Error(err)
	}
}
