package throttle

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// TestAfterPause lets each kind of limiter rest for two seconds, and then asks for the work of three.
func TestAfterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(name string, l *Limiter, want time.Duration) {
			time.Sleep(2 * time.Second)
			began := time.Now()
			if err := l.Wait(t.Context(), 300); err != nil || time.Since(began) != want {
				t.Errorf("%s: %v after %v, want %v", name, err, time.Since(began), want)
			}
		}
		check("bucket", New(100), 2900*time.Millisecond)
		check("average", Average(100, time.Now()), time.Second)
		check("no limit", New(0), 0)
		check("negative rate", Average(-1, time.Now()), 0)
	})
}

func TestWaitEndsEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, began := New(1), time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		time.AfterFunc(time.Second, func() { l.SetRate(2) })
		if err := l.Wait(ctx, 1000); err != nil || time.Since(began) != time.Second {
			t.Errorf("with a new rate: %v after %v", err, time.Since(began))
		}
		if err := l.Wait(ctx, 1000); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) != time.Minute {
			t.Errorf("with a deadline: %v after %v", err, time.Since(began))
		}
	})
}
