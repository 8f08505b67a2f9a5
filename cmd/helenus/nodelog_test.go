package main

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestLogReaderStopsNoNode starts and stops a node whose output is a pipe that is full, or that has no reader.
func TestLogReaderStopsNoNode(t *testing.T) {
	harness.Tier2(t)
	harness.Need(t, harness.Unix, runtime.GOOS != "windows") // Windows has neither deadlines for pipes nor signals
	for _, reader := range []string{"stalled", "ended"} {
		t.Run(reader, func(t *testing.T) {
			t.Parallel()
			r, w, err := os.Pipe()
			must(t, err)
			defer func() { _, _ = r.Close(), w.Close() }() // nothing is read
			must(t, w.SetWriteDeadline(time.Now().Add(100*time.Millisecond)))
			_, _ = w.Write(make([]byte, 4<<20)) // this fills the pipe, and times out
			if reader == "ended" {
				must(t, r.Close())
			}
			ready := filepath.Join(t.TempDir(), "ready")
			cmd := command(t, "start", "--memory", "--port", "0", "--admin-port", "0", "--ready-file", ready)
			cmd.Stdout, cmd.Stderr = w, w
			must(t, cmd.Start())
			defer func() { _ = cmd.Process.Kill() }() // it has ended, unless the test has failed
			harness.AwaitSuccess(t, func() error { return readAddress(ready, new(string)) })
			must(t, cmd.Process.Signal(os.Interrupt))
			must(t, cmd.Wait())
		})
	}
}
