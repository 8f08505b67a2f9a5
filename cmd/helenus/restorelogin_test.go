package main

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestRestoreKeepsSuperuser restores a backup whose superuser has another and later password, with the login that it would replace.
func TestRestoreKeepsSuperuser(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	dir, port := t.TempDir(), spareport.Number(t)
	token, store := filepath.Join(dir, "token"), filepath.Join(dir, "store")
	must(t, os.WriteFile(token, []byte("0123456789abcdef0123456789abcdef\n"), 0o600))
	tokenVariable := "HELENUS_ADMIN_TOKEN_FILE=" + token
	var n *servedNode
	up := func(folder string, variables ...string) {
		cmd := command(t, "start", "--port", "0", "--admin-port", port, "--data-dir", filepath.Join(dir, folder))
		cmd.Env = append(cmd.Env, variables...)
		cmd.Env = append(cmd.Env, tokenVariable, "HELENUS_CREDENTIALS_VALIDITY=0ms", "HELENUS_ROLES_VALIDITY=0ms")
		n = start(t, cmd)
		t.Cleanup(func() { _ = cmd.Process.Kill() }) // it may have ended
	}
	expect := func(works bool, role, password, statements string) {
		t.Helper()
		host, port, _ := net.SplitHostPort(n.addr)
		if code, _, errs := call(t, "cqlsh", host, port, "-u", role, "-p", password, "-e", statements); (code == 0) != works {
			t.Errorf("%s with the password %s: exit code %d: %s", role, password, code, errs)
		}
	}
	withToken := func(verb string) string {
		t.Helper()
		cmd := command(t, verb, store, "--host", "127.0.0.1:"+port)
		cmd.Env = append(cmd.Env, tokenVariable)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s does not find the token: %v\n%s", verb, err, out)
		}
		return string(out)
	}
	up("old", "CASSANDRA_PASSWORD=first")
	expect(true, "cassandra", "first", "CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'app'; ALTER ROLE cassandra WITH PASSWORD = 'rotated'")
	withToken("backup")
	const unused = "password in the settings has no effect"
	if out := n.stop(t); strings.Contains(out, unused) {
		t.Errorf("a new node warns:\n%s", out)
	}

	up("new", "CASSANDRA_PASSWORD=new")
	if out := succeed(t, "restore", store, "--host", "127.0.0.1:"+port, "-u", "cassandra", "-pw", "new"); !strings.Contains(out, "keep their passwords: cassandra") {
		t.Errorf("the rule is not told:\n%s", out)
	}
	expect(true, "cassandra", "new", "SHOW HOST")
	expect(false, "cassandra", "rotated", "SHOW HOST")
	expect(true, "app", "app", "SHOW HOST")
	n.stop(t)

	up("new", "CASSANDRA_PASSWORD=changed")
	harness.Await(t, "the warning", func() bool { return strings.Contains(n.out.String(), unused) })
	n.stop(t)

	up("default", "HELENUS_AUTHENTICATOR=PasswordAuthenticator", "HELENUS_AUTHORIZER=CassandraAuthorizer")
	if out := withToken("restore"); !strings.Contains(out, "the restored passwords apply") {
		t.Errorf("the rule is not told:\n%s", out)
	}
	expect(false, "cassandra", "cassandra", "SHOW HOST")
	expect(true, "cassandra", "rotated", "SHOW HOST")
	n.stop(t)
}

func TestHashOfALine(t *testing.T) {
	t.Parallel()
	cmd := command(t, "hash-password", "-i", "-", "-r", "4")
	cmd.Stdin = strings.NewReader("secret\r\n")
	hash, err := cmd.Output()
	must(t, err)
	must(t, bcrypt.CompareHashAndPassword([]byte(strings.TrimSpace(string(hash))), []byte("secret")))
}

// TestMigrateKeepsSuperuser migrates roles with a login that the source has too. The source's password is the newer write.
func TestMigrateKeepsSuperuser(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	source, port := t.TempDir(), spareport.Number(t)
	unpack(t, east, source)
	cmd := command(t, "start", "--port", "0", "--admin-port", port, "--data-dir", t.TempDir())
	cmd.Env = append(cmd.Env, "HELENUS_SUPERUSER_NAME=ann", "HELENUS_SUPERUSER_PASSWORD=new", "HELENUS_MATERIALIZED_VIEWS_ENABLED=true",
		"HELENUS_CREDENTIALS_VALIDITY=0ms", "HELENUS_ROLES_VALIDITY=0ms")
	n := start(t, cmd)
	defer n.stop(t)
	mustMatch(t, succeed(t, "migrate", "--roles", "--replication", "datacenter1=1", "--host", "127.0.0.1:"+port, "-u", "ann", "-pw", "new", source+"/data"),
		"(?s)keep their passwords: ann.*All 1 rows are equal")
	host, cqlPort, _ := net.SplitHostPort(n.addr)
	mustMatch(t, succeed(t, "cqlsh", host, cqlPort, "-u", "ann", "-p", "new", "-e", "LIST ROLES"), "readers")
}
