package manifest

import (
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

func FuzzRun(f *testing.F) {
	f.Add((&Run{Generation: 1, Epoch: 300, Tables: idSet{}.With(schema.UUID{1}, schema.UUID{1}), Flushed: true}).encode(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r := decodeRun(b, nil); r != nil && !sameRun(r, decodeRun(r.encode(nil), nil)) {
			t.Errorf("%+v is not read back", r)
		}
	})
}

func sameRun(a, b *Run) bool {
	for range a.Tables.Diff(b.Tables) {
		return false
	}
	return a.Generation == b.Generation && a.Epoch == b.Epoch && a.Flushed == b.Flushed
}
