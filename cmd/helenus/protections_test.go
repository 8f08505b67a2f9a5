package main

import (
	"bytes"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestEmptyVariableKeepsProtection starts a node with a variable, and again after that variable has become empty.
func TestEmptyVariableKeepsProtection(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "file")
		must(t, os.WriteFile(name, []byte(text), 0o600))
		return name
	}
	for _, c := range []struct {
		variable, value string
		keepsLogins     bool
	}{
		{"CASSANDRA_AUTHENTICATOR", "PasswordAuthenticator", true},
		{"HELENUS_SUPERUSER_PASSWORD_FILE", file("change-me"), true},
		{"HELENUS_CONFIG", file("authenticator: PasswordAuthenticator\n"), true},
		{"HELENUS_CONFIG", file("audit_logging_options: {enabled: true}\n"), false},
		{"HELENUS_AUDIT_LOGGING_OPTIONS", "{enabled: true}", false},
		{"HELENUS_ADMIN_TOKEN_FILE", file("a-token-of-sufficient-length-for-the-admin-port"), false},
	} {
		dir := t.TempDir()
		with := func(env ...string) *exec.Cmd {
			cmd := command(t, "start", "--data-dir", dir, "--port", "0", "--admin-port", "0")
			cmd.Env = append(cmd.Env, env...)
			return cmd
		}

		start(t, with(c.variable+"="+c.value)).stop(t)
		if c.keepsLogins {
			if out := start(t, with(c.variable+"=")).stop(t); !strings.Contains(out, "Auth  password") {
				t.Errorf("%s: %s", c.variable, out)
			}
			continue
		}
		if out, err := with(c.variable + "=").CombinedOutput(); err == nil || !strings.Contains(string(out), c.variable+" is empty, which would turn off") {
			t.Errorf("%s: %v: %s", c.variable, err, out)
		}
		start(t, with("HELENUS_AUDIT_LOGGING_OPTIONS={enabled: false}")).stop(t)
		start(t, with(c.variable+"=")).stop(t) // the protection was already off
	}
}

// TestNewTagKeepsLogins starts a volume in the small image, and then twice in the tag -cassandra, which ignores CASSANDRA_PASSWORD and
// has Cassandra's stock file.
func TestNewTagKeepsLogins(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("CASSANDRA_PASSWORD", "a long secret")
	t.Setenv("HELENUS_DATA_FILE_DIRECTORIES", filepath.Join(t.TempDir(), "unused"))
	var stock bytes.Buffer
	must(t, config.WriteStock(&stock))
	small, err := os.ReadFile("../../packaging/files/cassandra.yaml")
	must(t, err)
	file := filepath.Join(t.TempDir(), "cassandra.yaml")
	run := func(volume vfs.FS, kind image.Kind, settings []byte) (logins, permissions bool) {
		t.Helper()
		must(t, os.WriteFile(file, settings, 0o600))
		cfg, _ := settled(t, []string{"--config", file, "--port", "0", "--seeds", ""}, "TEST_IN_IMAGE="+string(kind))
		budget, err := instance.Share(cfg, 1)
		must(t, err)
		o := &instance.Options{Memory: true, FS: volume, NoAdmin: true, NewCluster: true}
		n, err := instance.Launch(t.Context(), cfg, o, &budget, slog.New(slog.DiscardHandler))
		must(t, err)
		defer n.Close()
		must(t, n.Accept())
		anonymous, err := client.Dial(t.Context(), n.Address().String(), client.Options{})
		if err == nil {
			anonymous.Close()
		}
		owner, refusal := client.Dial(t.Context(), n.Address().String(), client.Options{User: "cassandra", Password: "a long secret"})
		must(t, refusal)
		defer owner.Close()
		_, refusal = owner.Query("LIST ALL PERMISSIONS")
		must(t, n.Finish())
		return err != nil, refusal == nil
	}
	volume := vfs.NewMem()
	run(volume, image.Small, small)
	for turn := range 2 {
		if logins, permissions := run(volume, image.Official, stock.Bytes()); !logins || !permissions {
			t.Errorf("start %d: logins are %t, and permissions %t", turn, logins, permissions)
		}
	}
	if logins, _ := run(vfs.NewMem(), image.Official, stock.Bytes()); logins {
		t.Error("a new volume has logins")
	}
}
