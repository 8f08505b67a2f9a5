package server

import (
	"bytes"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// sluggish echoes queries, every other one from another goroutine, and counts them. It stalls now and then.
type sluggish struct{ served atomic.Int64 }

func (h *sluggish) NewConn(*Conn) ConnHandler { return h }
func (*sluggish) Closed()                     {}

func (h *sluggish) Serve(r *Request) {
	n, q := h.served.Add(1), new(wire.Query)
	if n%500 == 0 {
		time.Sleep(2 * patience)
	}
	switch err := q.Decode(r.Body, r.Version); {
	case err != nil:
		r.Error(err)
	case n%2 == 0:
		answer(r, q)
	default:
		r.Go(patient, func() { answer(r, q) })
	}
}

// flood sends n queries at once, checks that each is answered once, and returns how many were refused.
func (c *client) flood(n int) (refused int) {
	text := func(i int) string {
		if i == 2700 {
			return noise(600_000)
		}
		return fmt.Sprint(i, noise(i%400))
	}
	for i := range n {
		c.add(int16(i), wire.OpQuery, 0, queryBody(c.v, text(i)))
	}
	all := bytes.Clone(c.out.Bytes())
	c.out.Clear(0)
	go func() { _, _ = c.net.Write(all) }() // an error shows as missing answers
	seen := map[int16]bool{}
	for range n {
		e := c.read()
		body := wire.NewReader(e.Body)
		switch code := cql.ErrorCode(body.Int()); {
		case seen[e.Stream]:
			c.t.Fatalf("two answers on stream %d", e.Stream)
		case e.Opcode == wire.OpError && code == cql.CodeOverloaded:
			refused++
		case string(e.Body[4:]) != text(int(e.Stream)):
			c.t.Fatalf("stream %d: %.40q", e.Stream, e.Body)
		}
		seen[e.Stream] = true
	}
	return refused
}

// TestBacklog checks that only clients that ask for it are refused, and that a refused request has not run.
func TestBacklog(t *testing.T) {
	for _, m := range modes() {
		for _, throw := range []bool{false, true} {
			t.Run(fmt.Sprint(m.v, m.comp, throw), func(t *testing.T) {
				t.Parallel()
				const n = 3000
				h := new(sluggish)
				s, addr := start(t, Options{Handler: h, Limits: Limits{ThrowOnOverload: throw, MaxConnBytes: 64 << 20}})
				c := connect(t, addr, m.v, m.comp)
				refused := c.flood(n)
				if served := int(h.served.Load()); refused > 0 != throw || served+refused != n || served < leastServed {
					t.Errorf("%d served and %d refused of %d", served, refused, n)
				}
				h.served.Store(499)
				if refused := c.flood(40); refused > 0 {
					t.Errorf("%d of a few requests were refused after a stall", refused)
				}
				_ = c.net.Close()
				harness.Await(t, "the memory is released", func() bool { st := s.Stats(); return st.Bytes == 0 && st.LargeBytes == 0 })
			})
		}
	}
}
