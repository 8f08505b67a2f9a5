package paxos_test

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// driverClock makes the timestamps of a client.
type driverClock struct {
	unit, lead time.Duration
	last       int64
}

func (c *driverClock) next(now time.Time) int64 {
	c.last = max(now.Add(c.lead).Truncate(c.unit).UnixMicro(), c.last+1)
	return c.last
}

// TestMixedWrites lets an application change registers by plain and conditional writes, while rivals with any clocks compete with its
// conditional ones, and nodes crash, pause and lose messages. Each history must be linearizable.
//
// Only clocks can order a plain write. So it overlaps with no other operation, and the application's clock is not behind any node's.
func TestMixedWrites(t *testing.T) { simring.Many(t, 12, mixedWrites) }

// mixing is the load of TestMixedWrites.
type mixing struct {
	*simring.Ring
	history linearizable.History
	got     simring.Tally
	own     driverClock
	// older is a node that ignores the clients' timestamps, as version 0.4.0 does, or nil.
	older *simring.Node
	next  int
	end   time.Time
}

func mixedWrites(t *testing.T, seed uint64) simring.Tally {
	r := simring.NewSick(t, seed, 1+2*int(seed%3), 3)
	defer r.Close()
	w, random := r.World, r.World.Rand()
	m := &mixing{Ring: r, own: driverClock{unit: time.Millisecond}, end: w.Now().Add(simring.Competing)}
	if len(r.Nodes) == 1 {
		r.Placement = r.Place(r.Placement.Topology, 1)
	}
	w.Faults.MinDelay, w.Faults.MaxDelay = 10*time.Microsecond, []time.Duration{50 * time.Microsecond, time.Millisecond}[random.IntN(2)]
	w.Faults.Drop = random.Float64() * 0.003
	if random.IntN(2) == 0 {
		const skew = 100 * time.Millisecond
		m.own.lead = skew + time.Millisecond
		for _, n := range r.Nodes {
			n.Host.Skew(time.Duration(random.Int64N(int64(skew))))
		}
	}
	if random.IntN(3) == 0 && len(r.Nodes) > 1 {
		m.older = r.Nodes[0]
	}
	// The ballots of an older node would hide the next write of a clock that counts milliseconds.
	if random.IntN(3) == 0 || m.older != nil {
		m.own.unit = time.Microsecond
	}
	for k := range 4 {
		m.conditionals(simring.IntBytes(k), 0)
	}
	r.Trouble(simring.Competing)
	w.Run(simring.Competing + 20*time.Second)
	m.got.Trace = w.Trace()
	if err := m.history.Check(30 * time.Second); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	return m.got
}

// through runs an operation on any node. It calls "then" once: at the operation's end, or when its node must have crashed.
func (m *mixing) through(operation func(n *simring.Node, ended func()), then func()) {
	called := false
	ended := func() {
		if !called {
			called = true
			m.World.After(time.Microsecond, then)
		}
	}
	if n := m.Nodes[m.World.Rand().IntN(len(m.Nodes))]; n.Host.Up() {
		m.World.After(10*time.Second, ended)
		operation(n, ended)
	} else {
		m.World.After(50*time.Millisecond, ended)
	}
}

// conditionals runs a conditional write of the application, perhaps beside rivals, and then goes on with the register. The register is
// likely to hold the given value.
func (m *mixing) conditionals(key []byte, value int) {
	w, random := m.World, m.World.Rand()
	if w.Now().After(m.end) {
		return
	}
	rivals := max(random.IntN(6)-3, 0)
	left := 1 + rivals
	then := func() {
		switch left--; {
		case left > 0:
		case random.IntN(3) == 0:
			w.After(time.Duration(random.IntN(100))*time.Millisecond, func() { m.conditionals(key, value) })
		case rivals > 0: // the application's clock has to pass the timestamps of the rivals
			w.After(time.Millisecond, func() { m.plain(key) })
		default:
			m.plain(key)
		}
	}
	for i := range left {
		m.next++
		in, by := linearizable.Step{Key: string(key), From: value, To: m.next}, &m.own
		if i > 0 {
			in.Read = random.IntN(3) == 0
			by = &driverClock{unit: time.Microsecond, lead: time.Duration(random.IntN(3)-1) * 100 * time.Millisecond}
		}
		m.through(func(n *simring.Node, ended func()) {
			sent := by.next(w.Now())
			if n == m.older {
				sent = 0
			}
			end := m.history.Begin(in, w.Now().UnixNano())
			n.OrderedStep(in, sent, func(out linearizable.Result, err error) {
				w.Note("%+v at %d: %+v, %v", in, sent, out, err)
				switch value = out.Value; {
				case err != nil:
					out = linearizable.Failed
					m.got.Failed++
				case out.Applied:
					value = in.To
					m.got.Writes++
				default:
					m.got.Reads++
				}
				end(out, w.Now().UnixNano())
				ended()
			})
		}, then)
	}
}

// plain overwrites a register. It repeats the write with the same timestamp until that succeeds, as a driver does.
func (m *mixing) plain(key []byte) {
	w := m.World
	m.next++
	in := linearizable.Step{Key: string(key), Plain: true, To: m.next}
	var b request.Builder
	b.Reset(m.Table, key, token.Murmur3{}.Token(key))
	b.Row([][]byte{simring.IntBytes(1)})
	b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(in.To), Timestamp: m.own.next(w.Now()), Local: row.NoLocal})
	ms, end, written := []request.Mutation{b.Mutation()}, m.history.Begin(in, w.Now().UnixNano()), false
	var try func()
	try = func() {
		m.through(func(n *simring.Node, ended func()) {
			n.Coord.StartWrite(n.KnownPlacement(), ms, cql.Quorum, cql.WriteSimple, func(err error) {
				w.Note("%+v: %v", in, err)
				written = written || err == nil
				ended()
			})
		}, func() {
			if !written {
				w.After(50*time.Millisecond, try)
				return
			}
			end(linearizable.Result{Applied: true}, w.Now().UnixNano())
			m.got.Writes++
			m.conditionals(key, in.To)
		})
	}
	try()
}
