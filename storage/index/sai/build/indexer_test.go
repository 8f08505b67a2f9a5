package build_test

import (
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/index/sai/build"
	"github.com/helenusdb/helenus/storage/internal/tabletest"
)

// TestAwait builds the index file that an SSTable lacks.
func TestAwait(t *testing.T) {
	x := tabletest.New(t, true)
	x.Flushed(1, 1)
	ix := build.New(x.Set, x.Root.Background, build.Options{Partitioner: token.Murmur3{}})
	before := ix.State(x.Store.ID, "by_v")
	x.Must(ix.Await(t.Context(), x.Store.ID))
	if after := ix.State(x.Store.ID, "by_v"); !before.Building || after.Building || len(after.SSTables) != 1 {
		t.Errorf("before %+v, after %+v", before, after)
	}
}
