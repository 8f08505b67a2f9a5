package insight

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/redact"
)

// A node keeps up to keptLogBytes of its last log lines, and as much again of its last warnings and errors.
const keptLogBytes, maxLogLine = 64 << 10, 4 << 10

// logLines holds the last log lines, in a form that may leave the operator's hands.
type logLines struct {
	mu sync.Mutex // guards the rest
	// The first list has the plain lines, and the second one the warnings and errors.
	lists [2][]string
	bytes [2]int
}

func (l *logLines) add(r *slog.Record, shared []slog.Attr) {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %-5s %s", r.Time.UTC().Format("2006-01-02T15:04:05.000Z"), r.Level, redact.WithoutValues(r.Message))
	attrs := slices.AppendSeq(slices.Clip(shared), r.Attrs)
	// The error of a client's request can repeat anything that the client has sent.
	ofClient := slices.ContainsFunc(attrs, func(a slog.Attr) bool { return a.Key == "client" })
	for _, a := range attrs {
		value := redact.Hidden
		if !ofClient || a.Key != "error" && a.Key != "reason" {
			value = a.Value.Resolve().String()
			value = redact.WithoutValues(value[:min(len(value), maxLogLine)])
		}
		fmt.Fprintf(&b, " %s=%q", a.Key, value)
	}
	line, i := strings.Clone(b.String()[:min(b.Len(), maxLogLine)]), 0
	if r.Level >= slog.LevelWarn {
		i = 1
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lists[i] = append(l.lists[i], line)
	for l.bytes[i] += len(line); l.bytes[i] > keptLogBytes; l.lists[i] = slices.Delete(l.lists[i], 0, 1) {
		l.bytes[i] -= len(l.lists[i][0])
	}
}

// text returns the lines in the order of their times.
func (l *logLines) text() []byte {
	l.mu.Lock()
	all := slices.Concat(l.lists[:]...)
	l.mu.Unlock()
	slices.SortStableFunc(all, func(a, b string) int {
		return strings.Compare(a[:strings.IndexByte(a, ' ')], b[:strings.IndexByte(b, ' ')])
	})
	return []byte(strings.Join(all, "\n") + "\n")
}

// Tap returns a logger that also feeds the service. The service comes first, because the log may be on a disk that hangs.
func (s *Service) Tap(log *slog.Logger) *slog.Logger {
	return slog.New(slog.NewMultiHandler(redact.Always(tap{s: s}), log.Handler()))
}

// tap is the slog.Handler of a Service.
type tap struct {
	s     *Service
	attrs []slog.Attr
}

func (tap) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= slog.LevelInfo || event.Of(ctx).Kind != ""
}

func (t tap) WithAttrs(attrs []slog.Attr) slog.Handler {
	return tap{t.s, slices.Concat(t.attrs, attrs)}
}
func (t tap) WithGroup(string) slog.Handler { return t }

func (t tap) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelInfo {
		t.s.lines.add(&r, t.attrs)
	}
	if e := event.Of(ctx); e.Kind != "" {
		e.Text = cmp.Or(e.Text, r.Message)
		t.s.events.take(e)
	}
	return nil
}
