package config

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/tuning"
)

// TestPage checks that each setting is described exactly once.
func TestPage(t *testing.T) {
	var page strings.Builder
	if err := WritePage(&page); err != nil {
		t.Fatal(err)
	}
	for _, s := range settings {
		if n := strings.Count(page.String(), "| `"+s.name+"` |"); n != 1 {
			t.Errorf("%s is described %d times", s.name, n)
		}
	}
}

// TestTunedSettingsHaveSections checks that cassandra.yaml takes each setting that package tuning declares.
func TestTunedSettingsHaveSections(t *testing.T) {
	for _, s := range tuning.All {
		if !Honoured(s.Name) {
			t.Errorf("no section lists %s", s.Name)
		}
	}
}
