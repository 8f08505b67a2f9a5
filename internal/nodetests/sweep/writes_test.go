package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// changing lists the operations that the sweep fails.
var changing = []vfs.Op{vfs.OpCreate, vfs.OpReserve, vfs.OpWrite, vfs.OpSync, vfs.OpRename, vfs.OpLink}

// trouble is a way in which a disk fails.
type trouble struct {
	name string
	err  error // nil for a stall
	// lasts is how long the operations on the kind of file fail or stall after the first one; 0 means only that one.
	lasts time.Duration
}

var troubles = []trouble{
	{"error", vfs.ErrWriteback, 0},
	{"full", syscall.ENOSPC, 400 * time.Millisecond},
	{"errors", vfs.ErrWriteback, 400 * time.Millisecond},
	{"stall", nil, 2500 * time.Millisecond}, // longer than a write's time-out
}

// spot is an operation on a kind of file during a step of the workload.
type spot struct {
	kind string
	step int // index in the rig's steps
	op   vfs.Op
}

// failure is one case of the sweep: the n-th operation of a spot, counted from 1, meets a trouble.
type failure struct {
	spot
	n int
	trouble
}

func (f failure) String() string {
	return fmt.Sprintf("%s at %s %d of %s", f.name, f.op, f.n, f.kind)
}

// TestFailingWrites fails the n-th write, sync or rename of each kind of file on the first node. No answer may be wrong.
// The node must then go on by itself, or have stopped serving and start again.
func TestFailingWrites(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	eachScene(t, func(t *testing.T, base *rig) {
		base.prepare()
		counts := base.countOperations()
		base.must(base.each((*node).stop))
		for _, k := range kinds {
			if k.name == "format" { // TestFailingFirstStart has it
				continue
			}
			if !k.written(base) || !whole && len(base.nodes) > 1 && !slices.Contains([]string{"metadata", "manifest", "commitlog", "lost-rows"}, k.name) {
				continue
			}
			t.Run(k.name, func(t *testing.T) {
				t.Parallel()
				base.clone(t).sweepWrites(failuresOf(k.name, counts))
			})
		}
	})
}

// countOperations runs the workload and counts the operations of the first node.
func (r *rig) countOperations() map[spot]int {
	var mu sync.Mutex
	counts, steps := map[spot]int{}, r.steps()
	r.nodes[0].publishChanges()
	for i, s := range steps {
		r.nodes[0].setHook(func(op vfs.Op, name string) error {
			if k := kindOf(name); k != nil && slices.Contains(changing, op) {
				mu.Lock()
				defer mu.Unlock()
				counts[spot{k.name, slices.IndexFunc(steps, func(x step) bool { return x.name == steps[i].name }), op}]++
			}
			return nil
		})
		r.must(r.runBesideFault(s))
		r.start()
	}
	r.nodes[0].setHook(nil)
	mu.Lock()
	defer mu.Unlock()
	return maps.Clone(counts)
}

// failuresOf returns the cases of a kind: the first, the second and a later operation of each spot, with the troubles in
// turn. The sample has two cases and a failed sync, and no stall.
func failuresOf(kind string, counts map[spot]int) (list []failure) {
	spots := slices.DeleteFunc(slices.Collect(maps.Keys(counts)), func(s spot) bool { return s.kind != kind })
	slices.SortFunc(spots, func(a, b spot) int { return cmp.Or(cmp.Compare(a.step, b.step), cmp.Compare(a.op, b.op)) })
	if !whole && len(spots) > 0 {
		list = []failure{{spots[len(spots)-1], 1, troubles[0]}, {spots[len(spots)/3], 1, troubles[1]}}
		if i := slices.IndexFunc(spots, func(s spot) bool { return s.op == vfs.OpSync }); i >= 0 {
			list = append(list, failure{spots[i], 1, troubles[0]})
		}
		return list
	}
	for i, s := range spots {
		for j, n := range slices.Compact([]int{1, min(2, counts[s]), max(counts[s]/3, min(2, counts[s]))}) {
			list = append(list, failure{s, n, troubles[(i+j+len(kind))%len(troubles)]})
		}
	}
	return list
}

// sweepWrites runs some cases one after the other, and then kills and starts all nodes. A power cut follows each failed sync, because only
// that shows what the sync has dropped.
func (r *rig) sweepWrites(list []failure) {
	r.start()
	met := 0
	for i, f := range list {
		r.t.Log(f, "during", r.steps()[f.step].name)
		if r.suffer(f) {
			met++
		}
		r.recover(r.nodes[0])
		if f.op == vfs.OpSync {
			r.nodes[0].cutPower(harness.Rand(uint64(i)))
			r.recover(r.nodes[0])
		}
	}
	r.t.Logf("%d of %d faults were met", met, len(list))
	if met == 0 {
		r.t.Error("no fault was met")
	}
	for _, n := range r.nodes {
		n.kill()
	}
	r.start()
	r.settle()
}

// suffer runs the step of a case, and reports whether it met the fault. The fault has ended when suffer returns.
func (r *rig) suffer(f failure) (met bool) {
	n, s := r.nodes[0], r.steps()[f.step]
	if f.kind == "longest-ttl" { // the file changes only when a table gets its first TTL
		r.await("the truncation before the fault", func() error { return r.truncateOrKeep("expiring") })
	}
	r.await("the writes before the fault", func() error { return r.write(int(r.model.last%12), 12) })
	switch s.name {
	case "compact", "truncate":
		r.await("the flush before the fault", func() error { return tool("flush")(r) })
	case "schedule":
		r.must(tool("resumeautorepair")(r))
	}
	n.publishChanges()
	var seen atomic.Int64
	over := make(chan struct{})
	n.setHook(func(op vfs.Op, name string) error {
		if k := kindOf(name); k == nil || k.name != f.kind || !slices.Contains(changing, op) {
			return nil
		}
		if op == f.op && seen.Add(1) == int64(f.n) {
			time.AfterFunc(f.lasts, func() { close(over) })
		} else if seen.Load() < int64(f.n) || isClosed(over) || f.lasts == 0 {
			return nil
		}
		if f.err == nil {
			<-over
		}
		return f.err
	})
	_ = r.runBesideFault(s) // the model knows what may have happened
	if n.setHook(nil); seen.Load() < int64(f.n) {
		return false
	}
	if f.err == nil {
		<-over
	}
	return true
}

// runBesideFault runs a step without waiting for any node, because the first may have left service.
func (r *rig) runBesideFault(s step) error {
	first, last := r.nodes[0], r.nodes[len(r.nodes)-1]
	defer first.publishChanges()
	switch {
	case s.name == "truncate":
		return r.truncateOrKeep("emptied")
	case s.name == "restart":
		return errors.Join(first.stop(), first.start())
	case s.name == "hints" && last != first:
		return errors.Join(last.stop(), r.put(first, cql.Quorum, "hinted", 2), tool("listpendinghints")(r)) // which writes the hints
	}
	return s.run(r)
}

// publishChanges writes the captured changes to their files now. A timer would do that during whichever step comes next.
func (n *node) publishChanges() {
	if n.run == nil {
		return
	}
	if changes, err := n.run.Node.Tables.Changes(); err == nil {
		_ = changes.Flush() // it may meet the fault, and the timer then tries again
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// truncateOrKeep truncates a table. On a single node a TRUNCATE that fails has not happened, unless it says so.
func (r *rig) truncateOrKeep(table string) error {
	_, err := r.nodes[0].query(cql.All, "TRUNCATE ks."+table)
	if e, ok := errors.AsType[*cql.Error](err); ok && len(r.nodes) == 1 && !strings.Contains(e.Message, "rows are gone") {
		return err
	}
	for k := range keys {
		r.model.note(cell{table, k}, err, absent)
	}
	return err
}

// recover waits until a node works again after a fault. A node that is not healthy must have left service, and is restarted.
func (r *rig) recover(n *node) {
	r.await(n.String()+" goes on", func() error {
		if n.run != nil && n.run.Node.Healthy() != nil {
			r.awaitOutOfService(n)
			_ = n.stop() // it reports the failure once more
		}
		if err := r.each((*node).start); err != nil {
			return err
		}
		if err := r.put(n, cql.All, "plain", 0); err != nil {
			return err
		}
		if _, err := n.query(cql.All, fmt.Sprintf("ALTER TABLE ks.raw WITH comment = '%d'", r.model.next())); err != nil {
			return err
		}
		_, err := n.nodetool("flush")
		return err
	})
	r.awaitUp()
	r.await(n.String()+" answers", func() error { return r.check(n) })
}

// awaitOutOfService waits until a node takes no statement and its peers see it down.
func (r *rig) awaitOutOfService(n *node) {
	r.await(n.String()+" leaves service", func() error {
		if _, err := n.query(cql.One, "SELECT key FROM system.local"); !errors.Is(err, errNotSent) {
			return fmt.Errorf("it takes statements: %w", err)
		}
		for _, peer := range r.nodes {
			if peer == n || peer.run == nil {
				continue
			}
			if status, err := peer.nodetool("status"); !strings.Contains(status, "\nDN  "+n.cfg.ListenAddress) {
				return fmt.Errorf("%s sees it up: %s: %w", peer, status, err)
			}
		}
		return nil
	})
}

// TestFailingFirstStart fails each write of a node's first start in turn. The next start must succeed.
func TestFailingFirstStart(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for at, met := int64(1), true; met; at++ {
		r := newRig(t, 1)
		n := r.nodes[0]
		var seen atomic.Int64
		n.setHook(func(op vfs.Op, _ string) error {
			if (op == vfs.OpSyncDir || op == vfs.OpMkdir || slices.Contains(changing, op)) && seen.Add(1) == at {
				return syscall.EIO
			}
			return nil
		})
		_ = n.start() // it may fail
		n.setHook(nil)
		met = seen.Load() >= at
		r.await(fmt.Sprint("a start after the failure of operation ", at), func() error {
			if n.run != nil && n.run.Node.Healthy() != nil {
				_ = n.stop() // it reports the failure once more
			}
			if err := n.start(); err != nil {
				return err
			}
			_, err := n.query(cql.One, "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
			return err
		})
		n.kill()
	}
}

// fill leaves no room on the disk of a node, and returns when the node refuses writes.
func (r *rig) fill(n *node) {
	r.await(n.String()+" refuses writes", func() error {
		if r.put(n, cql.All, "hinted", 0) != nil {
			return nil //nolint:nilerr // the refusal is what is waited for
		}
		n.disk.SetCapacity(1 << 40)
		free, total, _ := n.disk.Space(dataDir)
		n.disk.SetCapacity(total - free)
		_, _ = n.nodetool("flush") // its failure makes the node look at the disk
		return errors.New("it takes them")
	})
}

// TestFullDiskInRing runs every kind of write at QUORUM through every node while the disk of one is full.
func TestFullDiskInRing(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.prepare()
		r.fill(r.nodes[0])
		for i, n := range r.nodes {
			for _, table := range tables {
				r.must(r.put(n, cql.Quorum, table.name, 2*i))
			}
		}
		for _, n := range r.nodes {
			r.await(n.String()+" answers", func() error { return r.check(n) })
		}
		r.nodes[0].disk.SetCapacity(0)
		r.settle()
	})
}

// TestViewOnFullDisk creates a view while writes are refused. It must be built when there is room again.
func TestViewOnFullDisk(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newRig(t, 1)
		n := r.nodes[0]
		r.prepare()
		r.must(r.write(0, 1))
		_, err := n.query(cql.One, "DROP MATERIALIZED VIEW ks.by_group")
		r.must(err)
		r.fill(n)
		_, err = n.query(cql.One, "CREATE MATERIALIZED VIEW ks.by_group AS SELECT * FROM ks.viewed WHERE g IS NOT NULL AND k IS NOT NULL PRIMARY KEY (g, k)")
		r.must(err)
		r.await("the build fails", func() error {
			if !strings.Contains(n.log.String(), "Cannot build the materialized view") {
				return errors.New("the log does not say so")
			}
			return nil
		})
		n.disk.SetCapacity(0)
		r.settle()
	})
}
