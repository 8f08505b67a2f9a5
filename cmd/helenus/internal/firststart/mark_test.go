package firststart

import (
	"errors"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestProgressFollowsItsRows checks that no progress is saved while a power cut could undo its statements.
func TestProgressFollowsItsRows(t *testing.T) {
	for _, failure := range []error{errors.New("the sync has failed"), nil} {
		m := &mark{fs: vfs.NewMem(), dir: "data"}
		m.syncRows = func() error {
			if m.exists() {
				t.Error("the progress is saved before the sync")
			}
			return failure
		}
		if err := errors.Join(m.fs.MkdirAll(m.dir), m.save()); (err == nil) != (failure == nil) || m.exists() != (failure == nil) {
			t.Errorf("after a sync that gives %v, the progress is saved: %t, %v", failure, m.exists(), err)
		}
	}
}
