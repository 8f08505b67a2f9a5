package console

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestSessionsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s sessions
		var keys []string
		var logins []*login
		here := netip.MustParseAddr("127.0.0.1")
		add := func() {
			l := &login{from: here}
			l.life, l.end = context.WithCancel(t.Context())
			keys, logins = append(keys, s.add(l)), append(logins, l)
			time.Sleep(time.Second)
		}
		want := func(what string, i int, open bool) {
			t.Helper()
			synctest.Wait()
			if found, alive := s.find(keys[i], here) != nil, logins[i].life.Err() == nil; found != open || alive != open {
				t.Errorf("%s: found %v, alive %v", what, found, alive)
			}
		}
		for range maxSessions {
			add()
		}
		if s.find(keys[0], here.Next()) != nil {
			t.Error("a key works from another address")
		}
		s.touch(logins[0])
		add()
		want("the oldest, which was used", 0, true)
		want("the one that was idle longest", 1, false)
		time.Sleep(idleTime / 2)
		s.touch(logins[2])
		time.Sleep(idleTime / 2)
		want("one that was used", 2, true)
		want("an idle one", 3, false)
		s.endAll()
		want("after the end", 2, false)
	})
}
