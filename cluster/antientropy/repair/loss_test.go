package repair_test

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
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// TestRepairOfLoss applies random writes and deletions. One replica loses one in twenty of them, or a whole SSTable. A
// repair must make the replicas equal and send little more than was lost. A second repair must send nothing, even after
// tombstones were purged, and deleted rows must stay deleted.
func TestRepairOfLoss(t *testing.T) {
	simring.Many(t, 10, func(t *testing.T, seed uint64) (got simring.Tally) {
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
	p           *simring.Partition
	first, last int
	c           *simring.Change
	size        int
}

func losses(t *testing.T, seed uint64) (got simring.Tally) {
	table := simring.NewTable(1, types.TBlob)
	table.Options.GCGraceSeconds = lossGrace
	r := simring.NewOf(t, seed, 3+int(seed%2), 2+int(seed/2%2), table)
	r.Hintless = true
	for _, n := range r.Nodes {
		restNode(n)
	}
	random := r.World.Rand()
	victim := r.Nodes[random.IntN(len(r.Nodes))]
	onDisk := seed%3 == 0 // the victim loses a table on disk
	parts := make([]*simring.Partition, lossPartitions)
	for i := range parts {
		parts[i] = &simring.Partition{Key: simring.IntBytes(i)}
	}
	var missing, inTable []lost
	const tables = 5
	doomed := random.IntN(tables)
	for i := range lossWrites {
		m, w := randomChange(r, parts[random.IntN(len(parts))])
		for _, x := range r.Placement.Replicas(m.Token) {
			n := r.Nodes[x.ID[0]-1]
			if n == victim {
				if onDisk && i*tables/lossWrites == doomed {
					inTable = append(inTable, w)
				} else if !onDisk && random.IntN(20) == 0 {
					missing = append(missing, w)
					continue
				}
			}
			if err := unsynced.Wait(n.Replica.Apply([]request.Mutation{m})); err != nil {
				t.Fatal(err)
			}
		}
		if (i+1)%(lossWrites/tables) == 0 {
			for _, n := range r.Nodes {
				if err := n.Engine.Flush(t.Context(), table.ID); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	if onDisk {
		missing = inTable
		loseTable(victim, doomed)
	}
	difference := 0
	for _, p := range parts {
		difference += differenceOf(r, p, victim)
	}
	for _, l := range missing {
		if l.c.Value == 0 {
			difference += l.size
		}
	}

	first := repairAll(r)
	expectEqual(r, parts)
	rows, names := first.Fetched.Load()+first.Sent.Load(), first.Compared.Load()
	t.Logf("seed %d: %d writes were lost, and replicas differ in %d bytes: %d bytes of rows travelled and %d of names", seed, len(missing), difference, rows, names)
	if rows+names > 2*int64(max(difference, 4<<10)) { // the digests travel even if little differs
		t.Errorf("seed %d: too much has travelled", seed)
	}
	again := func(when string) {
		if second := repairAll(r); second.Differing.Load()+second.Fetched.Load()+second.Sent.Load() > 0 {
			t.Errorf("seed %d: %s a repair fetches %d bytes and sends %d", seed, when, second.Fetched.Load(), second.Sent.Load())
		}
	}
	again("at once")

	r.Run(2 * lossGrace * time.Second)
	for _, n := range r.Nodes {
		if random.IntN(2) == 0 { // the others still have the old deletions
			restartNode(n)
			if err := n.Engine.Compactions().Major(t.Context(), table.ID, false); err != nil {
				t.Fatal(err)
			}
		}
	}
	again("after deletions were purged")
	for _, p := range parts {
		rd := &request.Read{Table: table, Keys: [][]byte{p.Key}, Now: r.World.Now().Unix()}
		for _, x := range r.Placement.Replicas(token.Murmur3{}.Token(p.Key)) {
			holds(r, r.Nodes[x.ID[0]-1].Engine, rd, p)
		}
	}
	got.Writes, got.Reads = lossWrites-len(missing), int(first.Elements.Load())
	r.Close()
	synctest.Wait()
	got.Trace = r.World.Trace()
	return got
}

// randomChange makes a write or deletion of a partition, which counts as acknowledged.
func randomChange(r *simring.Ring, p *simring.Partition) (request.Mutation, lost) {
	random, now := r.World.Rand(), r.World.Now()
	p.Micros = max(p.Micros+1, now.UnixMicro())
	gone := row.Deletion{Timestamp: p.Micros, Local: now.Unix()}
	var b request.Builder
	b.Reset(r.Table, p.Key, token.Murmur3{}.Token(p.Key))
	l := lost{p: p, first: random.IntN(simring.RowsEach), c: &simring.Change{}}
	l.last = l.first
	switch kind := random.IntN(200); {
	case kind == 0:
		b.DeletePartition(gone)
		l.first, l.last = 0, simring.RowsEach-1
	case kind < 10:
		l.last = min(l.first+random.IntN(8), simring.RowsEach-1)
		b.DeleteRange(row.Slice{
			Start: row.Bound{Values: [][]byte{simring.IntBytes(l.first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{simring.IntBytes(l.last)}, Inclusive: true},
		}, gone)
	case kind < 40:
		b.Row([][]byte{simring.IntBytes(l.first)})
		b.DeleteRow(gone)
	default:
		l.c.Value = 1 + random.IntN(1e6)
		b.Row([][]byte{simring.IntBytes(l.first)})
		value := append(binary.BigEndian.AppendUint32(nil, uint32(l.c.Value)), bytes.Repeat([]byte{byte(l.c.Value)}, 100+random.IntN(400))...)
		b.Cell(row.Cell{Column: 3, Value: value, Timestamp: p.Micros, Local: row.NoLocal})
	}
	for i := l.first; i <= l.last; i++ {
		p.Rows[i] = append(p.Rows[i], l.c)
	}
	m := b.Mutation()
	l.size = len(request.EncodeMutations(nil, []request.Mutation{m}))
	return m, l
}

// loseTable deletes one of the node's SSTables. at counts from the oldest.
func loseTable(n *simring.Node, at int) {
	t := n.Ring.T
	live, err := n.Engine.Live(n.Ring.Table.ID)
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
	stopNode(n)
	fs := n.Host.FS()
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
	n.Start()
	restNode(n)
}

// restNode disables background compaction, so that a seed always gives the same SSTables.
func restNode(n *simring.Node) { n.Engine.Compactions().SetAuto(n.Ring.Table.ID, false) }

// differenceOf returns by how many bytes a partition differs between one replica and the others.
func differenceOf(r *simring.Ring, p *simring.Partition, of *simring.Node) (size int) {
	var contents []map[string]int
	at := -1
	for _, x := range r.Placement.Replicas(token.Murmur3{}.Token(p.Key)) {
		n := r.Nodes[x.ID[0]-1]
		if n == of {
			at = len(contents)
		}
		contents = append(contents, contentsOf(n, p))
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

// contentsOf returns the rows that a node has of a partition, and their sizes.
func contentsOf(n *simring.Node, p *simring.Partition) map[string]int {
	it, err := n.Engine.Read(context.Background(), &request.Read{Table: n.Ring.Table, Keys: [][]byte{p.Key}, Now: n.Ring.World.Now().Unix()})
	if err != nil {
		n.Ring.T.Fatal(err)
	}
	defer it.Close()
	out := map[string]int{}
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			b := fmt.Append(nil, x.Clustering[0], x.Deletion)
			size := len(p.Key) + len(x.Clustering[0])
			for _, c := range x.Cells {
				b = fmt.Append(b, c.Timestamp, c.Value)
				size += 8 + len(c.Value)
			}
			out[string(b)] = size
		}
	}
	if err := it.Err(); err != nil {
		n.Ring.T.Fatal(err)
	}
	return out
}

// stopNode shuts the node down cleanly; restart starts it again.
func stopNode(n *simring.Node) {
	n.End()
	if err := n.Engine.Close(); err != nil {
		n.Ring.T.Fatal(err)
	}
}

func restartNode(n *simring.Node) {
	stopNode(n)
	n.Start()
	restNode(n)
}

// repairAll repairs each node's primary ranges, one node at a time.
func repairAll(r *simring.Ring) *repair.Tally {
	sum := &repair.Tally{}
	for _, n := range r.Nodes {
		ended := false
		go func() {
			defer func() { ended = true }()
			for _, s := range r.Placement.Spans() {
				if s.Replicas[0].ID != n.Self.ID {
					continue
				}
				what := &repair.Repair{Table: r.Table, Tally: sum, Range: request.KeyRange{
					Start: request.KeyBound{Token: s.Start, Open: s.OpenStart}, End: request.KeyBound{Token: s.End, Open: s.OpenEnd, Inclusive: true},
				}}
				if err := what.Run(context.Background(), n.Coord); err != nil {
					r.T.Errorf("repair: %v", err)
				}
			}
		}()
		r.World.RunUntil(time.Hour, func() bool {
			synctest.Wait()
			return ended
		})
		if !ended {
			r.T.Fatal("the repair does not end")
		}
	}
	return sum
}
