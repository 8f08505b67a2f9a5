//go:build amd64 || arm64

package socket

import (
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestTurns keeps the only processor busy with one connection, and counts its reads until another one is served.
func TestTurns(t *testing.T) {
	harness.Tier2(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	flooder, busy := connect(t)
	caller, quiet := connect(t)
	if _, err := flooder.Write(make([]byte, 30_000)); err != nil {
		t.Fatal(err)
	}
	var served atomic.Bool
	go func() {
		for b := []byte{0}; ; served.Store(true) {
			if _, err := quiet.Read(b); err != nil {
				return
			}
		}
	}()
	reads := make([]int, 21)
	for i := range reads {
		time.Sleep(time.Millisecond) // the other goroutine waits for its socket
		served.Store(false)
		if _, err := caller.Write([]byte{1}); err != nil {
			t.Fatal(err)
		}
		for ; !served.Load(); reads[i]++ {
			if _, err := busy.Read([]byte{0}); err != nil {
				t.Fatal(err)
			}
			for begun := time.Now(); time.Since(begun) <= turn; {
			}
		}
	}
	if slices.Sort(reads); reads[len(reads)/2] > 2 {
		t.Errorf("the busy connection went on for %v reads", reads)
	}
}
