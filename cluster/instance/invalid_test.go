package instance_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestCheckupNamesInvalidWrites puts a file where the engine keeps the writes that it has set aside.
func TestCheckupNamesInvalidWrites(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 1, "", func(o *localring.Options) { o.Dir = dir })
		s.Run(s.Login(""), createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY)", "INSERT INTO ks.t (k) VALUES (1)")
		s.Tool(0, "flush ks")
		tables, err := filepath.Glob(filepath.Join(dir, "*", "ks", "t-*"))
		check(t, err)
		invalid := filepath.Join(tables[0], "invalid")
		check(t, os.Mkdir(invalid, 0o700))
		check(t, os.WriteFile(filepath.Join(invalid, "00.mutation"), []byte{1}, 0o600))
		out, _ := s.TryTool(0, "checkup")
		contains(t, out, "has set aside writes with invalid values: 1 B of ks.t")
	})
}
