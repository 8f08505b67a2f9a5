package mover_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// versioned is a row that goes through numbered versions. Each even version is a deletion.
type versioned struct {
	key []byte
	// dc, unless empty, is where its clients are. They use LOCAL_QUORUM.
	dc           string
	tried, acked int
}

// counted is a counter with the sums of its increments.
type counted struct{ tried, acked int64 }

// movingLoad is the clients of a ring that changes.
type movingLoad struct {
	*simring.MovingRing
	got      *simring.Tally
	rows     []*versioned
	counters [8]counted
}

func startLoad(c *simring.MovingRing, got *simring.Tally) *movingLoad {
	l, random := &movingLoad{MovingRing: c, got: got}, c.World.Rand()
	for i := range 120 {
		l.rows = append(l.rows, &versioned{key: simring.IntBytes(i), dc: append([]string{""}, c.Dcs...)[i%(1+len(c.Dcs))]})
		c.World.After(time.Duration(i)*10*time.Millisecond, func() { l.write(l.rows[i]) })
	}
	for at := time.Second; at < simring.Competing; at += time.Duration(random.IntN(80)) * time.Millisecond {
		c.World.After(at, func() {
			switch x, i, kind := l.rows[random.IntN(len(l.rows))], random.IntN(len(l.counters)), random.IntN(100); {
			case kind < 45:
				l.write(x)
			case kind < 75:
				l.read(x, false)
			case kind < 92:
				l.add(i)
			case kind < 96:
				l.count(i, false)
			default:
				c.Compact(c.Members[random.IntN(len(c.Members))])
			}
		})
	}
	c.Returned = l.writeOutdated
	return l
}

// writeOutdated lets a node write many rows if it has missed a step of a move.
func (l *movingLoad) writeOutdated(m *simring.Member) {
	if !slices.Contains(l.Serving(), m) || m.Machine.State().Epoch == l.Newest.Epoch {
		return
	}
	for range 20 {
		switch x := l.rows[l.World.Rand().IntN(len(l.rows))]; x.dc {
		case "":
			l.writeBy(m, cql.Quorum, x)
		case m.Self.DC:
			l.writeBy(m, cql.LocalQuorum, x)
		}
	}
}

// client picks a node in a data center, or anywhere, and the level for it. It returns nil if none takes clients.
func (l *movingLoad) client(dc string) (*simring.Member, cql.Consistency) {
	nodes := slices.DeleteFunc(l.Serving(), func(m *simring.Member) bool { return dc != "" && m.Self.DC != dc || m.Left && !l.Rough })
	if len(nodes) == 0 {
		return nil, 0
	}
	m := nodes[l.World.Rand().IntN(len(nodes))]
	if i := slices.IndexFunc(nodes, func(m *simring.Member) bool { return m.CutOff }); i >= 0 && l.World.Rand().IntN(4) == 0 {
		m = nodes[i] // it is the most likely to be outdated
	}
	if dc != "" {
		return m, cql.LocalQuorum
	}
	return m, cql.Quorum
}

// ok counts an operation, and reports whether it succeeded.
func (l *movingLoad) ok(err error, must bool, count *int) bool {
	if err == nil {
		*count++
	} else if l.got.Failed++; must {
		l.T.Errorf("at rest: %v", err)
	}
	return err == nil
}

func (l *movingLoad) write(x *versioned) {
	if m, cl := l.client(x.dc); m != nil {
		l.writeBy(m, cl, x)
	}
}

func (l *movingLoad) writeBy(m *simring.Member, cl cql.Consistency, x *versioned) {
	x.tried++
	v := x.tried
	var b request.Builder
	b.Reset(l.Deletions, x.key, token.Murmur3{}.Token(x.key))
	if b.Row([][]byte{simring.IntBytes(1)}); v%2 == 0 {
		b.DeleteRow(row.Deletion{Timestamp: int64(v), Local: l.World.Now().Unix()})
	} else {
		b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(v), Timestamp: int64(v), Local: row.NoLocal})
	}
	m.Coord.StartWrite(m.KnownPlacement(), []request.Mutation{b.Mutation()}, cl, cql.WriteSimple, func(err error) {
		if l.World.Note("%v writes %x=%d: %v", m, x.key, v, err); l.ok(err, false, &l.got.Writes) {
			x.acked = max(x.acked, v)
		}
	})
	// A read through another node right afterwards shows coordinators that disagree on the replicas.
	if len(l.Newest.Moves) > 0 && v%2 == 1 || slices.ContainsFunc(l.Nodes, func(n *simring.Node) bool { return n.CutOff }) && v > 1 {
		l.World.After(20*time.Millisecond, func() { l.read(x, false) })
	}
}

func (l *movingLoad) read(x *versioned, must bool) {
	m, cl := l.client(x.dc)
	if m == nil {
		return
	}
	least := x.acked
	rd := &request.Read{Table: l.Deletions, Keys: [][]byte{x.key}, Now: m.Host.Now().Unix()}
	m.Coord.StartRead(m.Life, m.KnownPlacement(), rd, cl, func(a *answer.Answer, err error) {
		if !l.ok(err, must, &l.got.Reads) {
			return
		}
		v := x.tried &^ 1 // without a row, the newest deletion is the best explanation
		if len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 && len(a.Partitions[0].Items[0].Row.Cells) > 0 {
			v = int(types.Int32(a.Partitions[0].Items[0].Row.Cells[0].Value))
		}
		if v < least {
			l.T.Errorf("%v read version %d of %x at %v after version %d was acknowledged", m, v, x.key, cl, least)
		}
	})
}

func (l *movingLoad) add(i int) {
	if m, cl := l.client(""); m != nil {
		var b request.Builder
		b.Reset(l.Ring.Counters, simring.IntBytes(i), token.Murmur3{}.Token(simring.IntBytes(i)))
		b.Row([][]byte{simring.IntBytes(1)})
		b.CounterDelta(3, 1, 1)
		l.counters[i].tried++
		m.Coord.StartCounter(m.KnownPlacement(), []request.Mutation{b.Mutation()}, cl, func(err error) {
			if l.World.Note("%v adds to %d: %v", m, i, err); l.ok(err, false, &l.got.Writes) {
				l.counters[i].acked++
			}
		})
	}
}

func (l *movingLoad) count(i int, must bool) {
	if m, cl := l.client(""); m != nil {
		least := l.counters[i].acked
		m.Total(simring.IntBytes(i), cl, func(v int64, err error) {
			if l.ok(err, must, &l.got.Reads) && (v < least || v > l.counters[i].tried) {
				l.T.Errorf("counter %d is %d, after %d acknowledged and %d tried increments", i, v, least, l.counters[i].tried)
			}
		})
	}
}

// check reads everything, and looks for rows on nodes that do not own them.
func (l *movingLoad) check() {
	for _, x := range l.rows {
		l.read(x, true)
	}
	for i := range l.counters {
		l.count(i, true)
	}
	l.Run(time.Second)
	for _, m := range slices.DeleteFunc(l.Serving(), func(m *simring.Member) bool { return m.Left }) {
		for _, t := range []*schema.Table{l.Table, l.Deletions, l.Ring.Counters} {
			all := request.Between(token.Range{End: token.Murmur3{}.Max()})
			err := m.Coord.ScanNode(m.Life, m.Self, t, []request.KeyRange{all}, coordinator.AskData, func(p *answer.Partition) error {
				if !ring.Has(m.KnownPlacement().Replicas(p.Token), m.Self.ID) {
					return fmt.Errorf("%v keeps partition %x of %s, which is not its own", m, p.Key, t.Name)
				}
				return nil
			})
			if err != nil {
				l.T.Error(err)
			}
		}
	}
}
