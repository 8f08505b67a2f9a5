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
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for variable, value := range map[string]string{
		"CASSANDRA_AUTHENTICATOR":         "PasswordAuthenticator",
		"HELENUS_AUDIT_LOGGING_OPTIONS":   "{enabled: true}",
		"HELENUS_SUPERUSER_PASSWORD":      "change-me",
		"HELENUS_SUPERUSER_PASSWORD_FILE": file("change-me"),
		"HELENUS_CONFIG":                  file("authenticator: PasswordAuthenticator\n"),
		"HELENUS_ADMIN_TOKEN_FILE":        file("a-token-of-sufficient-length-for-the-admin-port"),
	} {
		dir := t.TempDir()
		with := func(env ...string) *exec.Cmd {
			c := command(t, "start", "--data-dir", dir, "--port", "0", "--admin-port", "0")
			c.Env = append(c.Env, env...)
			return c
		}

		start(t, with(variable+"="+value)).stop(t)
		if out, err := with(variable + "=").CombinedOutput(); err == nil || !strings.Contains(string(out), variable+" is empty, which would turn off") {
			t.Errorf("%s: %v: %s", variable, err, out)
		}
		start(t, with()).stop(t)
		start(t, with(variable+"=")).stop(t) // the protection was already off
	}
}
