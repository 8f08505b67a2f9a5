package instance

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/operations/system"
)

// These constants limit how many lines system_views.system_logs keeps, and how many bytes each line may have.
const (
	maxRecentLines = 1000
	maxRecentLine  = 2 << 10
)

// recentLog keeps the last warnings and errors.
type recentLog struct {
	// This counts the errors that were logged since the node started.
	errors atomic.Int64

	mu    sync.Mutex // guards lines
	lines []system.LogLine
}

// This method returns a logger that writes to the given logger, and also stores warnings and errors in this recentLog.
func (l *recentLog) tap(log *slog.Logger) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), AtLeast(slog.LevelWarn, &logHandler{levels: newLogLevels(), recent: l})))
}

func (l *recentLog) add(r *slog.Record, text string) {
	if r.Level >= slog.LevelError {
		l.errors.Add(1)
	}
	text = strings.Clone(strings.ToValidUTF8(text[:min(len(text), maxRecentLine)], "?"))
	line := system.LogLine{At: r.Time.UnixMilli(), Level: r.Level.String(), Logger: loggerOf(r.PC), Message: text}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines[max(len(l.lines)-maxRecentLines+1, 0):], line)
}

func (l *recentLog) all() []system.LogLine {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.lines)
}
