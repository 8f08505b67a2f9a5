package config

import (
	"strings"
	"testing"
)

// TestStock checks that the generated cassandra.yaml explains each key, and causes a warning only after an edit that has no effect.
func TestStock(t *testing.T) {
	var file strings.Builder
	if err := WriteStock(&file); err != nil {
		t.Fatal(err)
	}
	for paragraph := range strings.SplitSeq(file.String(), "\n\n") {
		if strings.HasPrefix(paragraph, "# \n") || strings.Contains(paragraph, "does not know it") || strings.Contains(paragraph, "](") {
			t.Errorf("a key lacks a plain description:\n%s", paragraph)
		}
	}
	for _, edit := range []struct{ from, to, warning string }{
		{},
		{"concurrent_reads: 32", "concurrent_reads: 64", "concurrent_reads has no effect"},
		{"cached_rows_warn_threshold: 2000", "cached_rows_warn_threshold: 1", "replica_filtering_protection is not supported"},
	} {
		c := Default()
		warnings, err := c.parse("cassandra.yaml", []byte(strings.Replace(file.String(), edit.from, edit.to, 1)), true)
		if err != nil || c.Check() != nil {
			t.Fatal(err, c.Check())
		}
		got := strings.Join(append(warnings, c.Partly()...), "\n")
		if !strings.Contains(got, edit.warning) || edit.warning == "" && got != "" {
			t.Errorf("with the edit %q, the warnings are:\n%s", edit.to, got)
		}
	}
}

// TestWritesAreSyncedUnlessNamed includes the file that the images start from.
func TestWritesAreSyncedUnlessNamed(t *testing.T) {
	var stock strings.Builder
	if err := WriteStock(&stock); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{
		{"", "batch"}, {stock.String(), "batch"}, {stockLayout, "periodic"},
		{"commitlog_sync_period: 1s", "periodic"}, {"commitlog_sync_period_in_ms: 1000", "periodic"}, {"commitlog_sync_period:", "batch"},
		{"commitlog_sync_period: 1s\ncommitlog_sync: group", "group"}, {"commitlog_sync: group\ncommitlog_sync_period: 1s", "group"},
	} {
		cfg, _, err := load(t, c[0], false)
		if shown := cfg.InForce()["commitlog_sync"]; err != nil || cfg.CommitlogSync != c[1] || shown != c[1] {
			t.Errorf("%.60q gives %s, which is shown as %q: %v", c[0], cfg.CommitlogSync, shown, err)
		}
	}
}
