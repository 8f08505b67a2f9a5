package server

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// stalling echoes queries. The first word of one says where it waits for release, and what it does then.
type stalling struct{ waits, release chan struct{} }

func (h *stalling) NewConn(*Conn) ConnHandler { return h }

func (h *stalling) Closed() {}

func (h *stalling) Serve(r *Request) {
	var q wire.Query
	if err := q.Decode(r.Body, r.Version); err != nil {
		r.Error(err)
		return
	}
	how, _, _ := strings.Cut(string(q.Text), " ")
	r.MayStall()
	if how == "quick" {
		answer(r, &q)
		return
	}
	var buf []byte
	if how != "before" {
		buf = append(r.Begin(), 0, 0, 0, 1)
	}
	h.waits <- struct{}{}
	<-h.release
	switch how {
	case "within":
		r.Reply(wire.OpResult, append(buf, q.Text...))
	case "moves":
		r.Go(Watch{Limit: time.Hour}, func() { answer(r, &q) })
	case "panics":
		panic("on purpose")
	case "drops":
		r.DropAnswer()
		r.Flush()
		fallthrough
	case "before", "again":
		answer(r, &q)
	}
}

// TestRelieve lets a request stall between two others. These are answered first, and each answer comes once and whole.
func TestRelieve(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		h := &stalling{make(chan struct{}), make(chan struct{})}
		s, addr := start(t, Options{Handler: h})
		for _, m := range modes() {
			c := connect(t, addr, m.v, m.comp)
			expect := func(stream int16, text string) {
				t.Helper()
				if e := c.read(); e.Stream != stream || string(e.Body[4:]) != text {
					t.Fatalf("%v: got %.20q on stream %d, want %.20q on %d", m, e.Body, e.Stream, text, stream)
				}
			}
			for how := range strings.FieldsSeq("before within again moves drops panics forgets") {
				text := how + " " + noise(300)
				c.add(1, wire.OpQuery, 0, queryBody(m.v, "quick one"))
				c.add(2, wire.OpQuery, 0, queryBody(m.v, text))
				c.query(3, "quick two")
				<-h.waits
				s.Relieve()
				s.Relieve()
				expect(1, "quick one")
				expect(3, "quick two")
				c.query(4, "quick "+strings.Repeat("x", 1000)) // it must not overwrite the body of the stalled request
				expect(4, "quick "+strings.Repeat("x", 1000))
				h.release <- struct{}{}
				if how != "panics" && how != "forgets" {
					expect(2, text)
				} else if e := c.read(); e.Stream != 2 || e.Opcode != wire.OpError {
					t.Fatalf("%v, %s: got %v on stream %d", m, how, e.Opcode, e.Stream)
				}
			}
		}
		if err := shutdown(t, s, time.Minute); err != nil || s.Stats().Flying != 0 || s.budget.used.Load() != 0 {
			t.Errorf("at the end: %v, %d requests and %d bytes", err, s.Stats().Flying, s.budget.used.Load())
		}
	})
}

// TestRelieveAtAnyMoment relieves a busy connection all the time.
func TestRelieveAtAnyMoment(t *testing.T) {
	s, addr := start(t, Options{Handler: &stalling{}})
	done := make(chan struct{})
	defer close(done)
	go func() {
		for {
			select {
			case <-done:
				return
			default:
				s.Relieve()
			}
		}
	}()
	for _, m := range modes() {
		c := connect(t, addr, m.v, m.comp)
		for round := range 20 {
			want := map[int16]string{}
			for stream := range int16(100) {
				want[stream] = fmt.Sprint("quick ", round, stream)
				c.add(stream, wire.OpQuery, 0, queryBody(m.v, want[stream]))
			}
			for c.flush(); len(want) > 0; {
				e := c.read()
				if string(e.Body[4:]) != want[e.Stream] {
					t.Fatalf("%v: got %q, want %q", m, e.Body[4:], want[e.Stream])
				}
				delete(want, e.Stream)
			}
		}
	}
}
