package replica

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
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestRepair writes at ONE under faults and without hints, so that each replica misses writes. A repair, partly under
// the same faults, must make the replicas equal, keep acknowledged writes and not revive deleted rows. A second repair
// must find nothing.
func TestRepair(t *testing.T) {
	many(t, 20, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) { got = repairs(t, seed) })
		return got
	})
}

func repairs(t *testing.T, seed uint64) (got tally) {
	r := newSickRing(t, seed, 3+int(seed%2), 2+int(seed/2%2))
	r.hintless = true
	w := r.world
	random := w.Rand()
	w.Faults.Drop = random.Float64() * 0.05
	parts := make([]*partition, partitionsAll)
	for i := range parts {
		parts[i] = &partition{key: intBytes(i)}
	}
	const length = 15 * time.Second
	for at := time.Duration(0); at < length; at += time.Duration(random.IntN(30)) * time.Millisecond {
		w.After(at, func() {
			if n := r.nodes[random.IntN(len(r.nodes))]; n.host.Up() {
				n.change(parts[random.IntN(len(parts))], cql.One, &got)
			}
		})
	}
	r.trouble(length + 5*time.Second)
	rows := 1 + random.IntN(60)
	if random.IntN(2) == 0 { // while there is trouble and clients write
		r.nodes[random.IntN(len(r.nodes))].repair(length/2, rows)
	}
	r.run(length + 5*time.Second)
	w.Heal()
	w.Faults.Drop = 0
	r.fault(2, nil)
	r.run(20 * time.Second)

	first := r.nodes[random.IntN(len(r.nodes))].repair(0, rows)
	r.run(5 * time.Minute)
	if !first.ended || first.err != nil {
		t.Errorf("seed %d: repair: %v, ended: %t", seed, first.err, first.ended)
	}
	r.equal(parts)
	second := r.nodes[random.IntN(len(r.nodes))].repair(0, rows)
	r.run(5 * time.Minute)
	if !second.ended || second.err != nil || second.tally.Differing.Load() > 0 || second.tally.Sent.Load() > 0 {
		t.Errorf("seed %d: the second repair: %v, ended: %t, %d pieces differ", seed, second.err, second.ended, second.tally.Differing.Load())
	}
	got.reads = int(first.tally.Elements.Load())
	r.close()
	synctest.Wait()
	got.trace = w.Trace()
	return got
}

// repairing is a repair under way.
type repairing struct {
	tally repair.Tally
	ended bool
	err   error
}

// repair starts a repair of the whole ring after a delay, in pieces of the given number of rows. If that number is a
// positive multiple of three, the repair is a sweep instead.
func (n *node) repair(after time.Duration, rows int) *repairing {
	x := &repairing{}
	n.ring.world.After(after, func() {
		if !n.host.Up() {
			return
		}
		open := request.KeyBound{Open: true}
		coord, life := n.coord, n.life
		go func() {
			var err error
			if rows > 0 && rows%3 == 0 {
				whole := token.Union(token.Murmur3{}, token.Range{})[0]
				what := &repair.Sweep{Parts: []repair.Part{{Table: n.ring.table, Range: whole}}, Tally: &x.tally}
				err = what.Run(life, coord)
			} else {
				what := &repair.Repair{Table: n.ring.table, Range: request.KeyRange{Start: open, End: open}, Rows: rows, Tally: &x.tally}
				err = what.Run(life, coord)
			}
			if life.Err() == nil {
				x.err, x.ended = err, true
				n.ring.world.Note("%v has repaired %d of %d pieces: %v", n.host.Addr(), x.tally.Differing.Load(), x.tally.Pieces.Load(), err)
			}
		}()
	})
	return x
}

// equal checks that all replicas are equal and that each row reflects the last acknowledged write or a later one.
func (r *testRing) equal(parts []*partition) {
	now := r.world.Now()
	for _, p := range parts {
		rd := &request.Read{Table: r.table, Keys: [][]byte{p.key}, Now: now.Unix()}
		var first []byte
		for i, x := range r.placement.Replicas(token.Murmur3{}.Token(p.key)) {
			e := r.nodes[x.ID[0]-1].engine
			b, err := e.Answer(context.Background(), nil, rd)
			if err != nil {
				r.t.Fatal(err)
			}
			if i == 0 {
				first = b
				r.holds(e, rd, p)
			} else if !bytes.Equal(b, first) {
				r.t.Errorf("%v has something else of partition %x", x.Internode, p.key)
			}
		}
	}
}

// holds checks that a replica has the writes of a partition.
func (r *testRing) holds(e *storage.Engine, rd *request.Read, p *partition) {
	it, err := e.Read(context.Background(), rd)
	if err != nil {
		r.t.Fatal(err)
	}
	it = row.LiveFilter(it, r.table, rd.Now)
	defer it.Close()
	var found [rowsEach]content
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			c := &x.Cells[0]
			v := content{value: int(binary.BigEndian.Uint32(c.Value))}
			if c.TTL > 0 {
				v.expires = c.Local
			}
			found[binary.BigEndian.Uint32(x.Clustering[0])] = v
		}
	}
	if err := it.Err(); err != nil {
		r.t.Fatal(err)
	}
	for i, v := range found {
		if !possible(p.rows[i], func(c content) bool { return c == v }, r.world.Now().Sub(simulator.Start), rd.Now, rd.Now) {
			r.t.Errorf("row %x %d is %+v after the repair", p.key, i, v)
		}
	}
}
