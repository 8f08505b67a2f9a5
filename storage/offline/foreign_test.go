package offline_test

import (
	"fmt"
	"testing"

	"github.com/helenusdb/helenus/storage/internal/tabletest"
	"github.com/helenusdb/helenus/storage/offline"
)

// TestReadFolders merges two SSTables without a schema. The later value of a row wins.
func TestReadFolders(t *testing.T) {
	x := tabletest.New(t, false)
	x.Flushed(1, 7)
	x.Flushed(1, 8)
	got := ""
	x.Must(offline.ReadFolders(t.Context(), x.Root.FS, []string{x.Store.Dir}, []string{"k"}, 0, func(values map[string][]byte) error {
		got += fmt.Sprintf("%x=%x", values["k"], values["v"])
		return nil
	}))
	if got != "00000001=00000008" {
		t.Error(got)
	}
}
