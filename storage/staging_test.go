package storage

import (
	"bytes"
	"errors"
	"log/slog"
	"math"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// stagedRestore restores one SSTable, whose row has the timestamp 100, by the steps of helenus restore.
type stagedRestore struct {
	t         *testing.T
	mem       *vfs.Mem
	e         *Engine
	table     *schema.Table
	files     map[string][]byte
	ranges    string
	emptiedAt int64
}

func newStagedRestore(t *testing.T, fsys func(*vfs.Mem) vfs.FS) *stagedRestore {
	r := &stagedRestore{t: t, mem: vfs.NewMem(), table: kvTable("a"), files: map[string][]byte{}, ranges: "ranges"}
	from, _ := mustOpen(t, "/from", Options{FS: r.mem}, r.table)
	defer from.Close()
	mustApply(t, from, kv(r.table, 1, 1, 1, 100))
	mustFlush(t, from)
	dir, _ := from.Dir(r.table.ID)
	names, err := r.mem.List(dir)
	r.must(err)
	for _, name := range names {
		r.files[name], err = vfs.ReadFile(r.mem, path.Join(dir, name), 1<<20)
		r.must(err)
	}
	r.files["received.1"] = nil
	r.e, _ = mustOpen(t, "/d", Options{FS: fsys(r.mem)}, r.table)
	t.Cleanup(func() { r.e.Close() })
	return r
}

func (r *stagedRestore) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *stagedRestore) area() *transfer.Staging {
	area, err := r.e.Transfers().Staging(r.table.ID, "job", r.ranges, r.emptiedAt)
	r.must(err)
	return area
}

func (r *stagedRestore) begin() (files []string, imported bool) {
	files, imported, err := r.area().Begin(r.t.Context())
	r.must(err)
	return files, imported
}

func (r *stagedRestore) send() {
	r.begin()
	for name, b := range r.files {
		r.must(r.area().Put(name, int64(len(b)), bytes.NewReader(b)))
	}
}

// left returns the files below the folder staging.
func (r *stagedRestore) left() (files []string) {
	dir, _ := r.e.Dir(r.table.ID)
	for todo := []string{dir + "/staging"}; len(todo) > 0; todo = todo[1:] {
		if info, err := r.mem.Stat(todo[0]); err == nil && !info.Dir {
			files = append(files, path.Base(todo[0]))
		}
		names, _ := r.mem.List(todo[0])
		for _, name := range names {
			todo = append(todo, path.Join(todo[0], name))
		}
	}
	return files
}

func TestRestoreWithoutRoomLeavesNoFiles(t *testing.T) {
	r := newStagedRestore(t, func(mem *vfs.Mem) vfs.FS { return mem })
	r.send()
	if err := r.area().Put("nb-2-big-Data.db", math.MaxInt64, bytes.NewReader(nil)); err == nil || len(r.left()) > 0 {
		t.Fatalf("%v, and %q are left", err, r.left())
	}
	r.send()
	r.must(r.area().Import(t.Context(), func() error { return nil }))
}

// TestRestoreBesideDamagedCopy restores an SSTable three times. Only the damage of the live one makes the table take it again.
func TestRestoreBesideDamagedCopy(t *testing.T) {
	r := newStagedRestore(t, func(mem *vfs.Mem) vfs.FS { return mem })
	dir, _ := r.e.Dir(r.table.ID)
	restore := func(want int) []sstable.Descriptor {
		r.send()
		r.must(r.area().Import(t.Context(), func() error { return nil }))
		r.must(r.area().End(t.Context()))
		live, err := sstable.List(r.mem, dir)
		if err != nil || len(live) != want {
			t.Fatalf("the table has %v, want %d SSTables: %v", live, want, err)
		}
		return live
	}
	restore(1)
	data := path.Join(dir, restore(1)[0].File(sstable.CompData))
	content, err := vfs.ReadFile(r.mem, data, 1<<20)
	r.must(err)
	content[len(content)/2]++
	r.must(errors.Join(r.e.Close(), vfs.WriteFile(r.mem, data, content)))
	r.e, _ = mustOpen(t, "/d", Options{FS: r.mem}, r.table)
	restore(2)
}

// TestAbandonedRestore checks that an interrupted restore accepts its own rows in the table and no others, and that its files go away.
func TestAbandonedRestore(t *testing.T) {
	steps := map[string]func(*stagedRestore){
		"send":   (*stagedRestore).send,
		"check":  func(r *stagedRestore) { r.begin() },
		"import": func(r *stagedRestore) { r.must(r.area().Import(r.t.Context(), func() error { return nil })) },
		"half-import": func(r *stagedRestore) {
			_ = r.area().Import(r.t.Context(), func() error { return errors.New("interrupted") }) // the rows are live by then
		},
		"repair":    func(r *stagedRestore) { mustApply(r.t, r.e, kv(r.table, 1, 1, 1, 100)) },
		"write":     func(r *stagedRestore) { mustApply(r.t, r.e, kv(r.table, 2, 1, 1, 200)) },
		"write-old": func(r *stagedRestore) { mustApply(r.t, r.e, kv(r.table, 2, 1, 1, 50)) },
		"truncate":  func(r *stagedRestore) { r.emptiedAt++; r.must(r.e.Truncate(r.table.ID, nil)) },
		// An older version, or a crash, leaves the files at a truncation.
		"truncated": func(r *stagedRestore) { r.emptiedAt++ },
		"operator": func(r *stagedRestore) {
			dir, _ := r.e.Dir(r.table.ID)
			r.must(errors.Join(r.mem.MkdirAll(dir+"/staging/mine"), vfs.WriteFile(r.mem, dir+"/staging/mine/received.1", nil)))
		},
		"move": func(r *stagedRestore) { r.ranges += "x" },
		"wait": func(r *stagedRestore) {
			<-time.After(time.Hour)
			r.must(r.e.Transfers().ExpireStaged(time.Now().Add(-90*time.Minute), slog.New(slog.DiscardHandler)))
		},
	}
	const nothing, marks, sstables = "nothing", "marks", "SSTables"
	for _, c := range []struct {
		steps              string
		occupied, imported bool
		left               string
	}{
		{"send", false, false, sstables},
		{"send write-old", true, false, sstables},
		{"send truncate write", true, false, nothing},
		{"send check truncated write-old", true, false, sstables},
		{"send check write", true, false, sstables},
		{"send check repair", false, false, sstables},
		{"send check half-import", false, false, sstables},
		{"send check half-import write", true, false, sstables},
		{"send check import", false, true, marks},
		{"send check import write", true, true, marks},
		{"send check import move check", false, false, marks},
		{"operator truncate wait wait", false, false, sstables},
		{"send wait", false, false, sstables},
		{"send wait wait", false, false, nothing},
		{"send check half-import wait wait", false, false, marks},
		{"send check import wait wait", false, true, marks},
		{"send check import write wait wait", true, false, nothing},
	} {
		t.Run(c.steps, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				r := newStagedRestore(t, func(mem *vfs.Mem) vfs.FS { return mem })
				for step := range strings.FieldsSeq(c.steps) {
					steps[step](r)
				}
				left := nothing
				if files := r.left(); slices.Contains(files, "received.1") {
					left = sstables
				} else if len(files) > 0 {
					left = marks
				}
				occupied := r.area().Occupied()
				if _, imported := r.begin(); occupied != c.occupied || imported != c.imported || left != c.left {
					t.Errorf("occupied: %v, imported: %v, left: %s; want %+v", occupied, imported, left, c)
				}
			})
		})
	}
}

// TestReceiptGoesBeforeItsSSTable interrupts the removal of staged files at each file. A receipt must never outlive a file of its SSTable.
func TestReceiptGoesBeforeItsSSTable(t *testing.T) {
	for allowed, done := 0, false; !done; allowed++ {
		removals := 0
		r := newStagedRestore(t, func(mem *vfs.Mem) vfs.FS {
			return &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, name string) error {
				if op == vfs.OpRemove && strings.Contains(name, "/staging/") {
					if removals++; removals > allowed {
						return errors.New("interrupted")
					}
				}
				return nil
			}}
		})
		r.send()
		done = r.area().End(t.Context()) == nil
		if files := r.left(); slices.Contains(files, "received.1") && len(files) != len(r.files) {
			t.Fatalf("%v are left", files)
		}
	}
}
