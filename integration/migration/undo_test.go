package migration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestUndoWindow checks that the undo window makes no copy of a time at which rows were only in the origin.
func TestUndoWindow(t *testing.T) {
	t.Parallel()
	from, to := newRing(t, 1), newRing(t, 1, "HELENUS_UNDO_WINDOW=1h")
	there, here := connect(t, from, observing), connect(t, to)
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY)", "INSERT INTO shop.t (k) VALUES (1)")
	migrate(t, to, "mirror", from.Host(0), "--accept-inexact", "--ignore-client", observer)
	time.Sleep(time.Second) // the window takes a mark
	mirroring := time.Now()
	for _, step := range []string{"copy", "verify", "switch", "finish"} {
		migrate(t, to, step)
	}
	restore := func(at time.Time) error {
		cmd, err := start.Command("restore", "--host", to.Host(0), "--table", "shop.t", "--at", at.Format(time.RFC3339Nano), "--as", "shop.old")
		must(t, err)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	}
	if err := restore(mirroring); err == nil || !strings.Contains(err.Error(), "Nothing was changed") {
		t.Fatalf("the copy of a time before the rows had arrived: %v", err)
	}
	harness.AwaitSuccess(t, func() error { return restore(time.Now().Add(-time.Second)) })
	var rows int
	must(t, here.Query("SELECT count(*) FROM shop.old").Scan(&rows))
	if rows != 1 {
		t.Errorf("the copy of a time after the migration has %d rows, want 1", rows)
	}
}
