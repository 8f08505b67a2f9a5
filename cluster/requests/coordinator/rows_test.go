package coordinator_test

import (
	"context"
	"encoding/binary"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestRows inserts, expires and deletes rows, slices and partitions at QUORUM, and reads them with filters, limits and
// pages, while nodes crash, pause and lose messages. Each row, or its absence, must reflect the last acknowledged write
// before the read, or a later one.
func TestRows(t *testing.T) {
	simring.Many(t, 15, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = rows(t, seed) })
		return got
	})
}

func rows(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.NewSick(t, seed, 3+2*int(seed%3), 1+int(seed/3%3))
	w := r.World
	random := w.Rand()
	w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.05, random.Float64()*0.05
	parts := make([]*simring.Partition, simring.PartitionsAll)
	for i := range parts {
		parts[i] = &simring.Partition{Key: simring.IntBytes(i)}
	}
	const length = 20 * time.Second
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(30)) * time.Millisecond {
		w.After(at, func() {
			n, p := r.Nodes[random.IntN(len(r.Nodes))], parts[random.IntN(len(parts))]
			switch {
			case !n.Host.Up():
			case random.IntN(3) > 0:
				n.Change(p, cql.Quorum, &got)
			default:
				scanRows(n, parts, &got)
			}
		})
	}
	r.Trouble(length)
	r.Run(length + 20*time.Second)
	w.Faults.Drop = 0
	r.Run(stuckAfter)
	r.Close()
	synctest.Wait()
	got.Trace = w.Trace()
	return got
}

// scanRows reads some partitions, slices of them or the whole table in pages, and checks the result.
func scanRows(n *simring.Node, parts []*simring.Partition, got *simring.Tally) {
	w := n.Ring.World
	random := w.Rand()
	rd := request.Read{Table: n.Ring.Table, Now: w.Now().Unix()}
	first, last, limit := 0, simring.RowsEach-1, 0
	if random.IntN(3) == 0 {
		open := request.KeyBound{Open: true}
		rd.Range = request.KeyRange{Start: open, End: open}
	} else {
		if parts = parts[random.IntN(len(parts)):]; random.IntN(3) > 0 {
			parts = parts[:1]
		}
		for _, p := range parts {
			rd.Keys = append(rd.Keys, p.Key)
		}
		if random.IntN(2) == 0 {
			first = random.IntN(simring.RowsEach)
			last = first + random.IntN(simring.RowsEach-first)
			rd.Slices = []row.Slice{{
				Start: row.Bound{Values: [][]byte{simring.IntBytes(first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{simring.IntBytes(last)}, Inclusive: true},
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
	wanted := func(simring.Content) bool { return true }
	if random.IntN(2) == 0 {
		wanted = filterRows(n, &rd, 1+random.IntN(3), 1+random.IntN(3))
	}
	began := w.Now().Sub(simulator.Start)
	go func() {
		found, err := readPages(n, rd, limit)
		if n.Life.Err() != nil {
			return
		}
		w.Note("read %v from %d to %d, %d a page: %v, %v", rd.Keys, first, last, limit, found, err)
		if err != nil {
			if _, ok := errors.AsType[*cql.Error](err); !ok {
				n.Ring.T.Errorf("read: %v", err)
			}
			got.Failed++
			return
		}
		got.Reads++
		for _, p := range parts {
			left := rd.PartitionLimit
			for i := range last - first + 1 {
				c := first + i
				if rd.Reversed {
					c = last - i
				}
				v, given := found[[2]int{int(binary.BigEndian.Uint32(p.Key)), c}]
				may := func(x simring.Content) bool { return x == v }
				if !given {
					may = func(x simring.Content) bool { return x == simring.Content{} || !wanted(x) }
				}
				if given && !wanted(v) || !simring.Possible(p.Rows[c], may, began, rd.Now, w.Now().Unix()) {
					n.Ring.T.Errorf("%v: row %x %d was %+v in a read that began at %v, %d a page: %+v", n.Host.Addr(), p.Key, c, v, began, limit, rd)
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

// filterRows restricts rd to values from lo to hi, using two terms, so that the coordinator must filter again. It returns
// the same condition as a function.
func filterRows(n *simring.Node, rd *request.Read, lo, hi int) func(simring.Content) bool {
	v := n.Ring.Table.ByName["v"]
	rd.Filter = []request.Filter{{Column: v, Op: request.OpGE, Value: simring.IntBytes(lo)}, {Column: v, Op: request.OpLE, Value: simring.IntBytes(hi)}}
	return func(c simring.Content) bool { return c.Value >= lo && c.Value <= hi }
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

// readPages reads all that rd asks for, limit rows at a time.
func readPages(n *simring.Node, rd request.Read, limit int) (map[[2]int]simring.Content, error) {
	found := map[[2]int]simring.Content{}
	inPartition := map[int]int{} // how many rows were found
	ctx := &fuse{Context: n.Life, t: n.Ring.T}
	var ended atomic.Int64 // the number of pages
	defer ended.Add(1)
	for page := int64(0); ; page = ended.Add(1) {
		n.Host.AfterFunc(stuckAfter, func() {
			if ended.Load() == page {
				n.Ring.T.Errorf("a page has not ended after %v", stuckAfter)
			}
		})
		one := rd
		one.RowLimit, one.Now = limit, n.Host.Now().Unix()
		it, err := n.Coord.Read(ctx, n.Ring.Placement, &one, cql.Quorum)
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
					n.Ring.T.Errorf("row %d %d was given twice", k, c)
					it.Close()
					return nil, errors.New("a row came twice") // the read might never end
				}
				cell := &r.Cells[0]
				v := simring.Content{Value: int(binary.BigEndian.Uint32(cell.Value))}
				if cell.TTL > 0 {
					v.Expires = cell.Local
				}
				found[[2]int{k, c}] = v
				rd.After = &request.Position{Key: simring.IntBytes(k), Clustering: [][]byte{simring.IntBytes(c)}}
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
