package backup

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestBackupFromTheFuture makes a backup, and looks for the newest one at an earlier time. Each bubble begins at the same time.
func TestBackupFromTheFuture(t *testing.T) {
	dir := t.TempDir()
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, "")
		r.Run(r.conn, keyspace("k", 1))
		r.backUp(r.storeIn(dir), "right")
		time.Sleep(2 * time.Hour)
		r.backUp(r.storeIn(dir), "ahead")
		if m, err := Find(t.Context(), r.storeIn(dir), ""); err != nil || m.Name != "ahead" {
			t.Errorf("%v, %v", m, err)
		}
	})
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, "")
		_, err := Find(t.Context(), r.storeIn(dir), "")
		r.refuses(err, "dated in the future")
		_, err = Find(t.Context(), r.storeIn(dir), "ahead")
		r.must(err)
	})
}
