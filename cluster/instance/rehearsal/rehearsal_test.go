package rehearsal

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestSlowTrial checks that a trial which hangs is never taken for a success, and that the metric's answer follows without a checkup.
func TestSlowTrial(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		outcomes, sealed := make(chan error), errors.New("sealed")
		r := New(func() error { return <-outcomes }, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := r.Now(ctx); !errors.Is(err, ErrUnknown) {
			t.Errorf("a trial that hangs gives %v", err)
		}
		outcomes <- sealed
		harness.Await(t, "the late answer counts", func() bool { return errors.Is(r.Last(), sealed) })
		close(outcomes)
		time.Sleep(maxAge)
		harness.Await(t, "an old answer is renewed", func() bool { return r.Last() == nil })
	})
}
