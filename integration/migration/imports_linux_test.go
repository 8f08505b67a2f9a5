package migration

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRunningImport begins the mirror while an import has not made its rows live yet. The comparison would delete them.
func TestRunningImport(t *testing.T) {
	t.Parallel()
	m := newSmallMove(t)
	if notes := migrate(t, m.to, "check", m.from.Host(0)); !strings.Contains(notes, "Not seen: SSTables") {
		t.Errorf("the check says:\n%s", notes)
	}
	nodetool(t, m.from, 0, "snapshot", "-t", "old")
	sstables := tableFolder(t, m.from) + "/snapshots/old"
	copied := t.TempDir()
	must(t, os.CopyFS(copied, os.DirFS(sstables)))
	found, err := filepath.Glob(copied + "/*-Data.db")
	must(t, err)

	// A lease makes the node wait when it opens the file, and shows that it does.
	f, err := os.Open(found[0])
	must(t, err)
	defer f.Close()
	harness.AwaitSuccess(t, func() error { // a child of another test may still share the descriptor of the copy
		_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
		return err
	})
	importing, err := start.Command("nodetool", "-h", m.to.Host(0), "import", "golden", "t", copied)
	must(t, errors.Join(err, importing.Start()))
	harness.AwaitSuccess(t, func() error {
		if lease, err := unix.FcntlInt(f.Fd(), unix.F_GETLEASE, 0); err != nil || lease != unix.F_UNLCK {
			return errors.Join(err, errors.New("the import has not opened the file"))
		}
		return nil
	})
	out, refusal := m.to.Migrate(0, m.mirror()...)
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
	must(t, errors.Join(err, importing.Wait()))
	if refusal == nil || !strings.Contains(out, "an import or a restore is running") {
		t.Fatalf("the mirror has begun beside an import that has succeeded: %v\n%s", refusal, out)
	}
	refused(t, m.to, "has been written to", m.mirror()...)
	nodetool(t, m.to, 0, "import", "--copy-data", "golden", "t", sstables) // the refusals have barred no imports
}
