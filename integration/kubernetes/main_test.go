//go:build kubernetes && linux

package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Variables of the environment.
const (
	imageVariable     = "KUBE_IMAGE"     // the image's archive; only TestManifests runs without it
	insideVariable    = "KUBE_INSIDE"    // set when the tests have a network of their own
	containerVariable = "KUBE_CONTAINER" // makes this program the first process of a container
)

// gateway is the address at which pods reach the test. Nothing of this network leaves the test's namespace.
const gateway = "10.244.0.1"

func TestMain(m *testing.M) {
	var err error
	switch {
	case os.Getenv(containerVariable) != "":
		err = enterContainer(os.Getenv(containerVariable))
	case os.Getenv(imageVariable) != "" && os.Getenv(insideVariable) == "":
		err = runInside()
	default:
		os.Exit(m.Run())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runInside runs the tests in a network and a process tree of their own. The shell is the first process there: it reaps
// orphans, and all processes end with it.
func runInside() error {
	if os.Getuid() != 0 {
		return errors.New("only root can run pods")
	}
	script := "mount --make-rprivate / && mount -t proc proc /proc && ip link set lo up && ip link add pods address 02:00:00:00:00:01 type bridge && " +
		"ip addr add " + gateway + `/24 dev pods && ip link set pods up && "$@"; exit $?`
	cmd := exec.Command("sh", append([]string{"-c", script, "sh"}, os.Args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), insideVariable+"=1"), os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID, Pdeathsig: syscall.SIGKILL}
	return cmd.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// patience bounds each wait.
const patience = 4 * time.Minute

// await calls try until it succeeds.
func await(t *testing.T, what string, try func() error) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(500 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Since(began) > patience {
			t.Fatalf("waiting for %s: %v", what, err)
		}
	}
}

// output runs a command and returns what it prints. An error includes that.
func output(cmd *exec.Cmd) (string, error) {
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, out)
	}
	return string(out), err
}
