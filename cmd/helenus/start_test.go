package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestMain lets the test binary be the command: the tests start it as a user would.
func TestMain(m *testing.M) {
	if os.Getenv("BE_HELENUS") != "" {
		if behind, err := time.ParseDuration(os.Getenv(clockVariable)); err == nil {
			startcmd.WallClock = func() time.Time { return time.Now().Round(0).Add(-behind) }
		}
		os.Exit(calledAs(filepath.Base(os.Args[0]), os.Args[1:]))
	}
	os.Exit(m.Run())
}

// command returns the command with arguments, ready to start in a folder of its own.
func command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(os.Args[0], args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "BE_HELENUS=1")
	return cmd
}

// clockVariable tells a node by how much its wall clock is behind the machine's.
const clockVariable = "TEST_CLOCK_BEHIND"

var sinceToday = time.Since(harness.Today)

// onFixedDate gives a node a clock that showed harness.Today when the tests began. Recorded rows with a TTL are alive on that date.
func onFixedDate(cmd *exec.Cmd) *exec.Cmd {
	cmd.Env = append(cmd.Env, clockVariable+"="+sinceToday.String())
	return cmd
}

// call runs the command to its end.
func call(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	cmd := command(t, args...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(harness.Patience, func() { _ = cmd.Process.Kill() }) // it should have ended by itself
	defer late.Stop()
	err := cmd.Wait()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String(), errs.String()
}

// TestCalls checks the exit codes and messages of calls that start no node.
func TestCalls(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, v := range []struct {
		args string
		code int
		want string
	}{
		{"version", 0, "Cassandra 5.0.6 compatible"},
		{"version", 0, "\nData formats 1 to 15\n"},
		{"nodetool --help", 0, "The commands are:"},
		{"nodetool flush shop --help", 0, "nodetool flush - Flush one or more tables"},
		{"cassandra --help", 0, "/etc/cassandra/conf"},
		{"", cli.ExitUsage, "Usage:"},
		{"serve", cli.ExitUsage, `unknown command "serve"`},
		{"starrt", cli.ExitUsage, "did you mean start?"},
		{"sstable dupm", cli.ExitUsage, "did you mean dump?"},
		{"start --datadir x", cli.ExitUsage, "did you mean --data-dir?"},
		{"--help", 0, "Come from Cassandra:\n  import"},
		{"start --colour", cli.ExitUsage, "unknown flag: --colour"},
		{"start now", cli.ExitUsage, `unknown command "now"`},
		{"start --port many", cli.ExitUsage, `--port: expected a whole number, not "many"`},
		{"start --port 70000", cli.ExitConfig, "out of range"},
		{"start --port 0 --listen-address 0.0.0.0", cli.ExitConfig, "--insecure"},
		{"start --memory --port 0 --admin-token-file nothing", cli.ExitLate, "nothing"},
		{"start --config nowhere.yaml", cli.ExitConfig, "nowhere.yaml"},
		{"bench", cli.ExitUsage, "name a workload"},
		{"bench write --consistency SOME", cli.ExitUsage, "SOME"},
		{"bench write --addr 127.0.0.1:1 --duration 1s", 1, "refused"},
	} {
		code, out, errs := call(t, strings.Fields(v.args)...)
		if code != v.code || !strings.Contains(out+errs, v.want) {
			t.Errorf("helenus %s: exit code %d, want %d and %q in:\n%s%s", v.args, code, v.code, v.want, out, errs)
		}
	}
}

// TestNoFalseSecurity checks that a node refuses to start if it cannot provide the configured security.
func TestNoFalseSecurity(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("HELENUS_AUTHORIZER", "CassandraAuthorizer")
	if code, out, errs := call(t, "start", "--memory", "--port", "0"); code != cli.ExitConfig || !strings.Contains(errs, "enable authentication") {
		t.Errorf("an authorizer without logins: exit code %d\n%s%s", code, out, errs)
	}
	t.Setenv("HELENUS_AUTHENTICATOR", "PasswordAuthenticator")
	if code, out, errs := call(t, "start", "--memory", "--port", "0", "--listen-address", "0.0.0.0"); code == 0 || !strings.Contains(errs, "default password") {
		t.Errorf("the first password for everybody: exit code %d\n%s%s", code, out, errs)
	}
}

// servedNode is a started command.
type servedNode struct {
	cmd  *exec.Cmd
	addr string
	out  site.Log
}

func start(t *testing.T, cmd *exec.Cmd) *servedNode {
	t.Helper()
	n := &servedNode{cmd: cmd}
	ready := filepath.Join(t.TempDir(), "ready")
	cmd.Args = append(cmd.Args, "--ready-file", ready)
	cmd.Stdout, cmd.Stderr = &n.out, &n.out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if harness.Poll(func() error { return readAddress(ready, &n.addr) }) == nil {
		return n
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
	t.Fatalf("not ready:\n%s", n.out.String())
	return nil
}

// readAddress reads the file that a node writes when it is ready.
func readAddress(ready string, address *string) error {
	b, err := os.ReadFile(ready)
	*address = strings.TrimSpace(string(b))
	return err
}

// stop sends SIGTERM and checks for a clean exit.
func (n *servedNode) stop(t *testing.T) string {
	t.Helper()
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := n.cmd.Wait(); err != nil {
		t.Fatalf("after SIGTERM: %v\n%s", err, n.out.String())
	}
	return n.out.String()
}

// options sends OPTIONS of v4 and returns the answer's opcode.
func options(t *testing.T, addr string) byte {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Write([]byte{4, 0, 0, 1, 5, 0, 0, 0, 0}); err != nil {
		t.Fatal(err)
	}
	h := make([]byte, 9)
	if _, err := io.ReadFull(c, h); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c, make([]byte, binary.BigEndian.Uint32(h[5:]))); err != nil {
		t.Fatal(err)
	}
	return h[4]
}

// TestStart checks the life of a node: a free port, the ready file, the lines that Cassandra's users look for, SIGTERM.
func TestStart(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	cmd := command(t, "start", "--port", "0", "--cluster-name", "Mine")
	n := start(t, cmd)
	if op := options(t, n.addr); op != 6 {
		t.Errorf("OPTIONS was answered with opcode %d", op)
	}
	second := command(t, "start", "--port", "0", "--data-dir", filepath.Join(cmd.Dir, "helenus-data"))
	if out, err := second.CombinedOutput(); err == nil || !strings.Contains(string(out), "in use by another process") {
		t.Errorf("a second node on the same folder: %v\n%s", err, out)
	}
	out := n.stop(t)
	for _, want := range []string{"Starting listening for CQL clients on " + n.addr, "CQL   " + n.addr, "Data  helenus-data", "datacenter1"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is not in\n%s", want, out)
		}
	}
	again := command(t, "start", "--port", "0", "--cluster-name", "Other", "--data-dir", filepath.Join(cmd.Dir, "helenus-data"))
	if out, err := again.CombinedOutput(); err == nil || !strings.Contains(string(out), `saved cluster name "Mine" does not match configured name "Other". A cluster keeps its name, so set cluster_name to the saved one`) {
		t.Errorf("another cluster name: %v\n%s", err, out)
	}
}

// TestStarting checks that the client port of a node that is not ready yet is closed, and that a stop of that node is no failure.
func TestStarting(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	port, internode := spareport.Number(t), spareport.Number(t)
	cmd := command(t, "start", "--port", port, "--internode-port", internode, "--seeds", "127.0.0.1:1") // nothing listens at the seed's address
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}()
	var c net.Conn
	harness.AwaitSuccess(t, func() (err error) {
		c, err = net.Dial("tcp", "127.0.0.1:"+internode)
		return err
	})
	defer c.Close()
	if _, err := net.Dial("tcp", "127.0.0.1:"+port); err == nil {
		t.Error("a client can connect to a node that is not ready")
	}
	if runtime.GOOS != "windows" { // Windows has no such signal
		must(t, errors.Join(cmd.Process.Signal(syscall.SIGTERM), cmd.Wait()))
	}
}

// TestConfigLayers checks that flags win over the environment, and the environment over the file.
func TestConfigLayers(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	cmd := command(t, "start", "--config", "cassandra.yaml", "--port", "0", "--dc", "flagdc")
	yaml := "cluster_name: FromFile\nnative_transport_port: 1\nendpoint_snitch: GossipingPropertyFileSnitch\nrole_managr: x\ncdc_on_repair_enabled: false\n" +
		"data_file_directories: [data]\nrpc_address: localhost\n"
	if err := os.WriteFile(filepath.Join(cmd.Dir, "cassandra.yaml"), []byte(yaml), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd.Env = append(cmd.Env, "HELENUS_CLUSTER_NAME=FromEnv", "HELENUS_RACK=envrack", "HELENUS_DC=envdc", "HELENUS_COMMITLOG_SYNC=group", "HELENUS_NO_SUCH=1")
	n := start(t, cmd)
	out := n.stop(t)
	for _, want := range []string{
		`"flagdc"`, `unknown setting "role_managr"; did you mean "role_manager"?`, "cdc_on_repair_enabled is not supported", "HELENUS_NO_SUCH",
	} {
		if !strings.Contains(strings.ReplaceAll(out, `\"`, `"`), want) {
			t.Errorf("%q is not in\n%s", want, out)
		}
	}
	strict := command(t, "start", "--config", filepath.Join(cmd.Dir, "cassandra.yaml"), "--strict-config")
	if out, err := strict.CombinedOutput(); err == nil || strict.ProcessState.ExitCode() != cli.ExitConfig || !strings.Contains(string(out), "role_managr") {
		t.Errorf("strict: %v\n%s", err, out)
	}
	if _, err := os.Stat(filepath.Join(strict.Dir, "helenus-data")); err == nil {
		t.Error("a refused configuration has left a folder")
	}
}

// TestMemoryLeavesNothing checks that --memory writes no file.
func TestMemoryLeavesNothing(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	cmd := command(t, "start", "--memory", "--port", "0")
	start(t, cmd).stop(t)
	if files, err := os.ReadDir(cmd.Dir); err != nil || len(files) > 0 {
		t.Errorf("%v %v", files, err)
	}
}

// TestNodetool starts a node and calls its verbs as an operator would.
func TestNodetool(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	port := spareport.Number(t)
	n := start(t, command(t, "start", "--port", "0", "--admin-port", port))
	defer n.stop(t)
	for _, v := range []struct {
		args string
		code int
		want string
	}{
		{"version", 0, "ReleaseVersion: 5.0.6\n"},
		{"info", 0, "Data Center            : datacenter1\n"},
		{"status", 0, "UN  127.0.0.1"},
		{"flush", 0, ""},
		{"snapshot -t s", 0, "Snapshot directory: s\n"},
		{"listsnapshots", 0, "Snapshot Details: \n"},
		{"clearsnapshot --all", 0, "Requested clearing snapshot(s) for [all keyspaces] with [all snapshots]\n"},
		{"tablestats -F json", 0, `"total_number_of_tables"`},
		{"ring", 0, "\nDatacenter: datacenter1\n==========\n"},
		{"describering system_traces", 0, "TokenRange: \n\tTokenRange(start_token:"},
		{"describering system", 2, ""},
		{"describecluster", 0, "\tLive: 1\n"},
		{"gossipinfo", 0, "  RELEASE_VERSION:"},
		{"getendpoints system local local", 0, "127.0.0.1\n"},
		{"tpstats", 0, "\nNative-Transport-Requests "},
		{"proxyhistograms", 0, "proxy histograms\n"},
		{"disablebinary", 0, ""},
		{"statusbinary", 0, "not running\n"},
		{"enablebinary", 0, ""},
		{"statusbinary", 0, "running\n"},
		{"statusgossip", 0, "\nrunning\n"},
		{"disablegossip", 0, ""},
		{"statusgossip", 0, "not running\n"},
		{"enablegossip", 0, ""},
		{"statusgossip", 0, "\nrunning\n"},
		{"getmaxhintwindow", 0, "Current max hint window: 10800000 ms\n"},
		{"setmaxhintwindow 5000", 0, ""},
		{"getmaxhintwindow", 0, "Current max hint window: 5000 ms\n"},
		{"pausehandoff", 0, ""},
		{"resumehandoff", 0, ""},
		{"sethintedhandoffthrottlekb 512", 0, ""},
		{"truncatehints", 0, ""},
		{"disablehintsfordc datacenter1", 0, ""},
		{"statushandoff", 0, "Data center datacenter1 is disabled\n"},
		{"enablehintsfordc datacenter1", 0, ""},
		{"disablehandoff", 0, ""},
		{"statushandoff", 0, "Hinted handoff is not running\n"},
		{"enablehandoff", 0, ""},
		{"listpendinghints", 0, "This node does not have any pending hints\n"},
		{"setlogginglevel ROOT WARN", 0, ""},
		{"getlogginglevels", 0, "WARN\n"},
		{"setlogginglevel", 0, ""},
		{"drain", 0, ""},
		{"enablebinary", 2, ""},
		{"info", 0, "Native Transport active: false\n"},
		{"compact", 2, ""},
		{"version", 0, "ReleaseVersion: 5.0.6\n"},
		{"flush nosuch", 1, "nodetool: Keyspace [nosuch] does not exist.\n"},
	} {
		code, out, errs := call(t, append([]string{"nodetool", "-p", port}, strings.Fields(v.args)...)...)
		if code != v.code || !strings.Contains("\n"+out, v.want) {
			t.Errorf("%s: exit %d, %s%s", v.args, code, out, errs)
		}
	}
	open, short := filepath.Join(t.TempDir(), "open"), filepath.Join(t.TempDir(), "short")
	for name, mode := range map[string]os.FileMode{open: 0o644, short: 0o600} {
		if err := os.WriteFile(name, []byte("a token of some length\n")[:map[os.FileMode]int{0o644: 22, 0o600: 7}[mode]], mode); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{
		{"--admin-address", "0.0.0.0"}, {"--admin-port", "70000"}, {"--admin-token-file", open},
		{"--admin-token-file", short},
	} {
		if code, _, errs := call(t, append([]string{"start", "--memory", "--port", "0"}, args...)...); code != cli.ExitConfig {
			t.Errorf("%v: exit %d, %s", args, code, errs)
		}
	}
}

// TestSettingsInForce checks that system_views.settings shows what the node works with, however that was set.
func TestSettingsInForce(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	port := spareport.Number(t)
	cmd := command(t, "start", "--memory", "--port", "0", "--admin-port", port)
	cmd.Env = append(cmd.Env, "HELENUS_MATERIALIZED_VIEWS_ENABLED=yes", "HELENUS_WRITE_REQUEST_TIMEOUT=3s", "HELENUS_NUM_TOKENS=4")
	n := start(t, cmd)
	defer n.stop(t)
	if code, _, errs := call(t, "nodetool", "-p", port, "settimeout", "read", "6000"); code != 0 {
		t.Fatal(errs)
	}
	client := dialRaw(t, n.addr)
	for name, want := range map[string]string{
		"num_tokens": "4", "read_request_timeout": "6000ms", "read_request_timeout_in_ms": "6000", "write_request_timeout": "3s",
		"range_request_timeout": "10000ms", "materialized_views_enabled": "true", "enable_materialized_views": "true",
	} {
		answer := client.query("SELECT value FROM system_views.settings WHERE name = '" + name + "'")
		if !bytes.HasSuffix(answer, long(want)) {
			t.Errorf("%s: %q, want %s", name, answer, want)
		}
	}
}
