package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// fillUp leaves no room on a disk, as if another program had taken it.
func fillUp(disk *vfs.Mem) {
	disk.SetCapacity(1 << 40)
	free, total, _ := disk.Space("")
	disk.SetCapacity(total - free)
}

// fill fills the disk of a node, and returns when the node refuses writes.
func (d *diverging) fill(n *Node) {
	d.t.Helper()
	d.put(1000, 1001, 1, n)
	harness.Await(d.t, "the node refuses writes", func() bool {
		fillUp(d.machines[n.self.Internode].fs)
		_ = n.engine.Flush(d.t.Context(), d.table.ID) // its failure makes the engine look at the disk
		return unsynced.Wait(n.replica.Apply(d.mutation(1000, 1))) != nil
	})
}

// newAlone returns a node without peers that has a table.
func newAlone(t *testing.T, adjust func(*Options)) *diverging {
	d := &diverging{t: t, growing: newGrowing(t, func(o *Options) {
		_ = o.Peers.Listener.Close()
		o.Peers = nil
		adjust(o)
	})}
	d.table = testKeyspace(t, d.add(), 1)
	return d
}

// restartFull stops a node in order, fills its disk, and starts it again. Its commit log then has no segment.
func (d *diverging) restartFull(n *Node) *Node {
	d.t.Helper()
	disk := d.shutDown(n)
	fillUp(disk)
	return d.resume(n, disk)
}

// diskFault fails some operations on the files of one node.
type diskFault struct {
	node atomic.Pointer[netip.AddrPort] // nil for none
	hits func(op vfs.Op, name string) bool
}

func (f *diskFault) install(o *Options) {
	o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, name string) error {
		if at := f.node.Load(); at != nil && *at == o.Internode && f.hits(op, name) {
			return syscall.EIO
		}
		return nil
	}}
}

func metadataFault(failing vfs.Op) *diskFault {
	return &diskFault{hits: func(op vfs.Op, name string) bool { return op == failing && strings.Contains(name, metadataName) }}
}

func applyChange(ctx context.Context, n *Node, c schema.Change) error {
	_, err := n.Schemas.ApplySchema(ctx, func(*schema.Snapshot, *schema.Env) (schema.Result, error) { return schema.Result{Change: c}, nil })
	return err
}

func newKeyspace(name string) schema.Change {
	return &schema.PutKeyspace{Name: name, DurableWrites: true, Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": "1"}}
}

// TestMetadataLogGoesOn fails the log of each node in turn, so also the leader's, while a keyspace is made.
func TestMetadataLogGoesOn(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		fault := metadataFault(vfs.OpSync)
		d := newDiverging(t, fault.install)
		for i, n := range d.nodes {
			name, made := fmt.Sprint("k", i), make(chan error, 1)
			fault.node.Store(&n.self.Internode)
			go func() { made <- applyChange(t.Context(), d.nodes[(i+1)%3], newKeyspace(name)) }()
			harness.Await(t, "the node that cannot follow the schema refuses writes", func() bool {
				e, ok := errors.AsType[*cql.Error](writeByte(n, d.table, 1, 1, cql.One))
				return ok && e.Code == cql.CodeOverloaded
			})
			fault.node.Store(nil)
			d.must(<-made)
			harness.Await(t, "the node has the keyspace", func() bool { return n.Schema().Keyspaces.At(name) != nil })
			harness.Await(t, "the node takes writes", func() bool { return writeByte(n, d.table, 1, 1, cql.All) == nil })
		}
	})
}

func TestMetadataLogGoesOnAlone(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		fault := metadataFault(vfs.OpWrite)
		d := newAlone(t, fault.install)
		n := d.nodes[0]
		fault.node.Store(&n.self.Internode)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		undecided := make(chan error, 1)
		go func() { undecided <- applyChange(ctx, n, newKeyspace("undecided")) }()
		harness.Await(t, "the write of the log fails", func() bool { return n.meta.Stalled() != nil })
		cancel()
		for _, err := range []error{<-undecided, applyChange(t.Context(), n, newKeyspace("refused"))} {
			if err == nil || !strings.Contains(err.Error(), "cannot write to its disk") || strings.Contains(err.Error(), "recover") {
				t.Errorf("a change beside the fault: %v", err)
			}
		}
		fault.node.Store(nil)
		harness.Await(t, "the schema changes again", func() bool { return applyChange(t.Context(), n, newKeyspace("later")) == nil })
		if s := d.resume(n, d.kill(n)).Schema(); s.Keyspaces.At("refused") != nil || s.Keyspaces.At("later") == nil {
			t.Error("after a power cut the refused change is there, or the later one is not")
		}
	})
}

// TestOneFullDiskOfThree checks that logged batches and read repairs do without the node whose disk is full.
func TestOneFullDiskOfThree(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, withoutHints)
		full := d.nodes[2]
		d.put(0, fewKeys, 2, d.nodes[0])
		d.fill(full)
		for k := range fewKeys {
			if v, err := d.read(full, k, cql.Quorum); err != nil { // it reads its own copy, which it cannot repair
				t.Fatalf("read of key %d: %v", k, err)
			} else if v == 2 {
				d.expect(k, k+1, 2, d.nodes[0], d.nodes[1])
			}
			batch := append(d.mutation(100+k, 3), d.mutation(200+k, 3)...)
			d.must(d.nodes[k%3].Proxy.Write(t.Context(), batch, cql.WriteBatch, cql.Quorum))
		}
		d.put(300, 301, 4, d.nodes[0], d.nodes[1])
		if v, err := d.read(full, 300, cql.Quorum); v != 4 || err != nil {
			t.Fatalf("got %d, %v", v, err)
		}
		if e, ok := errors.AsType[*cql.Error](writeByte(full, d.table, 1, 1, cql.All)); !ok || e.Code != cql.CodeWriteFailure {
			t.Errorf("a write that the other replicas have taken ends with %v", e)
		}
	})
}

// TestPartlyRefusedWrite writes partitions and keyspaces of which the coordinator's full disk refuses some.
func TestPartlyRefusedWrite(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, withoutHints)
		full := d.nodes[2]
		var tables [2]*schema.Table
		for i := range tables {
			table := *d.table
			table.Keyspace, table.ID = fmt.Sprint("single", i), schema.UUID{2, byte(i)}
			d.change(newKeyspace(table.Keyspace))
			d.change(&schema.PutTable{Table: &table})
			harness.Await(t, "the node has the table", func() bool { tables[i] = full.Schema().ByID.At(table.ID); return tables[i] != nil })
		}
		d.fill(full)
		write := func(keys ...[2]int) cql.ErrorCode { // each is a table and a key
			var ms []request.Mutation
			for _, k := range keys {
				m := d.mutation(k[1], 1)[0]
				m.Table = tables[k[0]]
				ms = append(ms, m)
			}
			if e, ok := errors.AsType[*cql.Error](full.Proxy.Write(t.Context(), ms, cql.WriteUnloggedBatch, cql.One)); ok {
				return e.Code
			}
			return 0
		}
		var here, elsewhere []int
		for k := 0; k < manyKeys && (len(here) < 2 || len(elsewhere) == 0); k++ {
			if write([2]int{0, k}) == cql.CodeOverloaded {
				here = append(here, k)
			} else {
				elsewhere = append(elsewhere, k)
			}
		}
		if got := write([2]int{0, here[0]}, [2]int{0, here[1]}); got != cql.CodeOverloaded {
			t.Errorf("a batch that nobody has applied ends with %v", got)
		}
		for table, what := range []string{"partitions", "keyspaces"} {
			if got := write([2]int{0, elsewhere[0]}, [2]int{table, here[0]}); got != cql.CodeWriteFailure {
				t.Errorf("a batch of which some %s were applied ends with %v", what, got)
			}
		}
	})
}

func TestJoinGoesOnWhenThereIsRoom(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Peers.EnterLater = true })
		d.put(0, manyKeys, 1, d.nodes...)
		joiner := d.add()
		disk := d.machines[joiner.self.Internode].fs
		fillUp(disk)
		entered := make(chan error, 1)
		go func() { entered <- joiner.Members.EnterRing(t.Context()) }()
		harness.Await(t, "the joiner has no room for a stream", func() bool {
			return slices.ContainsFunc(joiner.Members.Data.Streams.Sessions(), func(p operations.StreamProgress) bool { return strings.Contains(p.Failure, "room") })
		})
		disk.SetCapacity(0)
		harness.Await(t, "the join ends", func() bool { return len(entered) > 0 })
		d.must(<-entered)
	})
}

// TestAddressOfReplacedNode looks at a node whose replacement at the same address has died.
func TestAddressOfReplacedNode(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Peers.EnterLater = true })
		first, old := d.nodes[0], d.nodes[2]
		d.kill(old)
		d.awaitDown(old)
		d.replace = old.self.Internode
		successor := d.resume(old, vfs.NewMem())
		harness.Await(t, "the replacement is known", func() bool { return first.view.Metadata().IsLost(old.self.ID) })
		d.kill(successor)
		status, err := first.Reporter.Status("k")
		ranges, failed := first.Reporter.Ranges("k")
		d.must(err, failed)
		if text := fmt.Sprint(status, ranges, first.Proxy.Describe(), first.Reporter.DescribeCluster()); strings.Contains(text, "invalid") {
			t.Error(text)
		}
	})
}

func withSnapshots(o *Options) { o.Tuning[tuning.AutoSnapshot] = 1 }

// expectSnapshot checks that a node has an automatic snapshot with SSTables, and removes it.
func (d *diverging) expectSnapshot(n *Node, prefix string) {
	d.t.Helper()
	list, err := n.Tables.ListSnapshots()
	// True and Tables leave out an SSTable that a reader still keeps in the table's folder, so only their difference is certain.
	if err != nil || len(list) != 1 || !strings.HasPrefix(list[0].Tag, prefix) || list[0].Size == list[0].True-list[0].Tables {
		d.t.Fatalf("snapshots: %+v, %v", list, err)
	}
	d.must(n.Tables.ClearSnapshots(func(*operations.Snapshot) bool { return true }))
}

// TestMakingRoom starts, truncates, drops and clears snapshots on a disk without a free byte.
func TestMakingRoom(t *testing.T) {
	t.Parallel()
	for _, peers := range []bool{false, true} {
		t.Run(fmt.Sprint("peers=", peers), func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				var d *diverging
				if peers {
					d = newDiverging(t, withSnapshots)
				} else {
					d = newAlone(t, withSnapshots)
				}
				n := d.nodes[len(d.nodes)-1]
				d.put(0, fewKeys, 1, d.nodes...)
				n = d.restartFull(n)
				d.awaitUp()
				disk := d.machines[n.self.Internode].fs
				fillUp(disk)
				d.must(d.nodes[0].Truncator.Truncate(t.Context(), d.table))
				fillUp(disk)
				d.expectSnapshot(n, "truncated")

				n = d.resume(n, d.kill(n))
				d.awaitUp()
				d.expect(0, fewKeys, 0, d.nodes...)
				if n.events.Records()[tableevents.Truncated].At(d.table.ID) == "" {
					t.Error("the power cut has taken the record of the truncation")
				}
				d.put(0, fewKeys, 2, d.nodes...)
				d.fill(n)
				d.change(&schema.RemoveKeyspace{Name: "k"})
				fillUp(d.machines[n.self.Internode].fs)
				d.expectSnapshot(n, "dropped")
			})
		})
	}
}

// TestRefusedTruncate checks that a TRUNCATE which fails has left the rows.
func TestRefusedTruncate(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		for _, file := range []string{"manifest.journal", "snapshots"} {
			fault := &diskFault{hits: func(op vfs.Op, name string) bool { return op == vfs.OpWrite && strings.Contains(name, file) }}
			d := newAlone(t, func(o *Options) {
				o.Tuning[tuning.AutoSnapshot] = tuning.Bit(file == "snapshots")
				fault.install(o)
			})
			n := d.nodes[0]
			d.put(0, fewKeys, 1, n)
			fault.node.Store(&n.self.Internode)
			if n.Truncator.Truncate(t.Context(), d.table) == nil {
				t.Errorf("TRUNCATE succeeds without writing %s", file)
			}
			d.expect(0, fewKeys, 1, n)
			fault.node.Store(nil)
			d.must(n.Truncator.Truncate(t.Context(), d.table))
			d.expect(0, fewKeys, 0, n)
		}
	})
}

// TestLostRowsOnFailingDisk damages an SSTable while the list of lost rows cannot be written.
func TestLostRowsOnFailingDisk(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		var failed atomic.Int64
		fault := &diskFault{hits: func(op vfs.Op, name string) bool {
			return op == vfs.OpSync && strings.Contains(name, "lost-rows") && failed.Add(1) <= 3
		}}
		d := newDiverging(t, fault.install)
		n := d.nodes[1]
		d.put(0, manyKeys, 1, d.nodes...)
		d.spoil(d.machines[n.self.Internode].fs, d.flushed(n, d.table, sstable.CompData))
		fault.node.Store(&n.self.Internode)
		d.verify(n)
		d.awaitWhole(n)
		if d.expect(0, manyKeys, 1, n); failed.Load() < 3 {
			t.Error("the list was not written")
		}
	})
}

// TestJoinOnFailingDisk fails the first write, sync and rename of each kind of file during a join.
func TestJoinOnFailingDisk(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		var seen sync.Map
		fault := &diskFault{hits: func(op vfs.Op, name string) bool {
			if op != vfs.OpWrite && op != vfs.OpSync && op != vfs.OpRename || strings.Contains(name, "commitlog") { // that would stop the node
				return false
			}
			kind := path.Base(name)
			if _, _, err := sstable.ParseFile(kind); err == nil { // each failure costs a stream, so all components count as one
				kind = "sstable"
			}
			_, again := seen.LoadOrStore(fmt.Sprint(op, kind), true)
			return !again
		}}
		d := newDiverging(t, func(o *Options) {
			o.Peers.EnterLater = true
			fault.install(o)
		})
		d.put(0, manyKeys, 1, d.nodes...)
		joiner := d.add()
		fault.node.Store(&joiner.self.Internode)
		d.must(joiner.Members.EnterRing(t.Context()))
		for k := range manyKeys {
			if v, err := d.read(joiner, k, cql.One); v != 1 || err != nil {
				t.Fatalf("key %d: %d, %v", k, v, err)
			}
		}
	})
}
