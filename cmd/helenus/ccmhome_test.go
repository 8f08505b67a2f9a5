//go:build unix

package main

import (
	"bytes"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestCCMHome starts a node as ccm does. The real ccm runs in make suites.
func TestCCMHome(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	home := filepath.Join(t.TempDir(), "it's here")
	for range 2 {
		if code, out, errs := call(t, "ccm-home", home); code != 0 {
			t.Fatal(out, errs)
		}
	}
	if code, _, errs := call(t, "ccm-home", filepath.Dir(home)); code != 1 || !strings.Contains(errs, "has other files") {
		t.Errorf("a folder with other files: exit code %d, %s", code, errs)
	}
	read := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(home, name))
		return strings.TrimSpace(string(text))
	}
	launch := func(options string) ([]byte, error) {
		cmd := exec.Command(filepath.Join(home, "bin", "cassandra"), "-p", "pid", "-Dcassandra.join_ring=True", "-Dcassandra.logdir=logs",
			"--admin-port=0", "--port=0", "--internode-port=0", "--seeds=", "--memory", "--ready-file=ready")
		cmd.Dir, cmd.Env = home, append(command(t).Env, "JVM_EXTRA_OPTS="+options, "CASSANDRA_CONF="+filepath.Join(home, "conf"),
			"CASSANDRA_INCLUDE="+filepath.Join(home, "bin", "cassandra.in.sh"))
		return cmd.CombinedOutput()
	}
	if out, err := launch("-Dcassandra.settings.num_tokens=0"); err == nil || !bytes.Contains(out, []byte("num_tokens must be")) ||
		!strings.HasPrefix(read("logs/system.log"), "ERROR") {
		t.Errorf("a wrong setting: %v, %s\n%s", err, out, read("logs/system.log"))
	}
	out, err := launch("-Dcassandra.custom_query_handler_class=org.apache.cassandra.cql3.CustomPayloadMirroringQueryHandler")
	if pid, err := strconv.Atoi(read("pid")); err == nil {
		defer syscall.Kill(pid, syscall.SIGKILL)
	}
	if err != nil || len(out) > 0 || !strings.Contains(read("logs/system.log"), "Startup complete") {
		t.Fatalf("%v, %s\n%s", err, out, read("logs/system.log"))
	}
	payload := append(wire.AppendString(wire.AppendShort(nil, 1), "key"), 0, 0, 0, 1, 'v')
	query := append(wire.AppendLongString(bytes.Clone(payload), "SELECT key FROM system.local"), 0, byte(cql.One), 0)
	if flags, body := exchange(t, read("ready"), wire.FlagCustomPayload, query); flags != wire.FlagCustomPayload || !bytes.HasPrefix(body, payload) {
		t.Errorf("the payload does not come back: flags %v, %q", flags, body)
	}
}

// exchange sends one QUERY of v4, and returns the flags and the body of the answer.
func exchange(t *testing.T, address string, flags wire.Flags, query []byte) (wire.Flags, []byte) {
	t.Helper()
	c, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(time.Minute))
	ask := func(op wire.Opcode, flags wire.Flags, body []byte) (wire.Flags, []byte) {
		head := make([]byte, wire.HeaderSize)
		if _, err := c.Write(wire.AppendLongString([]byte{4, byte(flags), 0, 0, byte(op)}, string(body))); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(c, head); err != nil {
			t.Fatal(err)
		}
		h := wire.DecodeHeader(head)
		body = make([]byte, h.Length)
		if _, err := io.ReadFull(c, body); err != nil {
			t.Fatal(err)
		}
		return h.Flags, body
	}
	ask(wire.OpStartup, 0, wire.AppendString(wire.AppendString(wire.AppendShort(nil, 1), "CQL_VERSION"), cql.LanguageVersion))
	return ask(wire.OpQuery, flags, query)
}
