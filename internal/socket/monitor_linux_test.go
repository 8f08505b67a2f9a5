//go:build amd64 || arm64

package socket

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestMonitorFollowsLoad makes calls at one rate after the other. The monitor must never be left without both a timer and wake-ups.
func TestMonitorFollowsLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		woken := 0
		m := &monitorKeeper{began: time.Now(), wake: func() { woken++ }}
		for _, c := range []struct {
			perSecond int
			want      int32
		}{{5, rare}, {30, light}, {1000, light}, {5000, busy}, {50_000, busy}, {600, light}, {1, rare}, {50_000, busy}, {1, rare}} {
			run := func(seconds int) {
				for range seconds * c.perSecond {
					time.Sleep(time.Second / time.Duration(c.perSecond))
					m.noteCall()
				}
			}
			run(2)
			woken = 0
			run(1)
			wantWoken := 0
			if c.want == rare {
				wantWoken = c.perSecond
			}
			if load := m.load.Load(); load != c.want || woken != wantWoken {
				t.Errorf("%d calls a second: the load is %d, want %d; %d wake-ups, want %d", c.perSecond, load, c.want, woken, wantWoken)
			}
		}
	})
}

// TestBurstAfterPause checks that a timer replaces the wake-ups as soon as a burst has had enough calls.
func TestBurstAfterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		woken := 0
		m := &monitorKeeper{began: time.Now(), wake: func() { woken++ }}
		time.Sleep(time.Minute)
		for range 3 * lightCalls {
			m.noteCall()
		}
		if woken != lightCalls {
			t.Errorf("%d wake-ups, want %d", woken, lightCalls)
		}
	})
}
