package manifest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const testManifest = "/m/manifest.journal"

func newManifestFS(t testing.TB) *vfs.Mem {
	fs := vfs.NewMem()
	if err := fs.MkdirAll("/m"); err != nil {
		t.Fatal(err)
	}
	return fs
}

func tableNumber(n uint64) sstable.Descriptor {
	return sstable.Descriptor{Version: "nb", ID: fmt.Sprint(n), Format: "big"}
}

// TestManifestOld opens a manifest of an early version, which holds only truncations.
func TestManifestOld(t *testing.T) {
	fs := newManifestFS(t)
	j, _, err := commitlog.OpenJournal(fs, testManifest)
	if err != nil {
		t.Fatal(err)
	}
	id := schema.UUID{1, 2, 3}
	if err := j.Append(binary.LittleEndian.AppendUint64(append([]byte{1}, id[:]...), 77)); err != nil {
		t.Fatal(err)
	}
	j.Close()
	m, err := Open(fs, testManifest, nil)
	if err != nil || m.state.tables[id].Truncated != 77 || m.state.reached != 77 || m.state.released != 0 {
		t.Errorf("%+v, %v", m, err)
	}
}

// TestManifest makes random edits, with failing writes and power cuts in between. A start must find the state after the
// last durable edit, or after one of the failed edits that followed.
func TestManifest(t *testing.T) {
	boom := errors.New("boom")
	for seed := range uint64(15) {
		r := rand.New(rand.NewPCG(seed, 0))
		mem := newManifestFS(t)
		failing := false
		fs := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
			if failing && op != vfs.OpClose && r.IntN(3) == 0 {
				return boom
			}
			return nil
		}}
		m, err := Open(fs, testManifest, nil)
		if err != nil {
			t.Fatal(err)
		}
		ids := []schema.UUID{{1}, {2}, {3}}
		snapshot := func(m *Manifest) string { return showState(&m.state) }
		possible := []string{snapshot(m)} // what a crash may leave
		for step := range 300 {
			id := ids[r.IntN(len(ids))]
			var e Edit
			for range 1 + r.IntN(3) {
				d := tableNumber(r.Uint64N(20) + 1)
				switch r.IntN(9) {
				case 0:
					e = e.Flushed(id, r.Uint64N(1000))
				case 1:
					e = e.Truncated(id, r.Uint64N(1000))
				case 2:
					e = e.Released(r.Uint64N(1000))
				case 3, 4, 5:
					e = e.Add(id, Written{d, r.IntN(5), r.Int64N(100), r.Int64N(3)})
				case 6:
					e = e.Remove(id, d)
				case 7:
					e = e.Forget(id, d)
				case 8:
					e = e.Begun(id, d, Unfinished)
				}
			}
			if r.IntN(40) == 0 {
				e = e.dropped(id)
			}
			failing = r.IntN(4) == 0
			err := m.Commit(e)
			failing = false
			if err == nil {
				possible = nil
			} else if !errors.Is(err, boom) {
				t.Fatal(err)
			}
			possible = append(possible, snapshot(m))
			if r.IntN(10) > 0 {
				continue
			}
			crashed, err := Open(mem.CrashClone(r), testManifest, nil)
			if err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
			found := false
			for _, p := range possible {
				found = found || p == snapshot(crashed)
			}
			if !found {
				t.Fatalf("seed %d, step %d: found\n%s\nwant one of %d, the last\n%s", seed, step, snapshot(crashed), len(possible),
					possible[len(possible)-1])
			}
		}
		if err := m.Sync(); err != nil {
			t.Fatal(err)
		}
		want := snapshot(m)
		m.Close()
		if m, err = Open(mem, testManifest, nil); err != nil || snapshot(m) != want {
			t.Fatalf("seed %d: after all %v", seed, err)
		}
	}
}

// showState prints a state.
func showState(s *state) string {
	out := fmt.Sprintln(s.reached, s.released)
	for i := range 4 {
		if t := s.tables[schema.UUID{byte(i)}]; t != nil && len(t.Live)+len(t.Dead)+int(t.Flushed+t.Truncated+t.generation) > 0 {
			out += fmt.Sprintln(i, t.Live, t.Dead, t.Begun, t.Flushed, t.Truncated, t.generation)
		}
	}
	return out
}

// TestManifestRewritten checks that the file stays within a few times the size of its content.
func TestManifestRewritten(t *testing.T) {
	fs := newManifestFS(t)
	m, err := Open(fs, testManifest, nil)
	if err != nil {
		t.Fatal(err)
	}
	id := schema.UUID{9}
	for i := range uint64(5000) {
		e := Edit(nil).Add(id, Written{Descriptor: tableNumber(i + 1)}).Flushed(id, i)
		if i > 0 {
			e = e.Remove(id, tableNumber(i)).Forget(id, tableNumber(i))
		}
		if err := m.Commit(e); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := fs.Stat(testManifest); err != nil || info.Size > rewriteSize+1000 {
		t.Errorf("%d bytes, %v", info.Size, err)
	}
	m.Close()
	m, err = Open(fs, testManifest, nil)
	if err != nil || len(m.state.tables[id].Live) != 1 || m.NextGeneration(id) != 5001 {
		t.Errorf("%+v, %v", m.state.tables[id], err)
	}
}

// FuzzManifest checks that an edit is either refused or readable again unchanged.
func FuzzManifest(f *testing.F) {
	id := schema.UUID{7}
	f.Add([]byte(Edit(nil).Add(id, Written{tableNumber(3), 1, 2, 3}).Remove(id, tableNumber(2)).Flushed(id, 9).Truncated(id, 4).Released(3)))
	f.Add([]byte(Edit(nil).Generation(id, 3).Forget(id, tableNumber(1)).Reached(8).dropped(id)))
	f.Fuzz(func(t *testing.T, b []byte) {
		a := state{tables: map[schema.UUID]*Entry{}}
		if a.apply(b) != nil {
			return
		}
		c := state{tables: map[schema.UUID]*Entry{}}
		if err := c.apply(a.encode()); err != nil {
			t.Fatal(err)
		}
		if x, y := a.encode(), c.encode(); len(x) != len(y) || a.reached != c.reached || a.released != c.released {
			t.Fatalf("%x\n%x", x, y)
		}
	})
}
