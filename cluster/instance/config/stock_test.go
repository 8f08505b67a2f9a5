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
