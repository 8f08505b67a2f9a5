package simulator

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
)

// TestSickness makes host 0 sick for five seconds, and checks in which second a request is handled and in which it is answered.
func TestSickness(t *testing.T) {
	const never, read, write = -1, messaging.Read, messaging.Write
	for name, c := range map[string]struct {
		link              LinkFault
		disk              DiskFault
		onlyToHost1       bool
		from, to          int
		verb              messaging.Verb
		handled, answered time.Duration
	}{
		"slow link":           {link: LinkFault{Delay: time.Second}, from: 1, verb: read, handled: 1, answered: 2},
		"large message":       {link: LinkFault{MaxBytes: 9}, from: 1, verb: read, handled: never, answered: never},
		"small message":       {link: LinkFault{MaxBytes: 10}, from: 1, verb: read},
		"deaf":                {link: LinkFault{Deaf: true}, to: 1, verb: read, answered: never},
		"mute":                {link: LinkFault{Mute: true}, from: 1, verb: read, answered: never},
		"no inbound request":  {link: LinkFault{NoInbound: true}, from: 1, verb: read, handled: never, answered: never},
		"an inbound reply":    {link: LinkFault{NoInbound: true}, to: 1, verb: read},
		"no outbound request": {link: LinkFault{NoOutbound: true}, to: 1, verb: read, handled: never, answered: never},
		"the one peer":        {link: LinkFault{Loss: 1}, onlyToHost1: true, to: 1, verb: read, handled: never, answered: never},
		"another peer":        {link: LinkFault{Loss: 1}, onlyToHost1: true, to: 2, verb: read},
		"no link to itself":   {link: LinkFault{Loss: 1}, verb: read},
		"its own read hangs":  {disk: DiskFault{Read: Hang}, verb: read, handled: 5, answered: 5},
		"a read never syncs":  {disk: DiskFault{Write: Hang, Sync: Hang}, from: 1, verb: read},
		"slow write and sync": {disk: DiskFault{Read: Hang, Write: time.Second, Sync: 2 * time.Second}, from: 1, verb: write, handled: 1, answered: 3},
	} {
		w := world(1, 3)
		hosts := w.Hosts()
		if c.onlyToHost1 {
			c.link.Peer = hosts[1]
		}
		hosts[0].Sicken(Sickness{c.link, c.disk}, 5*time.Second)
		var handled, answered time.Duration = never, never
		hosts[c.to].Handle(c.verb, func(_ *messaging.Request, reply func([]byte, error)) {
			handled = w.Now().Sub(Start) / time.Second
			reply(nil, nil)
		})
		hosts[c.from].Call(hosts[c.to].Addr(), messaging.Message{Verb: c.verb, Body: make([]byte, 10), Timeout: time.Minute}, func(_ []byte, err error) {
			if err == nil {
				answered = w.Now().Sub(Start) / time.Second
			}
		})
		if w.Run(time.Hour); handled != c.handled || answered != c.answered {
			t.Errorf("%s: handled in second %d and answered in second %d, want %d and %d", name, handled, answered, c.handled, c.answered)
		}
	}
}
