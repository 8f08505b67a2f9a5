package orphans

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/helenusdb/helenus/internal/harness"
)

//nolint:gochecknoinits // TestMain must run on the main thread
func init() { runtime.LockOSThread() }

func TestMain(m *testing.M) { os.Exit(collectDuring(m.Run)) }

// TestCollectsOnlyOrphans makes the test a subreaper, which gets orphans as process 1 does.
func TestCollectsOnlyOrphans(t *testing.T) {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	own := exec.Command("sh", "-c", "exit 7")
	if err := own.Start(); err != nil {
		t.Fatal(err)
	}
	harness.AwaitSuccess(t, func() error { return unix.Waitid(unix.P_PID, own.Process.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil) })
	out, err := exec.Command("sh", "-c", strings.Repeat("(sleep 0.1 & echo $!);", 10)).Output()
	if err != nil || len(out) == 0 {
		t.Fatal("no orphans were started:", err)
	}
	for pid := range strings.FieldsSeq(string(out)) {
		harness.Await(t, "the orphan "+pid+" is collected", func() bool {
			_, err := os.Stat("/proc/" + pid)
			return err != nil
		})
	}
	if err := own.Wait(); own.ProcessState.ExitCode() != 7 {
		t.Errorf("the exit status of the program's own child is lost: %v", err)
	}
}
