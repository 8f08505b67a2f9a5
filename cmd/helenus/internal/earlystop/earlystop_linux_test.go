package earlystop

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// childVariable makes the test's program act as a container's first process. With the value "stopped", it gets SIGTERM before End.
const childVariable = "EARLY_STOP_CHILD"

func TestMain(m *testing.M) {
	switch os.Getenv(childVariable) {
	case "":
		os.Exit(m.Run())
	case "stopped":
		runtime.LockOSThread() // a thread handles its own signal before it goes on
		if err := syscall.Tgkill(os.Getpid(), syscall.Gettid(), syscall.SIGTERM); err != nil {
			panic(err)
		}
	}
	End()
}

func TestFirstProcessObeysEarlyStop(t *testing.T) {
	for child, want := range map[string]int{"stopped": 143, "left alone": 0} {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), childVariable+"="+child)
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
		harness.Need(t, harness.Root, cmd.Start() == nil)
		if err := cmd.Wait(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("%s: %v, want the exit code %d", child, err, want)
		}
	}
}

// TestScriptsObeyEarlyStop stops each script of the images just before it runs the next program. Process 1 would not get a signal for
// which it has no trap.
func TestScriptsObeyEarlyStop(t *testing.T) {
	const stopAtExec = `.() { :; }; pkill() { false; }; exec() { kill -TERM $$; }; source "$0"`
	for _, script := range []string{"docker-entrypoint.sh", "bitnami/entrypoint.sh", "bitnami/run.sh"} {
		cmd := exec.Command("bash", "-c", stopAtExec, "../../../../packaging/files/image/"+script)
		if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 143 {
			t.Errorf("%s: %v: %s", script, err, out)
		}
	}
}
