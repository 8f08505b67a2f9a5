package repair_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestRepair writes at ONE under faults and without hints, so that each replica misses writes. A repair, partly under
// the same faults, must make the replicas equal, keep acknowledged writes and not revive deleted rows. A second repair
// must find nothing.
func TestRepair(t *testing.T) {
	simring.Many(t, 20, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = repairs(t, seed) })
		return got
	})
}

func repairs(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.NewSick(t, seed, 3+int(seed%2), 2+int(seed/2%2))
	r.Hintless = true
	w := r.World
	random := w.Rand()
	w.Faults.Drop = random.Float64() * 0.05
	parts := make([]*simring.Partition, simring.PartitionsAll)
	for i := range parts {
		parts[i] = &simring.Partition{Key: simring.IntBytes(i)}
	}
	const length = 15 * time.Second
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(30)) * time.Millisecond {
		w.After(at, func() {
			if n := r.Nodes[random.IntN(len(r.Nodes))]; n.Host.Up() {
				n.Change(parts[random.IntN(len(parts))], cql.One, &got)
			}
		})
	}
	r.Trouble(length + 5*time.Second)
	rows := 1 + random.IntN(60)
	if random.IntN(2) == 0 { // while there is trouble and clients write
		startRepair(r.Nodes[random.IntN(len(r.Nodes))], length/2, rows)
	}
	r.Run(length + 5*time.Second)
	w.Heal()
	w.Faults.Drop = 0
	r.Fault(2, nil)
	r.Run(20 * time.Second)

	first := startRepair(r.Nodes[random.IntN(len(r.Nodes))], 0, rows)
	r.Run(5 * time.Minute)
	if !first.ended || first.err != nil {
		t.Errorf("seed %d: repair: %v, ended: %t", seed, first.err, first.ended)
	}
	expectEqual(r, parts)
	second := startRepair(r.Nodes[random.IntN(len(r.Nodes))], 0, rows)
	r.Run(5 * time.Minute)
	if !second.ended || second.err != nil || second.tally.Differing.Load() > 0 || second.tally.Sent.Load() > 0 {
		t.Errorf("seed %d: the second repair: %v, ended: %t, %d pieces differ", seed, second.err, second.ended, second.tally.Differing.Load())
	}
	got.Reads = int(first.tally.Elements.Load())
	r.Close()
	synctest.Wait()
	got.Trace = w.Trace()
	return got
}

// repairing is a repair under way.
type repairing struct {
	tally repair.Tally
	ended bool
	err   error
}

// startRepair starts a repair of the whole ring after a delay, in pieces of the given number of rows. If that number is a
// positive multiple of three, the repair is a sweep instead.
func startRepair(n *simring.Node, after time.Duration, rows int) *repairing {
	x := &repairing{}
	n.Ring.World.After(after, func() {
		if !n.Host.Up() {
			return
		}
		open := request.KeyBound{Open: true}
		coord, life := n.Coord, n.Life
		go func() {
			var err error
			if rows > 0 && rows%3 == 0 {
				whole := token.Union(token.Murmur3{}, token.Range{})[0]
				what := &repair.Sweep{Parts: []repair.Part{{Table: n.Ring.Table, Range: whole}}, Tally: &x.tally}
				err = what.Run(life, coord)
			} else {
				what := &repair.Repair{Table: n.Ring.Table, Range: request.KeyRange{Start: open, End: open}, Rows: rows, Tally: &x.tally}
				err = what.Run(life, coord)
			}
			if life.Err() == nil {
				x.err, x.ended = err, true
				n.Ring.World.Note("%v has repaired %d of %d pieces: %v", n.Host.Addr(), x.tally.Differing.Load(), x.tally.Pieces.Load(), err)
			}
		}()
	})
	return x
}

// expectEqual checks that all replicas are equal and that each row reflects the last acknowledged write or a later one.
func expectEqual(r *simring.Ring, parts []*simring.Partition) {
	now := r.World.Now()
	for _, p := range parts {
		rd := &request.Read{Table: r.Table, Keys: [][]byte{p.Key}, Now: now.Unix()}
		var first []byte
		for i, x := range r.Placement.Replicas(token.Murmur3{}.Token(p.Key)) {
			e := r.Nodes[x.ID[0]-1].Engine
			b, err := e.Answer(context.Background(), nil, rd)
			if err != nil {
				r.T.Fatal(err)
			}
			if i == 0 {
				first = b
				holds(r, e, rd, p)
			} else if !bytes.Equal(b, first) {
				r.T.Errorf("%v has something else of partition %x", x.Internode, p.Key)
			}
		}
	}
}

// holds checks that a replica has the writes of a partition.
func holds(r *simring.Ring, e *storage.Engine, rd *request.Read, p *simring.Partition) {
	it, err := e.Read(context.Background(), rd)
	if err != nil {
		r.T.Fatal(err)
	}
	it = row.LiveFilter(it, r.Table, rd.Now)
	defer it.Close()
	var found [simring.RowsEach]simring.Content
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			c := &x.Cells[0]
			v := simring.Content{Value: int(binary.BigEndian.Uint32(c.Value))}
			if c.TTL > 0 {
				v.Expires = c.Local
			}
			found[binary.BigEndian.Uint32(x.Clustering[0])] = v
		}
	}
	if err := it.Err(); err != nil {
		r.T.Fatal(err)
	}
	for i, v := range found {
		if !simring.Possible(p.Rows[i], func(c simring.Content) bool { return c == v }, r.World.Now().Sub(simulator.Start), rd.Now, rd.Now) {
			r.T.Errorf("row %x %d is %+v after the repair", p.Key, i, v)
		}
	}
}
