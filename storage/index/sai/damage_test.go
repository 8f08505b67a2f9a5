package sai_test

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// searchedTable is one SSTable on a real disk, and searches that find all its rows.
type searchedTable struct {
	e     *storage.Engine
	table *schema.Table
	file  *table.File
	reads []*request.Read
	epoch uint64
}

func newSearchedTable(t testing.TB, rows, tags, dim int) *searchedTable {
	return newSearchedTableOn(t, vfs.OS{}, rows, tags, dim)
}

func newSearchedTableOn(t testing.TB, fsys vfs.FS, rows, tags, dim int) *searchedTable {
	table := enginetest.NewTable("searched", enginetest.Column("k", schema.PartitionKey, types.TInt), enginetest.Column("c", schema.Clustering, types.TInt),
		enginetest.Column("tag", schema.Regular, types.TInt), enginetest.Column("v", schema.Regular, types.VectorOf(types.TFloat, dim)))
	table = enginetest.IndexedBy(table, enginetest.AttachedOn(table, "v", schema.TargetSimple), enginetest.AttachedOn(table, "tag", schema.TargetSimple))
	e := enginetest.Open(t, t.TempDir(), storage.Options{FS: fsys}, table)
	t.Cleanup(func() { e.Close() })
	s, random := &searchedTable{e: e, table: table, epoch: 1}, rand.New(rand.NewPCG(1, 2))
	draw := func() (v []byte) {
		for range dim {
			v = types.AppendFloat32(v, float32(random.NormFloat64()))
		}
		return v
	}
	for k := range rows {
		for column, value := range map[string][]byte{"tag": enginetest.Int32(k % tags), "v": draw()} {
			cell := row.Cell{Column: table.ByName[column].ID, Timestamp: 1, Local: row.NoLocal, Value: value}
			if _, err := e.Apply([]request.Mutation{enginetest.Put(table, enginetest.Int32(k), [][]byte{enginetest.Int32(k)}, cell)}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := errors.Join(e.Flush(t.Context()), e.Indexer().Await(t.Context(), table.ID)); err != nil {
		t.Fatal(err)
	}
	s.file = indexedFiles(e, table)[0]
	open := request.KeyBound{Open: true}
	all := request.Read{Table: table, Now: 1000, Range: request.KeyRange{Start: open, End: open}}
	for tag := range tags {
		byTag, byVector := all, all
		byTag.Filter = []request.Filter{{Column: table.ByName["tag"], Op: request.OpEQ, Value: enginetest.Int32(tag)}}
		byVector.Nearest = &request.Nearest{Column: table.ByName["v"], Query: draw(), Limit: 10}
		s.reads = append(s.reads, &byTag, &byVector)
	}
	return s
}

// answers returns the rows of all searches.
func (s *searchedTable) answers(t *testing.T) (texts []string) {
	for _, rd := range s.reads {
		it, err := s.e.Read(t.Context(), rd)
		if err != nil {
			t.Fatal(err)
		}
		found := collect(t, it, s.table, 0)
		if rd.Nearest != nil {
			found = bestOf(found, rd.Nearest, vector.Cosine)
		}
		for _, r := range found {
			texts = append(texts, r.text)
		}
	}
	return texts
}

// damage zeroes a KiB of the index file, or cuts the file there. It empties the cache, which has the sound pages.
func (s *searchedTable) damage(t *testing.T, at int64, cut bool) os.FileInfo {
	f, err := os.OpenFile(indexFileOf(s.file), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	before, err := f.Stat()
	if err != nil {
		t.Fatal(err)
	}
	if cut {
		err = f.Truncate(at)
	} else {
		_, err = f.WriteAt(make([]byte, min(1024, before.Size()-at)), at)
	}
	err = errors.Join(err, os.Chtimes(f.Name(), time.Time{}, before.ModTime())) // a bad disk keeps the time too
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	s.e.Cache().Clear()
	return before
}

// TestDamagedIndexFile damages each block of an index file that is in use. Searches must find the same rows, and the
// file must be built again without a call for that.
func TestDamagedIndexFile(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, how := range []string{"cut", "rot", "rot and copy", "rot and verify"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			s := newSearchedTable(t, 500, 40, 3)
			want, ix, size := s.answers(t), s.e.Indexer(), s.file.Size()-s.file.SizeWithoutIndexes()
			for at := int64(0); at < size; at += 1024 {
				damaged := s.damage(t, at, how == "cut")
				switch how {
				case "rot and copy":
					s.copyIndexes(t)
					fallthrough
				case "rot and verify":
					ix.Verify(t.Context(), s.table.ID)
				}
				if got := s.answers(t); !slices.Equal(got, want) {
					t.Fatalf("at %d: searches find %d rows, and not the %d from before", at, len(got), len(want))
				}
				harness.Await(t, fmt.Sprintf("the file with damage at %d is built again", at), func() bool {
					now, err := os.Stat(indexFileOf(s.file))
					built := err == nil && (!os.SameFile(now, damaged) || now.ModTime().After(damaged.ModTime()))
					if !built && how != "rot and copy" { // no search reads the directory again, and a build may hold off Verify
						ix.Verify(t.Context(), s.table.ID)
					}
					return built
				})
				if err := ix.Await(t.Context(), s.table.ID); err != nil || !slices.Equal(s.answers(t), want) {
					t.Fatalf("at %d: the new file gives other rows (%v)", at, err)
				}
			}
		})
	}
}

// copyIndexes creates an index and drops it. Both copy the others into a new file.
func (s *searchedTable) copyIndexes(t *testing.T) {
	for _, next := range []*schema.Table{enginetest.IndexedBy(s.table, append(slices.Clone(s.table.Indexes), enginetest.AttachedOn(s.table, "c", schema.TargetSimple))...), s.table} {
		s.epoch++
		s.e.SetSchema(enginetest.SchemaAt(s.epoch, next))
		if err := s.e.Indexer().Await(t.Context(), s.table.ID); err != nil {
			t.Fatal(err)
		}
	}
}

// TestDamageWithinSearch damages an index file after a search has handed out rows. The search must find the others too.
func TestDamageWithinSearch(t *testing.T) {
	t.Parallel()
	const rows = 5000
	s := newSearchedTable(t, rows, 5, 2)
	it, err := s.e.Read(t.Context(), s.reads[0])
	if err != nil || !it.NextPartition() || it.NextRow() == nil {
		t.Fatal("the search finds nothing: ", err)
	}
	searched := s.file.Indexes()
	s.damage(t, 0, true)
	want := filtered(t, s.e, s.reads[0])[1:]
	if got := collect(t, it, s.table, 0); !slices.EqualFunc(got, want, func(a, b foundRow) bool { return a.text == b.text }) || searched.Damage() == nil {
		t.Errorf("the search finds %d more rows, want %d; its damage: %v", len(got), len(want), searched.Damage())
	}
}

// keepingIndexFiles is a file system that refuses to replace an index file, as Windows does on exFAT while the file is open.
type keepingIndexFiles struct{ vfs.FS }

func (k keepingIndexFiles) Rename(from, to string) error {
	if _, err := k.Stat(to); err == nil && strings.HasSuffix(to, "Attached.db") {
		return &fs.PathError{Op: "rename", Path: to, Err: fs.ErrPermission}
	}
	return k.FS.Rename(from, to)
}

// TestIndexFileThatCannotBeReplaced creates and drops a further index on such a file system.
func TestIndexFileThatCannotBeReplaced(t *testing.T) {
	s := newSearchedTableOn(t, keepingIndexFiles{vfs.OS{}}, 100, 3, 4)
	want := s.answers(t)
	if s.copyIndexes(t); !slices.Equal(s.answers(t), want) {
		t.Error("the searches find other rows")
	}
}
