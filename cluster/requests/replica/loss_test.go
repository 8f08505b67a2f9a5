package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// TestRepairOfLoss applies random writes and deletions. One replica loses one in twenty of them, or a whole SSTable. A
// repair must make the replicas equal and send little more than was lost. A second repair must send nothing, even after
// tombstones were purged, and deleted rows must stay deleted.
func TestRepairOfLoss(t *testing.T) {
	many(t, 10, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) { got = losses(t, seed) })
		return got
	})
}

const (
	// lossPartitions is how many partitions there are, lossWrites how many writes and deletions.
	lossPartitions = 60
	lossWrites     = 2500
	// lossGrace is the table's gc_grace_seconds.
	lossGrace = 3600
)

// lost is a write that a replica does not have.
type lost struct {
	p           *partition
	first, last int
	c           *change
	size        int
}

func losses(t *testing.T, seed uint64) (got tally) {
	table := testTable(1, types.TBlob)
	table.Options.GCGraceSeconds = lossGrace
	r := newRingOf(t, seed, 3+int(seed%2), 2+int(seed/2%2), table)
	r.hintless = true
	for _, n := range r.nodes {
		n.rest()
	}
	random := r.world.Rand()
	victim := r.nodes[random.IntN(len(r.nodes))]
	onDisk := seed%3 == 0 // the victim loses a table on disk
	parts := make([]*partition, lossPartitions)
	for i := range parts {
		parts[i] = &partition{key: intBytes(i)}
	}
	var missing, inTable []lost
	const tables = 5
	doomed := random.IntN(tables)
	for i := range lossWrites {
		m, w := r.random(parts[random.IntN(len(parts))])
		for _, x := range r.placement.Replicas(m.Token) {
			n := r.nodes[x.ID[0]-1]
			if n == victim {
				if onDisk && i*tables/lossWrites == doomed {
					inTable = append(inTable, w)
				} else if !onDisk && random.IntN(20) == 0 {
					missing = append(missing, w)
					continue
				}
			}
			if err := unsynced.Wait(n.replica.Apply([]request.Mutation{m})); err != nil {
				t.Fatal(err)
			}
		}
		if (i+1)%(lossWrites/tables) == 0 {
			for _, n := range r.nodes {
				if err := n.engine.Flush(t.Context(), table.ID); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	if onDisk {
		missing = inTable
		victim.loseTable(doomed)
	}
	difference := 0
	for _, p := range parts {
		difference += r.difference(p, victim)
	}
	for _, l := range missing {
		if l.c.value == 0 {
			difference += l.size
		}
	}

	first := r.repairAll()
	r.equal(parts)
	rows, names := first.Fetched.Load()+first.Sent.Load(), first.Compared.Load()
	t.Logf("seed %d: %d writes were lost, and replicas differ in %d bytes: %d bytes of rows travelled and %d of names", seed, len(missing), difference, rows, names)
	if rows+names > 2*int64(max(difference, 4<<10)) { // the digests travel even if little differs
		t.Errorf("seed %d: too much has travelled", seed)
	}
	again := func(when string) {
		if second := r.repairAll(); second.Differing.Load()+second.Fetched.Load()+second.Sent.Load() > 0 {
			t.Errorf("seed %d: %s a repair fetches %d bytes and sends %d", seed, when, second.Fetched.Load(), second.Sent.Load())
		}
	}
	again("at once")

	r.run(2 * lossGrace * time.Second)
	for _, n := range r.nodes {
		if random.IntN(2) == 0 { // the others still have the old deletions
			n.restart()
			if err := n.engine.Compactions().Major(t.Context(), table.ID, false); err != nil {
				t.Fatal(err)
			}
		}
	}
	again("after deletions were purged")
	for _, p := range parts {
		rd := &request.Read{Table: table, Keys: [][]byte{p.key}, Now: r.world.Now().Unix()}
		for _, x := range r.placement.Replicas(token.Murmur3{}.Token(p.key)) {
			r.holds(r.nodes[x.ID[0]-1].engine, rd, p)
		}
	}
	got.writes, got.reads = lossWrites-len(missing), int(first.Elements.Load())
	r.close()
	synctest.Wait()
	got.trace = r.world.Trace()
	return got
}

// random makes a write or deletion of a partition, which counts as acknowledged.
func (r *testRing) random(p *partition) (request.Mutation, lost) {
	random, now := r.world.Rand(), r.world.Now()
	p.micros = max(p.micros+1, now.UnixMicro())
	gone := row.Deletion{Timestamp: p.micros, Local: now.Unix()}
	var b request.Builder
	b.Reset(r.table, p.key, token.Murmur3{}.Token(p.key))
	l := lost{p: p, first: random.IntN(rowsEach), c: &change{}}
	l.last = l.first
	switch kind := random.IntN(200); {
	case kind == 0:
		b.DeletePartition(gone)
		l.first, l.last = 0, rowsEach-1
	case kind < 10:
		l.last = min(l.first+random.IntN(8), rowsEach-1)
		b.DeleteRange(row.Slice{
			Start: row.Bound{Values: [][]byte{intBytes(l.first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{intBytes(l.last)}, Inclusive: true},
		}, gone)
	case kind < 40:
		b.Row([][]byte{intBytes(l.first)})
		b.DeleteRow(gone)
	default:
		l.c.value = 1 + random.IntN(1e6)
		b.Row([][]byte{intBytes(l.first)})
		value := append(binary.BigEndian.AppendUint32(nil, uint32(l.c.value)), bytes.Repeat([]byte{byte(l.c.value)}, 100+random.IntN(400))...)
		b.Cell(row.Cell{Column: 3, Value: value, Timestamp: p.micros, Local: row.NoLocal})
	}
	for i := l.first; i <= l.last; i++ {
		p.rows[i] = append(p.rows[i], l.c)
	}
	m := b.Mutation()
	l.size = len(request.EncodeMutations(nil, []request.Mutation{m}))
	return m, l
}

// loseTable deletes one of the node's SSTables. at counts from the oldest.
func (n *node) loseTable(at int) {
	t := n.ring.t
	live, err := n.engine.Live(n.ring.table.ID)
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(live.Files, func(a, b *table.File) int {
		x, y := a.Descriptor().ID, b.Descriptor().ID // decimal numbers
		return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
	})
	f := live.Files[at]
	dir, name := f.Dir(), f.Descriptor().String()
	live.Release()
	n.stop()
	fs := n.host.FS()
	files, err := fs.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	removed := 0
	for _, x := range files {
		if strings.HasPrefix(x, name) {
			removed++
			if err := fs.Remove(path.Join(dir, x)); err != nil {
				t.Fatal(err)
			}
		}
	}
	mark, err := fs.Create(path.Join(dir, "restored"))
	if err != nil || removed == 0 {
		t.Fatalf("%d files of %s were removed: %v", removed, name, err)
	}
	if err := mark.Close(); err != nil {
		t.Fatal(err)
	}
	n.start()
	n.rest()
}

// rest disables background compaction, so that a seed always gives the same SSTables.
func (n *node) rest() { n.engine.Compactions().SetAuto(n.ring.table.ID, false) }

// difference returns by how many bytes a partition differs between one replica and the others.
func (r *testRing) difference(p *partition, of *node) (size int) {
	var contents []map[string]int
	at := -1
	for _, x := range r.placement.Replicas(token.Murmur3{}.Token(p.key)) {
		n := r.nodes[x.ID[0]-1]
		if n == of {
			at = len(contents)
		}
		contents = append(contents, n.contents(p))
	}
	if at < 0 {
		return 0
	}
	other := contents[(at+1)%len(contents)]
	for row, n := range contents[at] {
		if _, both := other[row]; !both {
			size += n
		}
	}
	for row, n := range other {
		if _, both := contents[at][row]; !both {
			size += n
		}
	}
	return size
}

// contents returns the rows that a node has of a partition, and their sizes.
func (n *node) contents(p *partition) map[string]int {
	it, err := n.engine.Read(context.Background(), &request.Read{Table: n.ring.table, Keys: [][]byte{p.key}, Now: n.ring.world.Now().Unix()})
	if err != nil {
		n.ring.t.Fatal(err)
	}
	defer it.Close()
	out := map[string]int{}
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			b := fmt.Append(nil, x.Clustering[0], x.Deletion)
			size := len(p.key) + len(x.Clustering[0])
			for _, c := range x.Cells {
				b = fmt.Append(b, c.Timestamp, c.Value)
				size += 8 + len(c.Value)
			}
			out[string(b)] = size
		}
	}
	if err := it.Err(); err != nil {
		n.ring.t.Fatal(err)
	}
	return out
}

// stop shuts the node down cleanly; restart starts it again.
func (n *node) stop() {
	n.end()
	if err := n.engine.Close(); err != nil {
		n.ring.t.Fatal(err)
	}
}

func (n *node) restart() {
	n.stop()
	n.start()
	n.rest()
}

// repairAll repairs each node's primary ranges, one node at a time.
func (r *testRing) repairAll() *repair.Tally {
	sum := &repair.Tally{}
	for _, n := range r.nodes {
		ended := false
		go func() {
			defer func() { ended = true }()
			for _, s := range r.placement.Spans() {
				if s.Replicas[0].ID != n.self.ID {
					continue
				}
				what := &repair.Repair{Table: r.table, Tally: sum, Range: request.KeyRange{
					Start: request.KeyBound{Token: s.Start, Open: s.OpenStart}, End: request.KeyBound{Token: s.End, Open: s.OpenEnd, Inclusive: true},
				}}
				if err := what.Run(context.Background(), n.coord); err != nil {
					r.t.Errorf("repair: %v", err)
				}
			}
		}()
		r.world.RunUntil(time.Hour, func() bool {
			synctest.Wait()
			return ended
		})
		if !ended {
			r.t.Fatal("the repair does not end")
		}
	}
	return sum
}
