package manifest

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

func FuzzRun(f *testing.F) {
	f.Add((&Run{Generation: 1, Epoch: 300, Tables: idSet{}.With(schema.UUID{1}, schema.UUID{1}), Flushed: true}).encode(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r := decodeRun(b, nil); r != nil && !sameRun(r, decodeRun(r.encode(nil), nil)) {
			t.Errorf("%+v is not read back", r)
		}
	})
}

// TestTruncationsInRunJournal reads a truncation between two runs and after them, in the present form and in that of version 0.5.0.
func TestTruncationsInRunJournal(t *testing.T) {
	first := &Run{Generation: 1, Epoch: 7}
	for i := range shortRun + 1 {
		id := schema.UUID{1, byte(i)}
		first.Tables = first.Tables.With(id, id)
	}
	second := &Run{Generation: 1, Epoch: 8, Tables: first.Tables.Without(schema.UUID{1, 0})}
	truncation, padded := Truncation{schema.UUID{1, 2}, 9}, schema.UUID{9}
	for form, encode := range map[string]func(*Run) []byte{
		"present": func(*Run) []byte { return truncation.encode() },
		"0.5.0": func(r *Run) []byte {
			return slices.Concat([]byte{1, byte(r.Epoch), runChanged}, truncation.Table[:], truncation.Table[:], padded[:], padded[:])
		},
	} {
		for _, records := range [][][]byte{
			{first.encode(nil), encode(first), second.encode(first)},
			{first.encode(nil), second.encode(first), encode(second)},
		} {
			disk := vfs.NewMem()
			journal, err := commitlog.ReplaceJournal(disk, "/"+RunName, format.V1, records)
			if err != nil {
				t.Fatal(err)
			}
			if err := journal.Close(); err != nil {
				t.Fatal(err)
			}
			got, err := LastRun(disk, "/")
			if err != nil || got == nil || !sameRun(got, second) || got.Truncation != truncation {
				t.Errorf("the form %s is read as %+v, %v", form, got, err)
			}
		}
	}
}

func sameRun(a, b *Run) bool {
	for range a.Tables.Diff(b.Tables) {
		return false
	}
	return a.Generation == b.Generation && a.Epoch == b.Epoch && a.Flushed == b.Flushed
}
