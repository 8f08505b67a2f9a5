package clock

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Env gives a Watch its timers and its network. It never runs two callbacks at once.
type Env interface {
	AfterFunc(d time.Duration, f func()) (stop func())
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
}

// Peer is another node of the cluster.
type Peer struct {
	ID      schema.UUID
	Address netip.AddrPort
	Up      bool
}

const (
	// lookEvery is how often a Watch checks the clock and asks some peers for their time. It is also the timeout of those requests,
	// because a slower answer would be too imprecise.
	lookEvery = time.Second
	// The constant "asked" is the number of peers that a Watch queries for their time in each round. firstAsked is the number of peers
	// that it queries at the start.
	asked, firstAsked = 3, 8
)

// Watch is a state machine that keeps a Clock up to date. Call its methods on the Env's goroutine.
type Watch struct {
	Clock *Clock
	Env   Env
	Peers func() []Peer
	// Looked is a callback that runs after each check of the clock. The clock's readings may have changed at that point.
	Looked func()

	next int // the position of the next peer to ask
}

// Start asks the first few peers for their time, whether or not they are up, and then begins the periodic checks. It calls "done" when
// those peers have answered or timed out.
func (w *Watch) Start(done func()) {
	peers := w.Peers()
	w.ask(peers[:min(len(peers), firstAsked)], func() {
		w.Env.AfterFunc(lookEvery, w.tick)
		done()
	})
}

func (w *Watch) tick() {
	peers := w.Peers()
	var some []Peer
	for i := 0; i < len(peers) && len(some) < asked; i++ {
		if w.next++; peers[w.next%len(peers)].Up {
			some = append(some, peers[w.next%len(peers)])
		}
	}
	w.Ask(some...)
	period := lookEvery
	if len(peers) == 0 && w.Clock.idle() {
		period = pulse.RestAlone // the next use of the clock checks it at once, in order to save it
	}
	w.Env.AfterFunc(pulse.Until(w.Clock.now(), period), w.tick)
}

// Ask asks peers for their clocks now.
func (w *Watch) Ask(peers ...Peer) { w.ask(peers, func() {}) }

func (w *Watch) ask(peers []Peer, done func()) {
	left, heard := len(peers)+1, false
	end := func() {
		if left--; left > 0 {
			return
		}
		members := sliceutil.Append(nil, w.Peers(), func(p Peer) schema.UUID { return p.ID })
		w.Clock.look(members, heard || len(members) == 0)
		w.Looked()
		done()
	}
	for _, p := range peers {
		sent := w.Clock.now()
		w.Env.Call(p.Address, messaging.Message{Verb: messaging.ReadClock, To: p.ID, Body: withoutCount, Timeout: lookEvery}, func(b []byte, err error) {
			if r, ok := decodeReport(b); ok && err == nil && w.Clock.now().Sub(sent) <= lookEvery {
				w.Clock.note(p.ID, r, sent)
				heard = true
			}
			end()
		})
	}
	end()
}

// withoutCount is the body of a ReadClock request that does not need the peer's counter. Giving out a value of the counter makes the peer
// save its clock, which an idle node should not have to do.
var withoutCount = []byte{1}

// Serve answers messaging.ReadClock. It is safe on any goroutine.
func (c *Clock) Serve(q *messaging.Request, reply func([]byte, error)) {
	switch {
	case reply == nil:
	case bytes.Equal(q.Body, withoutCount):
		reply(c.tell().append(nil), nil)
	default:
		reply(binary.BigEndian.AppendUint64(c.tell().append(nil), uint64(c.Count())), nil)
	}
}

// CountIn extracts the value of a peer's counter from the peer's answer to messaging.ReadClock. In that answer, the counter comes after
// the report of the clocks.
func CountIn(answer []byte) (count int64, ok bool) {
	if len(answer) < reportSize+8 {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(answer[reportSize:])), true
}

// reportSize is the size in bytes of an encoded report, which has four big-endian numbers and a flag. Later versions may append more
// fields.
const reportSize = 4*8 + 1

func (r report) append(dst []byte) []byte {
	for _, v := range [...]int64{r.wall, r.own, r.trusted, r.steady} {
		dst = binary.BigEndian.AppendUint64(dst, uint64(v))
	}
	if r.unheard {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func decodeReport(b []byte) (r report, ok bool) {
	if len(b) < reportSize {
		return r, false
	}
	for i, v := range [...]*int64{&r.wall, &r.own, &r.trusted, &r.steady} {
		*v = int64(binary.BigEndian.Uint64(b[8*i:]))
	}
	r.unheard = b[reportSize-1] == 1
	return r, true
}
