package insight

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestEventLinesAreLogged(t *testing.T) {
	var source []byte
	for _, dir := range []string{"cluster", "cluster/admin", "cluster/instance", "cluster/internal/gossip", "cluster/internal/mover", "storage", "storage/stall"} {
		names, _ := filepath.Glob("../../../" + dir + "/*.go")
		for _, name := range names {
			if test, _ := filepath.Match("*_test.go", filepath.Base(name)); !test {
				text, _ := os.ReadFile(name)
				source = append(source, text...)
			}
		}
	}
	for _, line := range eventLines {
		if !bytes.Contains(source, []byte(`"`+line.prefix)) {
			t.Errorf("no message begins with %q, so the history lacks that event", line.prefix)
		}
	}
}
