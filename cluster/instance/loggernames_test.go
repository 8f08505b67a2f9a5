package instance

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
)

// TestStorageLoggersHaveNames fails for a part of storage that logs but is missing in cassandraPackages. A level that an
// operator sets for org.apache.cassandra.db would not reach it.
func TestStorageLoggersHaveNames(t *testing.T) {
	root, logging := os.DirFS("../.."), 0
	err := fs.WalkDir(root, "storage", func(name string, _ fs.DirEntry, err error) error {
		dir := path.Dir(name)
		if err != nil || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(dir, "test") {
			return err
		}
		text, err := fs.ReadFile(root, name)
		if strings.Contains(string(text), `"log/slog"`) {
			if logging++; cassandraPackages[dir] == "" {
				t.Errorf("%s logs: give %s a row in cassandraPackages", name, dir)
			}
		}
		return err
	})
	if err != nil || logging == 0 {
		t.Fatalf("%d files log: %v", logging, err)
	}
}
