package storage

import (
	"errors"
	"path"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestChecksumsOfSSTable flips a bit in each component of an open SSTable that has no checksum in Cassandra's format. It
// must not pass verify, nor reach another node. Checksums of another SSTable under its name must count for nothing.
func TestChecksumsOfSSTable(t *testing.T) {
	table := newTable("summed", col{"k", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"v", schema.Regular, types.TInt, false})
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	sound := vfs.NewMem()
	e, _ := mustOpen(t, "/d", Options{FS: sound}, table)
	defer e.Close()
	for k := range 1200 { // Index.db gets several pages
		cell := row.Cell{Column: table.ByName["v"].ID, Timestamp: 1, Local: row.NoLocal, Value: int32Value(k)}
		_, err := e.Apply([]request.Mutation{put(table, int32Value(k), [][]byte{int32Value(k)}, cell)})
		if must(err); k == 1000 || k == 1199 {
			must(e.Flush(t.Context()))
		}
	}
	files := e.tables.Get(table.ID).Current().Files()
	dir, d, other := files[0].Dir(), files[0].Descriptor(), files[1].Descriptor()
	read := func(d sstable.Descriptor, component string) []byte {
		b, err := vfs.ReadFile(sound, path.Join(dir, d.File(component)), 1<<20)
		must(err)
		return b
	}
	discard := func(string, int64, []byte) error { return nil }
	for _, component := range []string{sstable.CompIndex, sstable.CompSummary, sstable.CompFilter, sstable.CompCRC} {
		disk := sound.KillClone()
		r, err := sstable.Open(disk, dir, d)
		must(err)
		must(errors.Join(r.Verify(), r.Send(discard)))
		b := read(d, component)
		f, err := disk.Open(path.Join(dir, d.File(component)))
		must(err)
		_, err = f.WriteAt([]byte{b[len(b)-1] ^ 1}, int64(len(b)-1))
		must(errors.Join(err, f.Close()))
		if verified, sent := r.Verify(), r.Send(discard); !errors.Is(verified, sstable.ErrCorrupt) || !errors.Is(sent, sstable.ErrCorrupt) {
			t.Errorf("%s is damaged; Verify: %v; Send: %v", component, verified, sent)
		}
		r.Close()
	}
	disk := sound.KillClone()
	must(vfs.WriteFile(disk, path.Join(dir, d.File(sstable.CompChecksums)), read(other, sstable.CompChecksums)))
	r, err := sstable.Open(disk, dir, d)
	must(err)
	defer r.Close()
	must(errors.Join(r.Verify(), r.Spoilt(), sstable.AddChecksums(disk, dir, d)))
	if b, err := vfs.ReadFile(disk, path.Join(dir, d.File(sstable.CompChecksums)), 1<<20); err != nil || string(b) != string(read(d, sstable.CompChecksums)) {
		t.Errorf("the checksums that were added are not those of the writer (%v)", err)
	}
}
