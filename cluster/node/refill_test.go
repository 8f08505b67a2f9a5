package node

import (
	"encoding/binary"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// stop ends a node without a loss, and returns its disk.
func (d *diverging) stop(n *Node) *vfs.Mem {
	d.must(n.engine.Sync())
	return d.kill(n)
}

// resume starts a node again on a disk.
func (d *diverging) resume(n *Node, disk *vfs.Mem) *Node {
	d.t.Helper()
	n, err := d.start(d.t.Context(), n.self.Internode, disk)
	d.must(err)
	return n
}

func (d *diverging) awaitDown(n *Node) {
	harness.Await(d.t, "the node counts as down", func() bool { return all(d.nodes, func(x *Node) bool { return !x.net.Alive(n.self) }) })
}

// flushed flushes a table and returns the path of a component of its newest SSTable.
func (d *diverging) flushed(n *Node, t *schema.Table, component string) (name string) {
	var newest *table.File
	d.must(n.engine.Flush(d.t.Context(), t.ID), n.store.EachLive(t, func(f *table.File) {
		if newest == nil || f.MaxTimestamp() > newest.MaxTimestamp() {
			newest, name = f, path.Join(f.Dir(), f.Descriptor().File(component))
		}
	}))
	return name
}

// spoil overwrites eight bytes in the middle of a file.
func (d *diverging) spoil(disk vfs.FS, name string) {
	f, err := disk.Open(name)
	d.must(err)
	size, _ := f.Size()
	_, err = f.WriteAt([]byte("\xff\xfe\xfd\xfc\xfb\xfa\xf9\xf8"), size/2)
	d.must(err, f.Sync(), f.Close())
}

func (d *diverging) awaitWhole(n *Node) {
	d.t.Helper()
	harness.Await(d.t, "the node has its rows back", func() bool { return len(n.engine.Damaged()) == 0 && !n.gaps.Any() })
}

// read is valueAt for a read that may fail.
func (d *diverging) read(n *Node, k int, cl cql.Consistency) (v int64, err error) {
	it, err := n.Proxy.Read(d.t.Context(), &request.Read{Table: d.table, Keys: [][]byte{keyOf(k)}, Now: time.Now().Unix()}, cl)
	if err != nil {
		return 0, err
	}
	defer it.Close()
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			v = int64(binary.BigEndian.Uint64(r.Cells[0].Value))
		}
	}
	return v, it.Err()
}

func (d *diverging) verify(n *Node) {
	d.t.Helper()
	if n.Tables.VerifyTables(d.t.Context(), operations.Verify{}, []*schema.Table{d.table}) == nil {
		d.t.Fatal("the damage is not found")
	}
}

const manyKeys = 3000 // they fill several chunks

func TestDamageIsRepaired(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for name, meet := range map[string]func(d *diverging, n *Node) *Node{
		"read": func(d *diverging, n *Node) *Node {
			for k := range manyKeys {
				if v, err := d.read(n, k, cql.Quorum); v != 1 || err != nil {
					d.t.Fatalf("key %d: %d, %v", k, v, err)
				}
			}
			return n
		},
		"compaction": func(d *diverging, n *Node) *Node {
			_ = n.engine.Compactions().Major(d.t.Context(), d.table.ID, false)
			return n
		},
		"verify": func(d *diverging, n *Node) *Node {
			d.verify(n)
			return n
		},
		"repair": func(d *diverging, n *Node) *Node {
			d.repair(operations.RepairOptions{Full: true}, "successfully")
			return n
		},
		"stream": func(d *diverging, n *Node) *Node {
			for k, x := 0, d.add(); k < manyKeys; k++ {
				if v, err := d.read(x, k, cql.One); v != 1 || err != nil {
					d.t.Fatalf("key %d: %d, %v", k, v, err)
				}
			}
			harness.Await(d.t, "the cleanup ends", func() bool { return len(n.view.Metadata().Unclean) == 0 })
			return n
		},
		"start": func(d *diverging, n *Node) *Node {
			name := d.flushed(n, d.table, sstable.CompStatistics)
			disk := d.stop(n)
			d.spoil(disk, name)
			return d.resume(n, disk)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				d := newDiverging(t, nil)
				d.put(0, manyKeys, 1, d.nodes...)
				n := d.nodes[1]
				file := d.flushed(n, d.table, sstable.CompData)
				d.spoil(n.opts.FS, file)
				n = meet(d, n)
				harness.Await(t, "the file is set aside", func() bool {
					_, err := n.opts.FS.Stat(path.Join(path.Dir(file), "damaged", path.Base(file)))
					return err == nil
				})
				d.awaitWhole(n)
				for k := range manyKeys {
					if ring.Has(n.view.State().Placements.Of("k").Replicas(token.Murmur3{}.Token(keyOf(k))), n.self.ID) {
						d.expect(k, k+1, 1, n)
					}
				}
			})
		})
	}
}

// TestLostRowsWait damages rows that one other replica has, and that one is down.
func TestLostRowsWait(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		b, c := d.nodes[1], d.nodes[2]
		d.put(0, manyKeys, 1, b, c)
		d.spoil(b.opts.FS, d.flushed(b, d.table, sstable.CompData))
		disk := d.stop(c)
		d.awaitDown(c)
		d.verify(b)
		harness.Await(t, "the file is replaced", func() bool { return len(b.engine.Damaged()) == 0 })
		b = d.resume(b, d.stop(b))
		d.awaitUp()
		harness.Await(t, "the node says for whom it waits", func() bool {
			return strings.Contains(strings.Join(b.Refills.Filler.Waits(), ""), "nodetool removenode "+c.self.ID.String())
		})
		failed := 0
		for k := range manyKeys {
			if v, err := d.read(d.nodes[k%2], k, cql.Quorum); err != nil {
				failed++
			} else if v != 1 {
				t.Fatalf("key %d is missing", k)
			}
		}
		if failed == 0 || failed == manyKeys {
			t.Errorf("%d reads have failed", failed)
		}
		d.resume(c, disk)
		d.awaitWhole(b)
		d.expect(0, manyKeys, 1, b)
	})
}

// TestLostTombstones damages tombstones that the other replicas have purged.
func TestLostTombstones(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Storage.Compaction.Paused = true })
		a, b, c := d.nodes[0], d.nodes[1], d.nodes[2]
		d.put(0, manyKeys, 1, a, b, c)
		d.flushed(b, d.table, sstable.CompData)
		d.put(0, manyKeys, 0, a, b, c)
		file := d.flushed(b, d.table, sstable.CompData)
		d.repair(operations.RepairOptions{Full: true}, "successfully")
		d.compacted(a, 0, 0)
		d.compacted(c, 0, 0)
		for k := manyKeys; k < 2*manyKeys; k++ { // written at ONE just now
			d.must(unsynced.Wait(b.replica.Apply(d.cell(k, 2, time.Now().UnixMicro()))))
		}
		d.spoil(b.opts.FS, file)
		d.verify(b)
		d.awaitWhole(b)
		d.repair(operations.RepairOptions{Full: true}, "successfully")
		for k := range manyKeys {
			if v, err := d.read(a, k, cql.All); v != 0 || err != nil {
				t.Fatalf("key %d is back: %d, %v", k, v, err)
			}
		}
		d.expect(manyKeys, 2*manyKeys, 2, a, b, c)
	})
}

// cell sets a key to v, as an INSERT does.
func (d *diverging) cell(k int, v byte, at int64) []request.Mutation {
	var b request.Builder
	b.Reset(d.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
	b.Row(nil)
	b.Liveness(row.Liveness{Timestamp: at, Expiry: row.NoLocal})
	b.Cell(row.Cell{Column: 2, Value: []byte{7: v}, Timestamp: at, Local: row.NoLocal})
	return []request.Mutation{b.Mutation()}
}

// TestDamageWithOneReplica checks that only the lost rows fail, until the operator gives them up.
func TestDamageWithOneReplica(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := &diverging{growing: newGrowing(t, nil), t: t}
		a, b := d.add(), d.add()
		d.awaitUp()
		d.table = testKeyspace(t, a, 1)
		const keys = 2 * manyKeys
		for k := range keys {
			d.must(write(t.Context(), a, d.table, keyOf(k), []byte{7: 1}, cql.One))
		}
		d.spoil(b.opts.FS, d.flushed(b, d.table, sstable.CompData))
		d.verify(b)
		harness.Await(t, "the node names the command", func() bool {
			return len(b.engine.Damaged()) == 0 && strings.Contains(strings.Join(b.Refills.Filler.Waits(), ""), "nodetool scrub k t")
		})
		count := func() (failed, missing int) {
			for k := range keys {
				if v, err := d.read(d.nodes[k%2], k, cql.One); err != nil {
					failed++
				} else if v != 1 {
					missing++
				}
			}
			return failed, missing
		}
		lost, missing := count()
		if lost == 0 || lost > keys/4 || missing > 0 {
			t.Errorf("%d reads fail, and %d miss their row", lost, missing)
		}
		d.must(errorOf(b.Tables.Scrub(t.Context(), operations.ScrubArguments{}, []*schema.Table{d.table})))
		if failed, missing := count(); failed > 0 || missing > lost {
			t.Errorf("after the scrub %d reads fail, and %d miss their row", failed, missing)
		}
	})
}

// TestAllReplicasLoseRows checks that they do not wait for each other.
func TestAllReplicasLoseRows(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		nodes := slices.Clone(d.nodes)
		var disks []*vfs.Mem
		for i, n := range nodes {
			d.put(i*10, i*10+10, 1, n)
			disks = append(disks, d.stop(n))
			d.lose(disks[i], refill.LostLog)
		}
		started := make(chan error)
		for i, n := range nodes {
			go func() {
				_, err := d.start(t.Context(), n.self.Internode, disks[i])
				started <- err
			}()
		}
		d.must(<-started, <-started, <-started)
		for _, n := range d.nodes {
			d.awaitWhole(n)
		}
		d.expect(0, 30, 1, d.nodes...)
	})
}

func (d *diverging) lose(disk vfs.FS, why refill.Cause) {
	gaps, err := refill.Open(disk, "data", token.Murmur3{})
	d.must(err)
	d.must(gaps.LoseAll(why, time.Now()))
}
