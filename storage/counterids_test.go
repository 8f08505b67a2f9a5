package storage

import (
	"context"
	"errors"
	"math/rand/v2"
	"path"
	"strings"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// counterRig is an engine with one counter, on a disk that can fill up.
type counterRig struct {
	t     *testing.T
	table *schema.Table
	disk  *vfs.Mem
	full  bool // the file of counter ids cannot be written
	e     *Engine
}

func (r *counterRig) start(disk *vfs.Mem, o Options) {
	r.disk, o.Compaction.Paused = disk, true
	o.FS = &vfs.Faulty{FS: disk, Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpCreate && strings.Contains(name, smallfile.CounterIDs.Name) && r.full {
			return syscall.ENOSPC
		}
		return nil
	}}
	r.e, _ = mustOpen(r.t, "/d", o, r.table)
}

// restart ends the engine, and starts it on a disk that the caller has cloned before.
func (r *counterRig) restart(disk *vfs.Mem) {
	errorsOf(r.t, r.e.Close())
	r.start(disk, Options{})
}

func (r *counterRig) powerCut() { r.restart(r.disk.CrashClone(rand.New(rand.NewPCG(1, 1)))) }

// stopped runs the work of an operator between an orderly stop and a start.
func (r *counterRig) stopped(o Options, work func() error) {
	errorsOf(r.t, errors.Join(r.e.Close(), work()))
	r.start(r.disk, o)
}

// count increments the counter, and returns the id of the shard that has changed.
func (r *counterRig) count() (id schema.UUID) {
	var b request.Builder
	key := int32Value(1)
	b.Reset(r.table, key, token.Murmur3{}.Token(key))
	b.Row([][]byte{key})
	b.CounterDelta(r.table.ByName["n"].ID, 1, 1)
	led, _, err := r.e.ApplyCounter([]request.Mutation{b.Mutation()}, 1)
	if err = errors.Join(err, r.e.FlushLog()); err != nil {
		r.t.Fatal(err)
	}
	for c := led[0].Changes(); c.Next(); {
		var x row.Row
		in := row.Reader{B: c.Encoded}
		in.Values(nil, 1)
		in.Body(&x)
		row.EachShard(x.Cells[0].Value, func(of schema.UUID, _, _ int64) { id = of })
	}
	return id
}

// TestWhenCounterIDChanges checks that the engine draws a new counter id after each way to lose a shard, and after nothing else.
func TestWhenCounterIDChanges(t *testing.T) {
	at, ctx := token.Murmur3{}.Token(int32Value(1)), context.Background()
	cleanup := func(r *counterRig) {
		keep := func() []token.Range { return []token.Range{{Start: at, End: token.Murmur3{}.Max()}} }
		errorsOf(r.t, errors.Join(r.e.Flush(ctx), r.e.Compactions().CleanupBy(ctx, r.table.ID, keep, 0)))
	}
	emptyLog := func(r *counterRig) {
		r.stopped(Options{}, func() error { return vfs.RemoveAll(r.disk, "/d/commitlog") })
	}
	for name, x := range map[string]struct {
		changes bool
		event   func(*counterRig)
	}{
		"a kill": {false, func(r *counterRig) { r.restart(r.disk.KillClone()) }},
		"a stop and a power cut": {false, func(r *counterRig) {
			r.stopped(Options{}, func() error { r.disk = r.disk.CrashClone(rand.New(rand.NewPCG(1, 1))); return nil })
		}},
		"a drain and a power cut":  {false, func(r *counterRig) { errorsOf(r.t, r.e.Drain(ctx)); r.powerCut() }},
		"a drain and an empty log": {false, func(r *counterRig) { errorsOf(r.t, r.e.Drain(ctx)); emptyLog(r) }},
		"a compaction": {false, func(r *counterRig) {
			errorsOf(r.t, errors.Join(r.e.Flush(ctx), r.e.Compactions().Major(ctx, r.table.ID, false)))
		}},
		"a cleanup and a copy": {false, func(r *counterRig) { cleanup(r); r.e.CounterIDs().Regain(r.table.ID, wholeRing) }},

		"a power cut":              {true, (*counterRig).powerCut},
		"an empty log":             {true, emptyLog},
		"a truncation":             {true, func(r *counterRig) { errorsOf(r.t, r.e.Truncate(r.table.ID, nil)) }},
		"a cleanup and a kill":     {true, func(r *counterRig) { cleanup(r); r.restart(r.disk.KillClone()) }},
		"a cleanup on a full disk": {true, func(r *counterRig) { r.full = true; cleanup(r); r.restart(r.disk.KillClone()); r.full = false }},
		"a lost disk":              {true, func(r *counterRig) { r.stopped(Options{DiskLost: true}, func() error { return nil }) }},
		"a restored node":          {true, func(r *counterRig) { r.stopped(Options{Restored: true}, func() error { return nil }) }},
		"a start on a full disk and a power cut": {true, func(r *counterRig) {
			r.stopped(Options{}, func() error { r.full = true; return nil })
			r.count()
			r.powerCut()
			r.full = false
		}},
		"a removed SSTable": {true, func(r *counterRig) {
			dir := folder.Dir("/d", r.table)
			errorsOf(r.t, r.e.Flush(ctx))
			r.stopped(Options{}, func() error {
				return errors.Join(vfs.RemoveAll(r.disk, dir), r.disk.MkdirAll(dir), vfs.WriteFile(r.disk, path.Join(dir, folder.RestoredMark), nil))
			})
		}},
		"a damaged file of ids": {true, func(r *counterRig) {
			r.stopped(Options{}, func() error { return vfs.WriteFile(r.disk, smallfile.CounterIDs.Path("/d"), []byte("{")) })
		}},
		"a run of a version that ignores the file": {true, func(r *counterRig) {
			var old []byte
			r.stopped(Options{}, func() (err error) { old, err = smallfile.CounterIDs.Load(r.disk, "/d"); return err })
			r.count()
			r.stopped(Options{}, func() error { return smallfile.CounterIDs.Save(r.disk, "/d", old) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := &counterRig{t: t, table: newShape(shapes - 1)}
			r.start(vfs.NewMem(), Options{})
			defer func() { errorsOf(t, r.e.Close()) }()
			before := r.count()
			x.event(r)
			after := r.count()
			if (after != before) != x.changes {
				t.Errorf("the id was %v, and is %v", before, after)
			}
			if r.restart(r.disk.KillClone()); r.count() != after {
				t.Error("a later kill has changed the id")
			}
		})
	}
}
