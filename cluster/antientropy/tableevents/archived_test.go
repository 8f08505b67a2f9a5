package tableevents

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// moment is the state of the model after one step.
type moment struct {
	at   int64
	rows [2]map[uint32]bool
	// snapshots lists the snapshots from which the moment descends.
	snapshots []savedNode
}

// savedNode is a snapshot of a whole node. Its position is nil in the snapshots of older versions.
type savedNode struct {
	files    map[string][]byte
	position *archive.Position
}

// timeTravel is a node that archives its commit log, and a model of all states that the node has ever had.
type timeTravel struct {
	t      *testing.T
	rng    *rand.Rand
	disk   *vfs.Mem
	local  *schema.Table
	tables [2]*schema.Table
	dir    string
	g      *Log
	now    moment
	past   []moment
	// goal is the point of the last restore, which the operator may have left in the settings.
	goal  *archive.Point
	steps []string
}

func newTimeTravel(t *testing.T, seed uint64) *timeTravel {
	w := &timeTravel{t: t, rng: harness.Rand(seed), disk: vfs.NewMem(), dir: "/0", now: moment{rows: [2]map[uint32]bool{{}, {}}}}
	s := schema.NewSnapshot(system.Keyspaces()...)
	w.local = s.Table("system", "local")
	for i := range w.tables {
		copied := *w.local
		copied.Keyspace, copied.Name, copied.ID = "ks", fmt.Sprint("t", i), schema.UUID{byte(i + 1)}
		w.tables[i] = &copied
	}
	must(t, w.disk.MkdirAll("/archive"))
	w.start(nil)
	return w
}

func (w *timeTravel) start(from *archive.Position) {
	<-time.After(time.Second)
	e, err := storage.Open(w.dir, storage.Options{FS: w.disk, SegmentSize: 1 << 16, RestoredFrom: from, Archive: func(ctx context.Context, from, name string) error {
		return vfs.CopyFile(ctx, w.disk, from, "/archive/"+name)
	}})
	must(w.t, err)
	_, err = e.Replay(schema.SnapshotOf(w.local, w.tables[0], w.tables[1]))
	must(w.t, err)
	w.g = &Log{Engine: e, Table: w.local, Partitioner: token.Murmur3{}, Clock: clock.New(clock.Options{Now: time.Now})}
	w.g.Exists = func(schema.UUID) bool { return true }
	must(w.t, w.g.Load(w.t.Context()))
}

// stop waits until the archive has all writes, and closes the engine.
func (w *timeTravel) stop() {
	<-time.After(15 * time.Second)
	must(w.t, w.g.Engine.Close())
}

func (w *timeTravel) write(i int, key uint32, live bool) {
	var b request.Builder
	k := binary.BigEndian.AppendUint32(nil, key)
	b.Reset(w.tables[i], k, token.Murmur3{}.Token(k))
	b.Row(nil)
	c := row.Cell{Column: w.local.ByName["rack"].ID, Value: k, Timestamp: time.Now().UnixMicro(), Local: row.NoLocal}
	if w.now.rows[i][key] = true; !live {
		c.Value, c.Local = nil, time.Now().Unix()
		delete(w.now.rows[i], key)
	}
	b.Cell(c)
	_, err := w.g.Engine.Apply([]request.Mutation{b.Mutation()})
	must(w.t, err)
}

// truncate truncates a table as a node does.
func (w *timeTravel) truncate(i int) {
	note := func() error { return w.g.Note(Truncated, w.g.Mark(), w.tables[i].ID) }
	must(w.t, errors.Join(w.g.Engine.Truncate(w.tables[i].ID, note), note()))
	clear(w.now.rows[i])
}

func (w *timeTravel) snapshot(positioned bool) {
	s, ids := savedNode{files: map[string][]byte{}}, []schema.UUID{w.local.ID, w.tables[0].ID, w.tables[1].ID}
	if positioned {
		s.position = w.g.Engine.Position(ids)
	}
	must(w.t, w.g.Engine.Flush(w.t.Context()))
	for _, id := range ids {
		live, err := w.g.Engine.Live(id)
		must(w.t, err)
		for _, f := range live.Files {
			names, err := w.disk.List(f.Dir())
			must(w.t, err)
			for _, name := range names {
				if file := path.Join(f.Dir(), name); strings.HasPrefix(name, f.Descriptor().String()+"-") {
					s.files[strings.TrimPrefix(file, w.dir)], err = vfs.ReadFile(w.disk, file, 1<<20)
					must(w.t, err)
				}
			}
		}
		live.Release()
	}
	w.now.snapshots = append(slices.Clip(w.now.snapshots), s)
}

// replay restores the archive. It is interrupted once it has been given that many segments, in both of its passes together.
func (w *timeTravel) replay(segments int) error {
	<-time.After(time.Second)
	_, err := w.g.Engine.Restore(w.t.Context(), *w.goal, Archived{w.g}, func(yield func(string, error) bool) {
		names, err := w.disk.List("/archive")
		for _, name := range names {
			if segments--; segments < 0 {
				err = context.Canceled
			}
			if !yield("/archive/"+name, err) {
				return
			}
		}
	})
	return err
}

// restore puts a snapshot on an empty disk, and restores it to a moment that descends from it.
func (w *timeTravel) restore() {
	to := w.past[w.rng.IntN(len(w.past))]
	w.goal = &archive.Point{Until: to.at, Time: to.at}
	if w.rng.IntN(5) == 0 {
		to, w.goal = w.past[len(w.past)-1], &archive.Point{Until: math.MaxInt64, Time: math.MaxInt64}
	}
	which := w.rng.IntN(len(to.snapshots))
	from := to.snapshots[which]
	w.steps = append(w.steps, fmt.Sprintf("snapshot %d to %v", which, time.UnixMicro(w.goal.Time).UTC()))
	w.stop()
	w.dir = fmt.Sprint("/", len(w.past))
	for name, content := range from.files {
		must(w.t, errors.Join(w.disk.MkdirAll(path.Dir(w.dir+name)), vfs.WriteFile(w.disk, w.dir+name, content)))
	}
	w.start(from.position)
	if names, _ := w.disk.List("/archive"); w.rng.IntN(3) == 0 && w.replay(len(names)+w.rng.IntN(len(names)+1)) != nil {
		w.steps = append(w.steps, "interrupted")
		w.stop()
		w.start(nil)
	}
	must(w.t, w.replay(math.MaxInt))
	w.now = to.clone()
}

func (m moment) clone() moment {
	m.rows = [2]map[uint32]bool{maps.Clone(m.rows[0]), maps.Clone(m.rows[1])}
	return m
}

// check compares the node with the model, and makes the present a moment that later restores can return to.
func (w *timeTravel) check() {
	for i, table := range w.tables {
		it, err := w.g.Engine.ReadAll(w.t.Context(), table.ID)
		must(w.t, err)
		it = row.LiveFilter(it, table, time.Now().Unix())
		got := map[uint32]bool{}
		for it.NextPartition() {
			if it.NextRow() != nil {
				got[binary.BigEndian.Uint32(it.Key())] = true
			}
		}
		if it.Close(); !maps.Equal(got, w.now.rows[i]) {
			w.t.Fatalf("table %d has %v, want %v after:\n%s", i, got, w.now.rows[i], strings.Join(w.steps, "\n"))
		}
	}
	<-time.After(time.Second)
	w.now.at = time.Now().UnixMicro()
	w.past = append(w.past, w.now.clone())
	<-time.After(time.Second)
}

// TestRestoresToPointsInTime draws histories of writes, truncations, snapshots, restarts and restores. A restore must bring the state that
// the node had at the chosen time, also if that time lies on a branch that an earlier restore has abandoned.
func TestRestoresToPointsInTime(t *testing.T) {
	for seed := range harness.Seeds(t, 20) {
		harness.Bubble(t, func(t *testing.T) {
			w := newTimeTravel(t, seed)
			defer func() { _ = w.g.Engine.Close() }() // a failure may have left it closed
			w.snapshot(seed%2 == 0)
			for range 40 {
				w.check()
				step := []string{"write", "write", "write", "write", "delete", "truncate", "snapshot", "restart", "restore", "restore"}[w.rng.IntN(10)]
				i := w.rng.IntN(2)
				w.steps = append(w.steps, fmt.Sprint(time.Now().UTC().Format(time.TimeOnly), " ", step, " ", i))
				switch step {
				case "write", "delete":
					w.write(i, w.rng.Uint32N(6), step == "write")
				case "truncate":
					w.truncate(i)
				case "snapshot":
					w.snapshot(i == 0)
				case "restart":
					w.stop()
					if w.start(nil); w.goal != nil && i == 0 {
						must(t, w.replay(math.MaxInt))
					}
				case "restore":
					w.restore()
				}
			}
			w.check()
		})
	}
}
