package feed_test

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cql"
)

// cell names a row of the table, or a partition's static column.
type cell struct{ key, row int }

// consumer keeps a copy of the table, and judges each message by the writes that clients have made.
type consumer struct {
	*fed
	seen map[string]int
	// fences says that the sink refuses a runner once another one has connected, as Kafka does. Otherwise the consumer silently drops each
	// message that is older than one that it has had.
	fences    bool
	opened    int
	term, seq uint64
	downUntil time.Time
	// slow is the longest time that a batch takes.
	slow time.Duration
	sinkLimits
	// keyed, unless nil, takes the rows in place of this consumer.
	keyed keyedCopy
	// canDie says that a node may die for good, with writes that only it has.
	canDie bool

	changes map[int][]*fedWrite
	rows    map[cell]int64
	// least holds, for each row, the lowest timestamp that explains what the consumer has been told of it.
	least map[cell]int64
	// resolved is the time of the newest mark, and complete is that of the newest one of the level ALL.
	resolved, complete time.Time
	// expired is the time up to which the newest mark covers the expiries.
	expired int64
}

func newConsumer(f *fed, seen map[string]int) *consumer {
	random := f.World.Rand()
	return &consumer{
		fed: f, seen: seen, fences: random.IntN(2) == 0, slow: []time.Duration{5 * time.Millisecond, 300 * time.Millisecond}[random.IntN(2)], canDie: f.Mortal,
		changes: map[int][]*fedWrite{}, rows: map[cell]int64{}, least: map[cell]int64{},
	}
}

// message is a message in the envelope "json".
type message struct {
	Op            envelope.Op
	Before, After struct{ K, C, V, S int }
	Range         struct{ Start, End bound }
	Resolved      time.Time
	Level         string
	Expired       int64
	Source        struct {
		Term, Seq uint64
		Static    bool
	}
}

type bound struct {
	Key       struct{ C *int }
	Inclusive bool
}

// admits reports whether a row lies on the inner side of a bound. That side is +1 for a start, and -1 for an end.
func (b bound) admits(row, side int) bool {
	return b.Key.C == nil || (row-*b.Key.C)*side > 0 || row == *b.Key.C && b.Inclusive
}

func (c *consumer) take(sent *envelope.Message) {
	var m message
	value := sent.Value
	if err := json.Unmarshal(value, &m); err != nil {
		c.T.Fatalf("%s: %v", value, err)
	}
	if !c.fences && (m.Source.Term < c.term || m.Source.Term == c.term && m.Source.Seq <= c.seq) {
		c.seen["messages that the consumer has dropped"]++
		return
	}
	if c.term != m.Source.Term {
		c.seen["runners"]++
	}
	c.World.Note("the consumer gets %s", value)
	c.term, c.seq = m.Source.Term, m.Source.Seq
	c.seen["messages "+string(m.Op)+" "+m.Level]++
	if c.keyed != nil && m.Op != envelope.Resolved {
		c.keyed.take(sent)
		return
	}
	at, v := cell{m.After.K + m.Before.K, m.After.C + m.Before.C}, int64(m.After.V+m.After.S)
	if m.Source.Static {
		at.row = static
	}
	switch m.Op {
	case envelope.Resolved:
		c.checkMark(&m)
	case envelope.Range, envelope.Truncated:
		maps.DeleteFunc(c.rows, func(x cell, _ int64) bool {
			if m.Op == envelope.Truncated {
				return x.row == static == m.Source.Static
			}
			return x.key == at.key && x.row != static && m.Range.Start.admits(x.row, 1) && m.Range.End.admits(x.row, -1)
		})
	case envelope.Deleted:
		c.advance(at, c.deletionFrom(at, c.least[at]), value)
		delete(c.rows, at)
	default:
		c.advance(at, v, value)
		c.rows[at] = v
	}
}

// deletionFrom returns the lowest timestamp from the given one on that explains a missing row, or -1 if there is none.
func (c *consumer) deletionFrom(at cell, from int64) int64 {
	if from == 0 {
		return 0
	}
	least := int64(math.MaxInt64)
	for _, x := range c.changes[at.key] {
		if x.deletes && x.covers(at) && x.timestamp >= from {
			least = min(least, x.timestamp)
		}
	}
	if least == math.MaxInt64 {
		return -1
	}
	return least
}

// advance notes the timestamp that explains a message, which must not go back. After a purge, a delayed write can bring a row back.
func (c *consumer) advance(at cell, timestamp int64, value []byte) {
	if timestamp < c.least[at] && !c.purges {
		c.T.Errorf("row %v goes back from the timestamp %d: %s", at, c.least[at], value)
	}
	c.least[at] = max(c.least[at], timestamp)
}

// checkMark checks that each row reflects the writes that were acknowledged before a mark.
func (c *consumer) checkMark(m *message) {
	c.resolved, c.expired = m.Resolved, m.Expired
	if c.got.Reads++; m.Level == "ALL" {
		c.complete = m.Resolved
	}
	if c.forgets {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(c.changes)) {
		for _, x := range c.changes[key] {
			if x.acked.IsZero() || !x.acked.Before(m.Resolved) || x.level == cql.LocalOne && (m.Level != "ALL" || c.canDie) {
				continue
			}
			for at := (cell{key, x.first}); at.row <= x.last; at.row++ {
				if v, live := c.rows[at]; live && v < x.timestamp && !c.purges || !live && c.deletionFrom(at, x.timestamp) < 0 {
					c.T.Errorf("at the mark %v of the level %s, row %v has %d and lacks %+v", m.Resolved, m.Level, at, v, *x)
				}
			}
		}
	}
}
