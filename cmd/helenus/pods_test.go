package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/probe"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// These tests have what a node does for Kubernetes, without Kubernetes. make kubernetes has the rest.

// mount writes files as Kubernetes mounts a Secret or a ConfigMap.
func mount(t *testing.T, dir string, mode os.FileMode, files map[string]string) string {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Join(dir, "..1"), 0o755), os.Symlink("..1", filepath.Join(dir, "..data")))
	for name, text := range files {
		file := filepath.Join(dir, "..1", name)
		err = errors.Join(err, os.WriteFile(file, []byte(text), mode), os.Chmod(file, mode), os.Symlink("..data/"+name, filepath.Join(dir, name)))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// until runs a command until it prints a text.
func until(t *testing.T, want string, args ...string) {
	t.Helper()
	harness.AwaitSuccess(t, func() error {
		if _, out, errs := call(t, args...); !strings.Contains(out, want) {
			return fmt.Errorf("%q does not print %q:\n%s%s", args, want, out, errs)
		}
		return nil
	})
}

// TestMountedSecrets gives a node each kind of secret with Kubernetes' default mode, and with the mode for fsGroup.
func TestMountedSecrets(t *testing.T) {
	harness.Tier2(t)
	pem, err := os.ReadFile("../../cql/certs/testdata/app.pem")
	if err != nil {
		t.Fatal(err)
	}
	for _, mode := range []os.FileMode{0o644, 0o440} {
		dir, admin := mount(t, t.TempDir(), mode, map[string]string{
			"token": strings.Repeat("t", 16), "secret": strings.Repeat("s", 32), "password": "s3cret", "tls.key": string(pem), "tls.crt": string(pem),
		}), spareport.Number(t)
		t.Setenv("HELENUS_ADMIN_TOKEN_FILE", dir+"/token")
		t.Setenv("HELENUS_INTERNODE_SECRET_FILE", dir+"/secret")
		t.Setenv("HELENUS_SUPERUSER_PASSWORD_FILE", dir+"/password")
		t.Setenv("HELENUS_CLIENT_ENCRYPTION_OPTIONS", "{enabled: true, keystore: "+dir+"}")
		peer := spareport.Number(t)
		args := []string{"start", "--memory", "--port", "0", "--admin-port", admin, "--internode-port", peer, "--seeds", "127.0.0.1"}
		n := start(t, command(t, args...))
		until(t, "UN", "nodetool", "-p", admin, "status")
		n.stop(t)
		if mode == 0o440 {
			continue
		}
		if code, _, errs := call(t, append(args, "--admin-token-file", dir+"/..1/token")...); code != cli.ExitConfig || !strings.Contains(errs, "read by others") {
			t.Errorf("a token for everybody outside of a Secret: exit code %d\n%s", code, errs)
		}
	}
}

// TestInitFilesInSubfolders has mounts as in Bitnami's chart. A folder of files for SOURCE must not run by itself.
func TestInitFilesInSubfolders(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	mount(t, dir+"/configmap", 0o644, map[string]string{"1.cql": "CREATE KEYSPACE a WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"})
	mount(t, dir+"/secret", 0o644, map[string]string{"1.cql": "CREATE TABLE a.t (k int PRIMARY KEY);"})
	if err := errors.Join(os.Mkdir(dir+"/tail", 0o755), os.WriteFile(dir+"/tail/1.cql", []byte("CREATE TABLE a.u (k int PRIMARY KEY);"), 0o644)); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		n := start(t, command(t, "start", "--memory", "--port", "0", "--admin-port", "0", "--init-dir", dir))
		host, port, _ := strings.Cut(n.addr, ":")
		until(t, "t  u", "cqlsh", host, port, "-k", "a", "-e", "DESCRIBE TABLES")
		n.stop(t)
		if err := os.WriteFile(dir+"/z.cql", []byte("SOURCE 'tail/1.cql'\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStatefulSetByHand loses a folder, shrinks, and grows onto the old folder. system_auth must follow the ring.
func TestStatefulSetByHand(t *testing.T) {
	harness.Tier3(t)
	spareport.NeedAddresses(t)
	t.Parallel()
	dir, peer, admin, native := t.TempDir(), spareport.Number(t), spareport.Number(t), spareport.Number(t)
	pod := func(i int) *servedNode {
		at := fmt.Sprint("127.0.0.1", i)
		cmd := command(t, "start", "--rejoin", "--data-dir", filepath.Join(dir, at), "--seeds", "127.0.0.10", "--internode-address", at, "--internode-port", peer,
			"--listen-address", at, "--port", native, "--admin-address", at, "--admin-port", admin)
		cmd.Env = append(cmd.Env, "HELENUS_STABLE_NAME="+at, "HELENUS_SYSTEM_AUTH_REPLICAS=3")
		n := start(t, cmd)
		t.Cleanup(func() { cmd.Process.Kill() })
		return n
	}
	ring := func(size int) {
		t.Helper()
		until(t, fmt.Sprintf("'replication_factor': '%d'", size), "cqlsh", "127.0.0.10", native, "-e", "DESCRIBE KEYSPACE system_auth")
		if _, out, errs := call(t, "nodetool", "-h", "127.0.0.10", "-p", admin, "status"); strings.Count(out, " 127.0.0.1") != size {
			t.Fatalf("not %d nodes:\n%s%s", size, out, errs)
		}
	}
	pod(0)
	second := pod(1)
	ring(2)
	second.stop(t)
	if err := os.RemoveAll(filepath.Join(dir, "127.0.0.11")); err != nil {
		t.Fatal(err)
	}
	second = pod(1)
	ring(2)
	until(t, "No pod from 127.0.0.11 on", "shrink", "127.0.0.1%d", "--keep", "1", "--admin-port", admin)
	ring(1)
	second.stop(t)
	pod(1)
	ring(2)
	if kept, _ := filepath.Glob(filepath.Join(dir, "127.0.0.11.removed-*", "metadata.log")); len(kept) != 1 {
		t.Errorf("the old folder is not kept: %v", kept)
	}
}

// TestManaged starts a node by the operator's calls, which the image's curl makes. The API must be off unless it is asked for.
func TestManaged(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	port, native := spareport.Number(t), spareport.Number(t)
	ask := func(method, path string) int {
		return probe.Curl([]string{"-X", method, "-s", "-m", "60", "-o", os.DevNull, "--fail", "http://127.0.0.1:" + port + "/api/v0/" + path})
	}
	entry := func(variables ...string) *exec.Cmd {
		cmd := command(t, "cassandra", "-f", "--"+startcmd.EntryFlag, "--data-dir", t.TempDir(), "--port", native, "--admin-port", "0")
		cmd.Env = append(append(cmd.Env, variables...), "MGMT_API_LISTEN_TCP_PORT="+port, "MGMT_API_EXPLICIT_START=true", "TMPDIR="+t.TempDir(),
			"CASSANDRA_CONF="+t.TempDir(), "HELENUS_AUTHENTICATOR=PasswordAuthenticator")
		return cmd
	}
	plain := start(t, entry())
	if code := ask("GET", "probes/liveness"); code != probe.CurlFailed {
		t.Errorf("without USE_MGMT_API: exit code %d", code)
	}
	plain.stop(t)

	n := &servedNode{cmd: entry("USE_MGMT_API=true")}
	n.cmd.Stderr = &n.out
	if err := n.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer n.cmd.Process.Kill()
	for _, c := range [][2]string{
		{"POST", "lifecycle/start"}, {"GET", "probes/readiness"},
		{"POST", "ops/auth/role?username=ann&password=first&can_login=true"}, {"POST", "ops/auth/role?username=ann&password=s3cret&can_login=true&is_superuser=true"},
	} {
		harness.Await(t, "the call "+c[1]+" succeeds", func() bool { return ask(c[0], c[1]) == 0 })
	}
	until(t, "(1 rows)", "cqlsh", "127.0.0.1", native, "-u", "ann", "-p", "s3cret", "-e", "SELECT role FROM system_auth.roles")
	if codes := [3]int{ask("POST", "ops/node/drain"), ask("GET", "probes/liveness"), ask("GET", "probes/readiness")}; codes != [3]int{0, 0, probe.CurlRefused} {
		t.Errorf("drain, liveness and readiness: exit codes %v", codes)
	}
	if log := n.stop(t); !strings.Contains(log, "no login and no TLS") || strings.Contains(log, "s3cret") {
		t.Error(log)
	}
}

func TestCurl(t *testing.T) {
	ended := make(chan struct{})
	s := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			<-ended // an answer at the moment in which curl gives up might still reach it
		}
	}))
	defer s.Close()
	defer close(ended)
	for line, want := range map[string]int{"-sk URL": 0, "-s URL": probe.CurlFailed, "-sk -m 0.1 URL/slow": probe.CurlTimeout, "-d x URL": cli.ExitUsage} {
		if got := probe.Curl(strings.Fields(strings.Replace(line, "URL", s.URL, 1))); got != want {
			t.Errorf("curl %s: exit code %d, want %d", line, got, want)
		}
	}
}
