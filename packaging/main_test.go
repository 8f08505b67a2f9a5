package main

import (
	"os"
	"path/filepath"
	"testing"
)

// TestPrepare checks that an earlier release is removed, and that a folder with other files is left unchanged.
func TestPrepare(t *testing.T) {
	for other, left := range map[string]int{"helenus_0.1.0-1_amd64.deb": 0, "letter.txt": 2, "helenus-data": 2} {
		dir := t.TempDir()
		for _, name := range []string{"SHA256SUMS", other} {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		err := prepare(dir)
		if entries, _ := os.ReadDir(dir); len(entries) != left || (err == nil) != (left == 0) {
			t.Errorf("with %s: %d files are left, error %v", other, len(entries), err)
		}
	}
}
