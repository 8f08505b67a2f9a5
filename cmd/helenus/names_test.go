package main

import (
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/harness"
)

// named prepares to run the program through a link with another name, in the test's own folders.
func named(t *testing.T, name string, args ...string) (cmdArgs []string, env []string) {
	t.Helper()
	bin := t.TempDir()
	for _, link := range []string{"nodetool", "helenus"} {
		if err := os.Symlink(os.Args[0], filepath.Join(bin, link)); err != nil {
			t.Fatal(err)
		}
	}
	return append([]string{name}, args...), []string{"PATH=" + bin, "CASSANDRA_CONF=" + t.TempDir()}
}

// TestNames checks what the program does under the names of Cassandra's programs.
func TestNames(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, v := range []struct {
		name, args string
		code       int
		want       string
	}{
		{"helenus", "--version", 0, "Cassandra 5.0.6 compatible"},
		{"helenus", "-v start", 0, versionLine()},
		{"helenus", "-v --help", 0, "-v, --version"},
		{"helenus.exe", "version", 0, "Cassandra 5.0.6 compatible"},
		{"nodetool", "help", 0, "usage: nodetool"},
		{"cassandra", "-v", 0, "5.0.6\n"},
		{"cassandra", "-x", cli.ExitUsage, "unknown shorthand flag"},
		{"cassandra", "-f -Dcassandra.write_survey=true", cli.ExitUsage, "-Dcassandra.write_survey=true is not supported"},
		{"cassandra", "-f -Dcassandra.settings.commitlog_sync=never", cli.ExitConfig, "-Dcassandra.settings.commitlog_sync"},
		{"cassandra", "-f -Dcassandra.config=file:///nowhere/c.yaml", cli.ExitConfig, "/nowhere/c.yaml"},
	} {
		cmd := command(t)
		args, env := named(t, v.name, strings.Fields(v.args)...)
		cmd.Args, cmd.Env = args, append(cmd.Env, env...)
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != v.code || !strings.Contains(string(out), v.want) {
			t.Errorf("%s %s: exit code %d, want %d and %q in:\n%s", v.name, v.args, code, v.code, v.want, out)
		}
	}
}

// TestCassandra checks that a node is started by Cassandra's flags, with the file and the folder that Cassandra has.
func TestCassandra(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	cmd := command(t)
	home, pid := t.TempDir(), filepath.Join(t.TempDir(), "pid")
	args, env := named(t, "cassandra", "-f", "-R", "-p", pid, "-Dcassandra.storagedir="+home, "-Dcassandra.native_transport_port=0",
		"-Dcassandra.settings.num_tokens=4", "-Dcassandra.ring_delay_ms=1", "-Dcolour=red", "--admin-port", "0")
	conf := strings.TrimPrefix(env[1], "CASSANDRA_CONF=")
	if err := os.WriteFile(filepath.Join(conf, "cassandra.yaml"), []byte("cluster_name: Of the file\nnum_tokens: 8\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	supervisor, err := net.ListenPacket("unixgram", filepath.Join(t.TempDir(), "notify"))
	if err != nil {
		t.Fatal(err)
	}
	defer supervisor.Close()
	cmd.Args, cmd.Env = args, append(cmd.Env, append(env, "NOTIFY_SOCKET="+supervisor.LocalAddr().String())...)
	n := start(t, cmd)
	told := make([]byte, 100)
	if err := supervisor.SetReadDeadline(time.Now().Add(harness.Patience)); err != nil {
		t.Fatal(err)
	}
	if l, _, err := supervisor.ReadFrom(told); err != nil || string(told[:l]) != "READY=1" {
		t.Errorf("the supervisor was told %q, %v", told[:l], err)
	}
	if text, err := os.ReadFile(pid); err != nil || string(text) != strconv.Itoa(cmd.Process.Pid) {
		t.Errorf("the file of the process id holds %q, %v", text, err)
	}
	if _, err := os.Stat(filepath.Join(home, "data", "metadata.log")); err != nil {
		t.Error(err)
	}
	out := n.stop(t)
	for _, want := range []string{`name="Of the file"`, "-Dcolour has no effect"} {
		if !strings.Contains(out, want) {
			t.Errorf("it does not say %q:\n%s", want, out)
		}
	}
	if strings.Contains(out, "ring_delay") || strings.Contains(out, "foreground") {
		t.Errorf("it warns of what is as it should be:\n%s", out)
	}
	if _, err := os.Stat(pid); !os.IsNotExist(err) {
		t.Errorf("the file of the process id is still there: %v", err)
	}
}

// TestUnwritablePidFile checks that only Cassandra's flag lets a node start without its file of the process id.
func TestUnwritablePidFile(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	pid, cmd := filepath.Join(t.TempDir(), "missing", "pid"), command(t)
	args, env := named(t, "cassandra", "-f", "-p", pid, "--memory", "--port", "0", "--admin-port", "0")
	cmd.Args, cmd.Env = args, append(cmd.Env, env...)
	mustMatch(t, start(t, cmd).stop(t), "process id is not written")
	fails(t, "file of the process id", "start", "--pid-file", pid, "--memory", "--port", "0", "--admin-port", "0")
}

// TestCommitOf checks how a binary knows its commit, however it was built.
func TestCommitOf(t *testing.T) {
	vcs := func(s ...string) (list []debug.BuildSetting) {
		for i := 0; i < len(s); i += 2 {
			list = append(list, debug.BuildSetting{Key: s[i], Value: s[i+1]})
		}
		return list
	}
	for _, v := range []struct {
		main     string
		settings []debug.BuildSetting
		want     string
	}{
		{"(devel)", vcs("vcs.revision", "0abfd7e14bd714b3dce49371e94a4dd695aefff6", "vcs.modified", "false"), "0abfd7e14bd7"},
		{"(devel)", vcs("vcs.revision", "0abfd7e14bd714b3dce49371e94a4dd695aefff6", "vcs.modified", "true"), "0abfd7e14bd7, changed"},
		{"v0.0.0-20261220112545-0abfd7e14bd7", nil, "0abfd7e14bd7"},
		{"v0.1.1-0.20261220112545-0abfd7e14bd7+dirty", nil, "0abfd7e14bd7"},
		{"v0.1.0", nil, "v0.1.0"},
		{"(devel)", nil, ""},
	} {
		info := debug.BuildInfo{Settings: v.settings}
		info.Main.Version = v.main
		if got := commitOf(&info); got != v.want {
			t.Errorf("%s %v: %q, want %q", v.main, v.settings, got, v.want)
		}
	}
}
