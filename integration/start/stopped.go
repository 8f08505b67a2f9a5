package start

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// awaitStopped waits until no thread of a process runs any more. It returns at once on a system without /proc.
func awaitStopped(pid int) error {
	deadline := time.Now().Add(time.Minute)
	for time.Now().Before(deadline) {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
		if err != nil || !slices.ContainsFunc(threads, isUnstopped) {
			return err
		}
		time.Sleep(time.Millisecond)
	}
	return fmt.Errorf("process %d does not stop", pid)
}

// isUnstopped reports whether the thread with the given status file is running, or sleeps in a system call.
func isUnstopped(file string) bool {
	status, _ := os.ReadFile(file) // a thread that has ended has no file
	_, state, found := bytes.Cut(status, []byte("\nState:\t"))
	return found && bytes.IndexAny(state, "RSD") == 0
}
