package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// content is what a row holds: nothing when it was deleted or is expired.
type content struct {
	value   int
	expires int64 // the second at which the row expires; 0 for never
}

// change is the effect of a write on one row.
type change struct {
	content
	acked time.Duration // math.MaxInt64 unless the write was acknowledged
}

// at returns what the row holds at a time in seconds.
func (c *change) at(now int64) content {
	if c.expires != 0 && c.expires <= now {
		return content{}
	}
	return c.content
}

// partition is a partition of rows and what was done to them, in the order of the timestamps.
type partition struct {
	key    []byte
	micros int64 // the last timestamp
	rows   [rowsEach][]*change
}

const (
	rowsEach      = 30
	partitionsAll = 6
)

// TestRows inserts, expires and deletes rows, slices and partitions at QUORUM, and reads them with filters, limits and
// pages, while nodes crash, pause and lose messages. Each row, or its absence, must reflect the last acknowledged write
// before the read, or a later one.
func TestRows(t *testing.T) {
	many(t, 15, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) { got = rows(t, seed) })
		return got
	})
}

func rows(t *testing.T, seed uint64) (got tally) {
	r := newSickRing(t, seed, 3+2*int(seed%3), 1+int(seed/3%3))
	w := r.world
	random := w.Rand()
	w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.05, random.Float64()*0.05
	parts := make([]*partition, partitionsAll)
	for i := range parts {
		parts[i] = &partition{key: intBytes(i)}
	}
	const length = 20 * time.Second
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(30)) * time.Millisecond {
		w.After(at, func() {
			n, p := r.nodes[random.IntN(len(r.nodes))], parts[random.IntN(len(parts))]
			switch {
			case !n.host.Up():
			case random.IntN(3) > 0:
				n.change(p, cql.Quorum, &got)
			default:
				n.scan(parts, &got)
			}
		})
	}
	r.trouble(length)
	r.run(length + 20*time.Second)
	w.Faults.Drop = 0
	r.run(stuckAfter)
	r.close()
	synctest.Wait()
	got.trace = w.Trace()
	return got
}

// run advances the simulation by d and lets blocked goroutines run after each event.
func (r *testRing) run(d time.Duration) {
	r.world.RunUntil(d, func() bool {
		synctest.Wait()
		return false
	})
}

// change inserts a row, or deletes one, some, or all of a partition.
func (n *node) change(p *partition, cl cql.Consistency, got *tally) {
	w := n.ring.world
	random, now := w.Rand(), w.Now()
	p.micros = max(p.micros+1, now.UnixMicro())
	at := p.micros
	gone := row.Deletion{Timestamp: at, Local: now.Unix()}
	var b request.Builder
	b.Reset(n.ring.table, p.key, token.Murmur3{}.Token(p.key))
	first := random.IntN(rowsEach)
	last := first
	c := change{acked: math.MaxInt64}
	switch kind := random.IntN(20); {
	case kind == 0:
		b.DeletePartition(gone)
		first, last = 0, rowsEach-1
	case kind < 3:
		last = min(first+random.IntN(8), rowsEach-1)
		b.DeleteRange(row.Slice{
			Start: row.Bound{Values: [][]byte{intBytes(first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{intBytes(last)}, Inclusive: true},
		}, gone)
	case kind < 6:
		b.Row([][]byte{intBytes(first)})
		b.DeleteRow(gone)
	default:
		c.value = 1 + random.IntN(3) // so that the same is often written again
		cell := row.Cell{Column: 3, Value: intBytes(c.value), Timestamp: at, Local: row.NoLocal}
		if kind < 12 {
			cell.TTL = int32(1 + random.IntN(5))
			cell.Local = now.Unix() + int64(cell.TTL)
			c.expires = cell.Local
		}
		b.Row([][]byte{intBytes(first)})
		b.Cell(cell)
	}
	for i := first; i <= last; i++ {
		p.rows[i] = append(p.rows[i], &c)
	}
	n.coord.StartWrite(n.ring.placement, []request.Mutation{b.Mutation()}, cl, cql.WriteSimple, func(err error) {
		w.Note("change %x %d-%d to %d, expires %d: %v", p.key, first, last, c.value, c.expires, err)
		if err != nil {
			got.failed++
			return
		}
		got.writes++
		c.acked = w.Now().Sub(simulator.Start)
	})
}

// scan reads some partitions, slices of them or the whole table in pages, and checks the result.
func (n *node) scan(parts []*partition, got *tally) {
	w := n.ring.world
	random := w.Rand()
	rd := request.Read{Table: n.ring.table, Now: w.Now().Unix()}
	first, last, limit := 0, rowsEach-1, 0
	if random.IntN(3) == 0 {
		open := request.KeyBound{Open: true}
		rd.Range = request.KeyRange{Start: open, End: open}
	} else {
		if parts = parts[random.IntN(len(parts)):]; random.IntN(3) > 0 {
			parts = parts[:1]
		}
		for _, p := range parts {
			rd.Keys = append(rd.Keys, p.key)
		}
		if random.IntN(2) == 0 {
			first = random.IntN(rowsEach)
			last = first + random.IntN(rowsEach-first)
			rd.Slices = []row.Slice{{
				Start: row.Bound{Values: [][]byte{intBytes(first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{intBytes(last)}, Inclusive: true},
			}}
		}
		rd.Reversed = random.IntN(3) == 0
	}
	if random.IntN(3) > 0 {
		limit = 1 + random.IntN(7)
	}
	if random.IntN(3) == 0 {
		rd.PartitionLimit = 1 + random.IntN(5)
	}
	wanted := func(content) bool { return true }
	if random.IntN(2) == 0 {
		wanted = n.filter(&rd, 1+random.IntN(3), 1+random.IntN(3))
	}
	began := w.Now().Sub(simulator.Start)
	go func() {
		found, err := n.pages(rd, limit)
		if n.life.Err() != nil {
			return
		}
		w.Note("read %v from %d to %d, %d a page: %v, %v", rd.Keys, first, last, limit, found, err)
		if err != nil {
			if _, ok := errors.AsType[*cql.Error](err); !ok {
				n.ring.t.Errorf("read: %v", err)
			}
			got.failed++
			return
		}
		got.reads++
		for _, p := range parts {
			left := rd.PartitionLimit
			for i := range last - first + 1 {
				c := first + i
				if rd.Reversed {
					c = last - i
				}
				v, given := found[[2]int{int(binary.BigEndian.Uint32(p.key)), c}]
				may := func(x content) bool { return x == v }
				if !given {
					may = func(x content) bool { return x == content{} || !wanted(x) }
				}
				if given && !wanted(v) || !possible(p.rows[c], may, began, rd.Now, w.Now().Unix()) {
					n.ring.t.Errorf("%v: row %x %d was %+v in a read that began at %v, %d a page: %+v", n.host.Addr(), p.key, c, v, began, limit, rd)
				}
				if left--; given && left == 0 {
					break // the rest was not asked for
				} else if !given {
					left++
				}
			}
		}
	}()
}

// filter restricts rd to values from lo to hi, using two terms, so that the coordinator must filter again. It returns
// the same condition as a function.
func (n *node) filter(rd *request.Read, lo, hi int) func(content) bool {
	v := n.ring.table.ByName["v"]
	rd.Filter = []request.Filter{{Column: v, Op: request.OpGE, Value: intBytes(lo)}, {Column: v, Op: request.OpLE, Value: intBytes(hi)}}
	return func(c content) bool { return c.value >= lo && c.value <= hi }
}

// possible reports whether may accepts a state of the row that the read could have seen: that after the last
// acknowledged change before the read, or after a later change.
func possible(changes []*change, may func(content) bool, began time.Duration, from, to int64) bool {
	for _, c := range slices.Backward(changes) {
		if may(c.at(from)) || may(c.at(to)) {
			return true
		}
		if c.acked < began {
			return false
		}
	}
	return may(content{})
}

// fuse is a context that fails a read which polls it without end. Such a loop may never let virtual time pass.
type fuse struct {
	context.Context
	t     testing.TB
	polls atomic.Int64
}

func (f *fuse) Err() error {
	const limit = 5000
	polls := f.polls.Add(1)
	if polls == limit {
		f.t.Error("a read loops without end")
	}
	if polls >= limit {
		return context.Canceled
	}
	return f.Context.Err()
}

// stuckAfter is the time after which a page counts as stuck. A whole read may take longer: each page can wait for a silent replica.
const stuckAfter = time.Minute

// pages reads all that rd asks for, limit rows at a time.
func (n *node) pages(rd request.Read, limit int) (map[[2]int]content, error) {
	found := map[[2]int]content{}
	inPartition := map[int]int{} // how many rows were found
	ctx := &fuse{Context: n.life, t: n.ring.t}
	var ended atomic.Int64 // the number of pages
	defer ended.Add(1)
	for page := int64(0); ; page = ended.Add(1) {
		n.host.AfterFunc(stuckAfter, func() {
			if ended.Load() == page {
				n.ring.t.Errorf("a page has not ended after %v", stuckAfter)
			}
		})
		one := rd
		one.RowLimit, one.Now = limit, n.host.Now().Unix()
		it, err := n.coord.Read(ctx, n.ring.placement, &one, cql.Quorum)
		if err != nil {
			return nil, err
		}
		it = row.LiveFilter(it, one.Table, one.Now)
		count := 0
		for (limit == 0 || count < limit) && it.NextPartition() {
			k := int(binary.BigEndian.Uint32(it.Key()))
			for (limit == 0 || count < limit) && (rd.PartitionLimit == 0 || inPartition[k] < rd.PartitionLimit) {
				r := it.NextRow()
				if r == nil {
					break
				}
				count++
				inPartition[k]++
				c := int(binary.BigEndian.Uint32(r.Clustering[0]))
				if _, twice := found[[2]int{k, c}]; twice {
					n.ring.t.Errorf("row %d %d was given twice", k, c)
					it.Close()
					return nil, errors.New("a row came twice") // the read might never end
				}
				cell := &r.Cells[0]
				v := content{value: int(binary.BigEndian.Uint32(cell.Value))}
				if cell.TTL > 0 {
					v.expires = cell.Local
				}
				found[[2]int{k, c}] = v
				rd.After = &request.Position{Key: intBytes(k), Clustering: [][]byte{intBytes(c)}}
				if inPartition[k] == rd.PartitionLimit {
					rd.After.Clustering = nil
				}
			}
		}
		err = it.Err()
		it.Close()
		if err != nil || limit == 0 || count < limit {
			return found, err
		}
	}
}
