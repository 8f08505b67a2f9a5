package schemaconvert

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/portable"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

func TestConvertedSchemaRuns(t *testing.T) {
	given, _ := os.ReadFile("testdata/servers.cql")
	converted, changes, err := Convert(string(given), nil)
	lost := sliceutil.Map(sliceutil.Filter(changes, func(c Change) bool { return c.Lost }), func(c Change) string { return fmt.Sprint(c.Object, ":", c.Line) })
	if got := strings.Join(lost, " "); err != nil || got != "s.thrift:45 s.t:3 s.twice:18 s.d:24 s.d:24 s.d:26 s.places:27" {
		t.Errorf("lost are %s: %v", got, err)
	}
	if again, changes, _ := Convert(converted, nil); again != converted || len(changes) != 1 {
		t.Errorf("a valid schema is changed: %v", changes)
	}
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 1, "materialized_views_enabled: true")
		c := s.Login("cassandra")
		var splitter script.Splitter
		for line := range strings.Lines(converted) {
			splitter.Add(line, 0)
		}
		s.Run(c, sliceutil.Map(splitter.Take(), func(st script.Statement) string { return st.Text })...)
		described := fmt.Sprintf("%s", s.Run(c, "DESCRIBE SCHEMA").Rows)
		for _, want := range []string{
			"c DESC", "'AND tablets; stay'", "UnifiedCompactionStrategy", "ZstdCompressor", "default_time_to_live = 60", "by_v ON s.t (v)", "s.w_index", "TABLE a.t",
			"'compaction_window_size': '120'", "'rows_per_partition': '10'", "max_index_interval = 64", "{'enabled': 'false'}",
			"!gc_grace_seconds = 0", "!by_v_index", "!cdc_log", "!dse_system",
		} {
			if text, absent := strings.CutPrefix(want, "!"); strings.Contains(described, text) == absent {
				t.Errorf("the schema disagrees with %s", want)
			}
		}
	})
}

// FuzzConvert checks that any text is converted or refused, and that a text without changes stays as it is.
func FuzzConvert(f *testing.F) {
	given, _ := os.ReadFile("testdata/servers.cql")
	for statement := range strings.SplitAfterSeq(string(given), ";\n") {
		f.Add(statement)
	}
	f.Fuzz(func(t *testing.T, text string) {
		converted, changes, err := Convert(text, nil)
		if portable.IsForeign(text); err == nil && len(changes) == 0 && strings.ReplaceAll(converted, ";", "") != strings.ReplaceAll(text, ";", "") {
			t.Errorf("%q becomes %q", text, converted)
		}
	})
}
