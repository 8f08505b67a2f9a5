package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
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
