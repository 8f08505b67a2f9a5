package main

import (
	"net"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestFirstPassword checks that superuser_password replaces the default password, and no password that was set since.
func TestFirstPassword(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := t.TempDir()
	for _, v := range []struct{ variable, works, fails, statement string }{
		{"HELENUS_AUTHENTICATOR=PasswordAuthenticator", "cassandra", "first", "SHOW HOST"},
		{"CASSANDRA_PASSWORD=first", "first", "cassandra", "CREATE ROLE ann WITH SUPERUSER = true"},
		{"HELENUS_SUPERUSER_PASSWORD=other", "first", "other", "SHOW HOST"},
	} {
		cmd := command(t, "start", "--data-dir", data, "--port", "0", "--admin-port", "0")
		cmd.Env = append(cmd.Env, v.variable)
		n := start(t, cmd)
		host, port, _ := net.SplitHostPort(n.addr)
		for password, works := range map[string]bool{v.works: true, v.fails: false} {
			if code, _, errs := call(t, "cqlsh", host, port, "-u", "cassandra", "-p", password, "-e", v.statement); (code == 0) != works {
				t.Errorf("with %s the password %s gives exit code %d: %s", v.variable, password, code, errs)
			}
		}
		n.stop(t)
	}
}
