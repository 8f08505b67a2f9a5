package background_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/internal/background"
)

// TestStop checks that Stop ends the goroutines, and that the error of a closing engine is not logged.
func TestStop(t *testing.T) {
	var log strings.Builder
	g := background.New(slog.New(slog.NewTextHandler(&log, nil)))
	g.Go(func() {
		<-g.Done()
		g.Report(commitlog.ErrClosed, "quiet")
		g.Report(errors.New("boom"), "loud")
	})
	early := g.Stopped()
	g.Stop()
	g.Wait()
	if text := log.String(); early || !g.Stopped() || strings.Contains(text, "quiet") || !strings.Contains(text, "loud failed") {
		t.Errorf("stopped early: %t, log: %s", early, text)
	}
}
