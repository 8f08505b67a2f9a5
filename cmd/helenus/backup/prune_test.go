package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// TestSuperseded checks which backups --keep 2 removes. A history lists the backups from the oldest on, and marks each removed one with "-".
func TestSuperseded(t *testing.T) {
	for _, history := range []string{
		"-whole -whole whole whole",
		"whole one whole",
		"whole noroles whole",
		"-whole -one whole one one whole",
		"whole whole one", // --name has continued a backup of one keyspace
		"whole -incomplete whole",
		"whole whole -partial partial partial",
		"whole whole -owed owed owed",
		"whole whole -skipped skipped skipped",
		"whole whole -lost lost lost",
		"skipped skipped -lost lost lost",
		"owed owed lost lost",
		"lost lost skipped skipped",
		"-whole -lost whole whole",
		"-skipped whole whole",
		"-partial whole whole",
		"-whole dropped dropped",
		"-dropped partial partial",
		"foreign whole foreign whole",
	} {
		var all []*Manifest
		kinds := strings.Fields(strings.ReplaceAll(history, "-", ""))
		for i, kind := range kinds {
			spans := map[string][]operations.Span{"a": nil, "b": nil, authKeyspace: nil, "system_traces": nil}
			m := &Manifest{
				Name: fmt.Sprint(i), Created: time.Unix(int64(i), 0), Complete: kind != "incomplete", Keyspaces: []string{"a", "b", authKeyspace},
				Spans: map[schema.UUID]map[string][]operations.Span{{}: spans},
			}
			switch kind {
			case "one":
				m.Keyspaces = []string{"a"}
			case "noroles":
				m.Keyspaces = []string{"a", "b"}
			case "partial":
				m.Partial = []string{"a"}
			case "owed":
				m.Owed = []string{"a"}
			case "lost":
				m.Lost = map[string][]string{"a": {"t"}}
			case "skipped":
				m.SkippedNodes = true
			case "dropped":
				m.Keyspaces = m.Keyspaces[1:]
				delete(spans, "a")
			case "foreign":
				m.ClusterID[0] = 1
			}
			all = append(all, m)
		}
		for _, m := range superseded(all, all[len(all)-1], 2) {
			kinds[m.Created.Unix()] = "-" + kinds[m.Created.Unix()]
		}
		if got := strings.Join(kinds, " "); got != history {
			t.Errorf("got %q, want %q", got, history)
		}
	}
}
