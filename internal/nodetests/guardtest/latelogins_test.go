package guardtest

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestArchiveWithRolesTurnsLoginsOn restores a snapshot from before the logins, and an archive that may have them.
func TestArchiveWithRolesTurnsLoginsOn(t *testing.T) {
	for login, later := range map[string]settings{"cassandra:a long secret": variables("superuser_password", "a long secret"), "": {}} {
		harness.Bubble(t, func(t *testing.T) {
			m, archive := newMachine(t, 1), t.TempDir()
			m.start(m, settings{}).must("", createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY)")
			original := m.disk
			m.loseDisk()
			restored := m.disk

			// The node lists the archive on the real file system, and reads the segments from its own.
			m.disk, later.change = original, func(c *config.Config, _ *instance.Options) { c.Archiving.Archive = []string{"false"} }
			m.start(m, later).must(login, "INSERT INTO k.t (p) VALUES (1)")
			m.kill()
			names, err := m.disk.List("data/commitlog")
			must(t, errors.Join(err, restored.MkdirAll(archive)))
			for _, name := range names {
				content, err := vfs.ReadFile(m.disk, path.Join("data/commitlog", name), 1<<30)
				must(t, err)
				if strings.HasSuffix(name, ".log") && len(bytes.Trim(content, "\x00")) > 0 {
					copied := path.Join(archive, name)
					must(t, errors.Join(os.WriteFile(copied, nil, 0o600), vfs.WriteFile(restored, copied, content)))
				}
			}

			m.disk = restored
			m.start(m, settings{change: func(c *config.Config, o *instance.Options) {
				o.Memory, c.Archiving.RestoreDirs, c.Archiving.Until, c.Archiving.DespiteGaps = false, []string{archive}, math.MaxInt64, true
			}})
			for range 2 {
				if rows := m.must(login, "SELECT p FROM k.t"); len(rows) != 1 || m.isOpen() != (login == "") {
					t.Errorf("%d rows, open: %t", len(rows), m.isOpen())
				}
				m.stop().start(m, settings{})
			}
		})
	}
}

// TestJoinerCreatesNoDefaultAccount lets a node with only an authenticator join before the founder's first role exists.
func TestJoinerCreatesNoDefaultAccount(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		founder, joiner := newMachine(t, 1), newMachine(t, 2)
		founder.start(founder, variables("superuser_password", "a long secret")).must("cassandra:a long secret", "TRUNCATE system_auth.roles")
		joiner.start(founder, variables("authenticator", "PasswordAuthenticator"))
		time.Sleep(time.Minute)
		if _, err := joiner.ask("cassandra", ping); err == nil {
			t.Error("the default password works")
		}
	})
}

// TestStoppedFirstStartKeepsLogins ends a first start while it waits for its seed.
func TestStoppedFirstStartKeepsLogins(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, absent := newMachine(t, 1), newMachine(t, 2)
		m.refuses(absent, variables("superuser_password", "a long secret"), "")
		m.refuses(m, settings{}, "HELENUS_SUPERUSER_PASSWORD")
	})
}
