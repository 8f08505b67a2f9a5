package harness

import (
	"errors"
	"testing"
	"time"
)

// Patience is how long a test waits for something that must happen. It is so long that only a hang exceeds it, even on a busy machine.
const Patience = 3 * time.Minute

// Await waits until a condition holds, and ends the test if that takes longer than Patience. It returns how long it has waited, which
// a test in a bubble may judge.
func Await(t testing.TB, what string, holds func() bool) time.Duration {
	t.Helper()
	notYet := errors.New("this has not happened: " + what)
	return AwaitSuccess(t, func() error {
		if holds() {
			return nil
		}
		return notYet
	})
}

// AwaitSuccess is Await for an attempt that says why it fails. The test's failure shows the last error.
func AwaitSuccess(t testing.TB, try func() error) time.Duration {
	t.Helper()
	began := time.Now()
	if err := Poll(try); err != nil {
		t.Fatalf("after %v: %v", Patience, err)
	}
	return time.Since(began)
}

// Poll is AwaitSuccess for a goroutine that must not end the test. It returns the last error.
func Poll(try func() error) error {
	for began := time.Now(); ; {
		err := try()
		waited := time.Since(began)
		if err == nil || waited > Patience {
			return err
		}
		// The pause grows with the wait, so that a long wait needs few attempts, and still ends at most a tenth too late.
		<-time.After(min(max(waited/10, time.Millisecond), time.Second/4))
	}
}
