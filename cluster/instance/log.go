package instance

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"
)

// logHandler writes lines that read like Cassandra's: level, time, message, attributes. Control characters are escaped, so that no
// client can forge a line.
type logHandler struct {
	levels *logLevels
	recent *recentLog // if set, it gets the lines instead of out
	mu     *sync.Mutex
	out    []io.Writer
	attrs  string
}

// NewLogHandler returns a log handler whose levels an operator can change while the node runs. It writes each line to all of the given
// writers.
func NewLogHandler(out ...io.Writer) slog.Handler {
	return &logHandler{levels: newLogLevels(), mu: new(sync.Mutex), out: out}
}

// AtLeast wraps a log handler so that records below the given level are dropped.
func AtLeast(level slog.Level, h slog.Handler) slog.Handler { return atLeast{h, level} }

type atLeast struct {
	slog.Handler
	level slog.Level
}

// Enabled implements slog.Handler.
func (a atLeast) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= a.level && a.Handler.Enabled(ctx, l)
}

// WithAttrs implements slog.Handler.
func (a atLeast) WithAttrs(attrs []slog.Attr) slog.Handler {
	return atLeast{a.Handler.WithAttrs(attrs), a.level}
}

// WithGroup implements slog.Handler.
func (a atLeast) WithGroup(name string) slog.Handler {
	return atLeast{a.Handler.WithGroup(name), a.level}
}

// Enabled implements slog.Handler.
func (h *logHandler) Enabled(_ context.Context, l slog.Level) bool {
	return int64(l) >= h.levels.least.Load()
}

// Handle implements slog.Handler.
func (h *logHandler) Handle(_ context.Context, r slog.Record) error {
	if !h.levels.allows(r.Level, r.PC) {
		return nil
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%-5s %s ", r.Level, r.Time.Format("2006-01-02 15:04:05,000"))
	head := b.Len()
	b.WriteString(escape(r.Message))
	b.WriteString(h.attrs)
	r.Attrs(func(a slog.Attr) bool {
		appendAttr(&b, a)
		return true
	})
	if h.recent != nil {
		h.recent.add(&r, b.String()[head:])
		return nil
	}
	b.WriteByte('\n')
	h.mu.Lock()
	defer h.mu.Unlock()
	var failed error
	for _, out := range h.out {
		if _, err := io.WriteString(out, b.String()); err != nil {
			failed = err
		}
	}
	return failed
}

// WithAttrs implements slog.Handler.
func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	var b strings.Builder
	b.WriteString(h.attrs)
	for _, a := range attrs {
		appendAttr(&b, a)
	}
	return &logHandler{h.levels, h.recent, h.mu, h.out, b.String()}
}

// WithGroup implements slog.Handler; groups are not shown.
func (h *logHandler) WithGroup(string) slog.Handler { return h }

func appendAttr(b *strings.Builder, a slog.Attr) {
	v := a.Value.Resolve()
	s := v.String()
	if v.Kind() == slog.KindTime {
		s = v.Time().Format(time.RFC3339)
	}
	if s == "" || strings.ContainsAny(s, " \"=") || escape(s) != s {
		s = strconv.Quote(s)
	}
	fmt.Fprintf(b, " %s=%s", a.Key, s)
}

// escape returns s with control characters escaped.
func escape(s string) string {
	if strings.IndexFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f }) < 0 {
		return s
	}
	q := strconv.Quote(s)
	return q[1 : len(q)-1]
}
