package backoff

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestPauseDoublesUpToMost(t *testing.T) {
	p := Pause{First: 3, Most: 20}
	for range 2 {
		for i, want := range []time.Duration{3, 6, 12, 20, 20} {
			if got := p.Next(); got != want {
				t.Errorf("pause %d is %d, want %d", i, got, want)
			}
		}
		p.Reset()
	}
}

func TestSleepEndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		began := time.Now()
		if err := Sleep(ctx, 2*time.Second); err != nil || time.Since(began) != 2*time.Second {
			t.Errorf("the first sleep ends after %v with %v", time.Since(began), err)
		}
		if err := Sleep(ctx, time.Hour); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != 3*time.Second {
			t.Errorf("the second sleep ends after %v with %v", time.Since(began), err)
		}
	})
}
