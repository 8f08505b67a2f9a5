package main

import (
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cmd/helenus/internal/benchcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/democmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/importcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/harness"
)

// internals are words of Go and its libraries that tell a user nothing.
var internals = []string{"strconv", "unmarshal", "map[", "[]string", "invalid syntax", "*config", "yaml: "}

// wantAdvice checks that an error has at most two lines, contains want, and names no Go internals.
func wantAdvice(t *testing.T, what, errs, want string) {
	t.Helper()
	if !strings.Contains(errs, want) || strings.Count(errs, "\n") > 2 {
		t.Errorf("%s: want %q in one or two lines, got\n%s", what, want, errs)
	}
	for _, word := range internals {
		if strings.Contains(errs, word) {
			t.Errorf("%s: %q is nothing to a user:\n%s", what, word, errs)
		}
	}
}

// TestWrongFlags passes an invalid value to every flag that can have one.
func TestWrongFlags(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	seen := 0
	write, _, err := benchcmd.Command().Find([]string{"write"})
	must(t, err)
	for _, cmd := range []*cobra.Command{startcmd.Command(version), democmd.Command(version), importcmd.Command(), write} {
		line := []string{cmd.Name()}
		if cmd.Name() == "write" {
			line = []string{"bench", "write"}
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if cli.WantedValues[f.Value.Type()] == "" {
				return
			}
			seen++
			code, _, errs := call(t, append(line, "--"+f.Name+"=wrong")...)
			wantAdvice(t, cmd.Name()+" --"+f.Name, errs, "--"+f.Name+": expected "+cli.WantedValues[f.Value.Type()]+`, not "wrong"`)
			if code != cli.ExitUsage {
				t.Errorf("%s --%s: exit code %d", cmd.Name(), f.Name, code)
			}
		})
	}
	if seen < 15 {
		t.Errorf("only %d flags were tried", seen)
	}
}

// TestWrongCalls checks the messages for invalid start options.
func TestWrongCalls(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, v := range []struct{ args, want string }{
		{"start --colour", "unknown flag: --colour"},
		{"start --num-tokens 4", "num_tokens is set in the file of --config, or as HELENUS_NUM_TOKENS"},
		{"start --memory-limit much", `--memory-limit: expected a size such as 32MiB, not "much"`},
		{"start --memory --port 0 --seeds 127.0.0.1:many", `seed "127.0.0.1:many": expected host or host:port`},
		{"start --memory --port 0 --listen-address 127.0.0.300", "127.0.0.300"},
		{"bench write --consistency SOME", "SOME"},
		{"version 5", `unknown command "5"`},
	} {
		code, _, errs := call(t, strings.Fields(v.args)...)
		wantAdvice(t, v.args, errs, v.want)
		if code == 0 {
			t.Errorf("%s: exit code 0", v.args)
		}
	}
}

// TestWrongVariables checks that errors name the invalid environment variable.
func TestWrongVariables(t *testing.T) {
	harness.Tier2(t)
	for variable, want := range map[string]string{
		"HELENUS_PORT=many":                      `HELENUS_PORT: expected a whole number, not "many"`,
		"HELENUS_MEMORY=perhaps":                 `HELENUS_MEMORY: expected true or false, not "perhaps"`,
		"HELENUS_NUM_TOKENS=0":                   "HELENUS_NUM_TOKENS: num_tokens must be between 1 and 1536, not 0",
		"HELENUS_NUM_TOKENS=all":                 `HELENUS_NUM_TOKENS: expected a whole number, not "all"`,
		"HELENUS_PHI_CONVICT_THRESHOLD=high":     `HELENUS_PHI_CONVICT_THRESHOLD: expected a number, not "high"`,
		"HELENUS_AUTO_SNAPSHOT=maybe":            `HELENUS_AUTO_SNAPSHOT: expected true or false, not "maybe"`,
		"HELENUS_READ_REQUEST_TIMEOUT=5":         `HELENUS_READ_REQUEST_TIMEOUT: expected a duration such as 10s or 500ms, not "5"`,
		"HELENUS_INITIAL_TOKEN=abc":              `initial_token: "abc" is not a token of org.apache.cassandra.dht.Murmur3Partitioner`,
		"HELENUS_COMMITLOG_SYNC=never":           `HELENUS_COMMITLOG_SYNC: expected one of periodic, batch, group, not "never"`,
		"HELENUS_CLIENT_ENCRYPTION_OPTIONS={a: ": "HELENUS_CLIENT_ENCRYPTION_OPTIONS: ",
		"CASSANDRA_NUM_TOKENS=all":               `CASSANDRA_NUM_TOKENS: expected a whole number, not "all"`,
		"CASSANDRA_ENDPOINT_SNITCH=Mine":         `CASSANDRA_ENDPOINT_SNITCH: unable to find snitch class "Mine"`,
	} {
		name, value, _ := strings.Cut(variable, "=")
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			args := []string{"start"}
			if name != "HELENUS_PORT" {
				args = append(args, "--port", "0")
			}
			code, _, errs := call(t, args...)
			wantAdvice(t, variable, errs, want)
			if code == 0 {
				t.Errorf("exit code %d", code)
			}
		})
	}
}

// TestTakenPorts checks that the error for a busy port names the flag that changes it.
func TestTakenPorts(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	taken := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
	for _, v := range []struct{ flag, more string }{
		{"--port", ""}, {"--admin-port", "--port 0"}, {"--internode-port", "--port 0 --admin-port 0 --seeds 127.0.0.1"},
	} {
		code, _, errs := call(t, append([]string{"start", "--memory", v.flag, taken}, strings.Fields(v.more)...)...)
		if last := errs[strings.LastIndex(strings.TrimSpace(errs), "\n")+1:]; code != 1 ||
			!strings.Contains(last, "127.0.0.1:"+taken+" is in use by another process: stop that one, or give "+v.flag+" to use another port") {
			t.Errorf("%s: exit code %d\n%s", v.flag, code, errs)
		}
	}
}

// TestForeignFolder checks that an unwritable folder is not reported as being in use.
func TestForeignFolder(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	lock := filepath.Join(dir, "data", "lock")
	if err := os.MkdirAll(filepath.Dir(lock), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Dir(lock), 0o555); err != nil {
		t.Fatal(err)
	}
	cmd := command(t, "start", "--port", "0", "--admin-port", "0", "--data-dir", filepath.Dir(lock))
	if os.Geteuid() == 0 { // root ignores file modes
		asNobody(t, cmd, dir)
	}
	out, err := cmd.CombinedOutput()
	if err == nil || strings.Contains(string(out), "in use") || !strings.Contains(string(out), "must belong to the user that runs the node") {
		t.Errorf("%v\n%s", err, out)
	}
}

// asNobody makes cmd run as an unprivileged user who can reach the binary and dir.
func asNobody(t *testing.T, cmd *exec.Cmd, dir string) {
	t.Helper()
	self, err := os.ReadFile(cmd.Path)
	if err != nil {
		t.Fatal(err)
	}
	open, err := os.MkdirTemp("", "helenus") //nolint:usetesting // others can't enter the folders of a test
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(open) })
	cmd.Path, cmd.Dir = filepath.Join(open, "helenus"), open
	// A process that another test starts now would inherit the open file for a moment, and Linux refuses to run a file that is open for
	// writing. The lock delays such a start until the file is closed.
	syscall.ForkLock.RLock()
	err = os.WriteFile(cmd.Path, self, 0o755)
	syscall.ForkLock.RUnlock()
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range []string{open, dir, filepath.Dir(dir)} {
		if err := os.Chmod(d, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
}

// TestClosedTerminal checks that SIGHUP ends a node as SIGTERM does, unless nohup started it.
func TestClosedTerminal(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	// If the tests run under nohup, the node would inherit that. A handler is not inherited.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	n := start(t, command(t, "start", "--port", "0", "--admin-port", "0"))
	if err := n.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	if err := n.cmd.Wait(); err != nil || !strings.Contains(n.out.String(), "Flushed all memtables") {
		t.Errorf("after SIGHUP: %v\n%s", err, n.out.String())
	}
	cmd := command(t, "-c", `trap '' HUP; exec "$0" "$@"`, os.Args[0], "start", "--port", "0", "--admin-port", "0")
	cmd.Path = "/bin/sh"
	n = start(t, cmd)
	if err := n.cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	if op := options(t, n.addr); op != 6 {
		t.Errorf("after SIGHUP under nohup: opcode %d", op)
	}
	n.stop(t)
}
