package node

import (
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRunningRestoreIsNotAbandoned gives a node a clock that is far ahead of the times of its files.
func TestRunningRestoreIsNotAbandoned(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		g := newGrowing(t, func(o *Options) {
			o.Wall = func() time.Time { return time.Now().AddDate(1, 0, 0).Round(0) }
		})
		n := g.add()
		spans := operations.HashSpans(n.Tables.Layout().Spans["system_auth"])
		target := operations.RestoreTarget{Backup: "b", TableID: n.Schema().Table("system_auth", "roles").ID, Spans: spans}
		staged := func() int {
			state, err := n.Tables.Restore(t.Context(), operations.RestoreStep{RestoreTarget: target, Step: operations.RestoreBegin})
			g.must(err)
			return len(state.Staged)
		}
		staged()
		g.must(n.Tables.Stage(operations.StagedFile{RestoreTarget: target, Name: "file"}, 1, strings.NewReader("x")))
		time.Sleep(2 * time.Minute)
		if staged() != 1 {
			t.Error("the running restore has lost its file")
		}
		time.Sleep(7 * time.Hour)
		if staged() != 0 {
			t.Error("the abandoned restore keeps its file")
		}
	})
}
