package small

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// box imitates a container, in which a node and one client run.
type box struct {
	t             *testing.T
	dir, host     string
	native, admin string
	ringFlags     []string
	node          *exec.Cmd
	// nodeID and clientID are process ids, or 0.
	nodeID, clientID atomic.Int64

	mu   sync.Mutex // guards peak
	peak usage
}

// usage is the anonymous memory of a box at one moment, in MiB.
type usage struct{ node, client int }

func (u usage) sum() int { return u.node + u.client }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newBoxes starts a cluster whose nodes each have a box of the given size.
func newBoxes(t *testing.T, nodes, mib int) (boxes []*box) {
	internodePort := spareport.Number(t)
	for i := range nodes {
		b := &box{t: t, dir: t.TempDir(), host: fmt.Sprint("127.0.0.", i+1), native: spareport.Number(t), admin: spareport.Number(t)}
		if nodes > 1 {
			b.ringFlags = []string{"--internode-address", b.host, "--internode-port", internodePort, "--seeds", "127.0.0.1:" + internodePort}
		}
		must(t, os.MkdirAll(b.path("cgroup/memory"), 0o755))
		for _, name := range []string{"cgroup/memory.max", "cgroup/memory/memory.limit_in_bytes"} {
			must(t, os.WriteFile(b.path(name), fmt.Append(nil, int64(mib)<<20), 0o644))
		}
		t.Cleanup(func() {
			if b.kill(); t.Failed() {
				log, _ := os.ReadFile(b.path("log"))
				t.Logf("the end of the log of %s:\n%s", b.host, log[max(len(log)-1000, 0):])
			}
		})
		go b.watch()
		b.start()
		boxes = append(boxes, b)
	}
	awaitUp(boxes)
	return boxes
}

func awaitUp(boxes []*box) {
	for _, b := range boxes {
		harness.Await(b.t, "all nodes are up", func() bool { return strings.Count(b.nodetool("status"), "\nUN ") == len(boxes) })
	}
}

func (b *box) path(name string) string { return filepath.Join(b.dir, name) }

// command returns a call of the program that sees the box's limit.
func (b *box) command(args ...string) *exec.Cmd {
	program, err := start.Binary()
	must(b.t, err)
	cmd := exec.Command("unshare", append([]string{"-rm", "sh", "-c", `mount --bind cgroup /sys/fs/cgroup && exec "$@"`, "sh", program}, args...)...)
	cmd.Dir, cmd.SysProcAttr = b.dir, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// Without hints, only a repair brings a node the rows that it has missed. The timeouts are for slow machines.
	cmd.Env = append(os.Environ(), "HOME="+b.dir, "HELENUS_HINTED_HANDOFF_ENABLED=false", "HELENUS_WRITE_REQUEST_TIMEOUT=30s",
		"HELENUS_READ_REQUEST_TIMEOUT=30s", "HELENUS_RANGE_REQUEST_TIMEOUT=30s")
	return cmd
}

func (b *box) start() {
	os.Remove(b.path("ready"))
	log, err := os.OpenFile(b.path("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	must(b.t, err)
	defer log.Close()
	cmd := b.command(append([]string{"start", "--ready-file", "ready", "--listen-address", b.host, "--port", b.native, "--admin-port", b.admin}, b.ringFlags...)...)
	cmd.Stdout, cmd.Stderr = log, log
	must(b.t, cmd.Start())
	b.node = cmd
	b.nodeID.Store(int64(cmd.Process.Pid))
	harness.AwaitSuccess(b.t, func() error {
		_, err := os.Stat(b.path("ready"))
		return err
	})
}

func (b *box) kill() {
	if b.nodeID.Swap(0) != 0 {
		b.node.Process.Kill()
		b.node.Wait()
	}
}

// tail keeps the end of a client's output.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	*t = append((*t)[max(len(*t)-2000, 0):], p[max(len(p)-2000, 0):]...)
	return len(p), nil
}

// run runs a client in the box, and returns the end of its output.
func (b *box) run(args ...string) string {
	var out tail
	cmd := b.command(args...)
	cmd.Stdout, cmd.Stderr = &out, &out
	must(b.t, cmd.Start())
	b.clientID.Store(int64(cmd.Process.Pid))
	defer b.clientID.Store(0)
	if err := cmd.Wait(); err != nil {
		b.t.Errorf("%q: %v: %s", args, err, out[max(len(out)-500, 0):])
	}
	return string(out)
}

func (b *box) nodetool(command string) string {
	return b.run(append([]string{"nodetool", "-h", "127.0.0.1", "-p", b.admin}, strings.Fields(command)...)...)
}

func (b *box) cqlsh(statements string) string {
	return b.run("cqlsh", b.host, b.native, "--request-timeout=120", "-e", statements)
}

// dial connects an application, which runs outside of the box.
func (b *box) dial() *client.Conn {
	c, err := client.Dial(b.t.Context(), b.host+":"+b.native, client.Options{})
	must(b.t, err)
	b.t.Cleanup(c.Close)
	return c
}

func (b *box) watch() {
	for backoff.Sleep(b.t.Context(), 5*time.Millisecond) == nil {
		now := usage{anonymous(b.nodeID.Load()), anonymous(b.clientID.Load())}
		if b.mu.Lock(); now.sum() > b.peak.sum() {
			b.peak = now
		}
		b.mu.Unlock()
	}
}

// takePeak returns the highest usage since its last call.
func (b *box) takePeak() (u usage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	u, b.peak = b.peak, usage{}
	return u
}

// anonymous returns the anonymous memory of a process in MiB, or 0 if there is no such process.
func anonymous(pid int64) int {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := bytes.Cut(status, []byte("RssAnon:"))
	var kib int
	fmt.Sscan(string(rest), &kib)
	return kib >> 10
}
