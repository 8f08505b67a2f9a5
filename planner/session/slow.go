package session

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// slowLog logs slow reads. An overloaded node has many, so it limits the lines.
type slowLog struct {
	lines   *rate.Limiter
	skipped atomic.Int64

	mu   sync.Mutex // guards last
	last []SlowRead
}

// SlowRead is a SELECT that was logged as slow. Its text may show values of rows.
type SlowRead struct {
	At          time.Time
	Took        time.Duration
	Plan, Query string
}

const (
	slowPerSecond, slowBurst = 1, 50
	maxSlowText              = 1000
	slowKept                 = 20
)

// logIfSlow logs a SELECT that has taken longer than SlowQuery since it arrived.
func (k *call) logIfSlow(p *planner.SelectPlan, err error) {
	h := k.h
	took := time.Since(k.r.Arrived)
	if k.counting.took = took; took < h.o.SlowQuery {
		return
	}
	if !h.slow.lines.Allow() {
		h.slow.skipped.Add(1)
		return
	}
	t, text, plan := p.Where.Table, k.shownText(), p.Explain()
	h.slow.keep(SlowRead{k.r.Arrived, took, plan, strings.Clone(clipSlow(text))})
	// More people can read the log than the table. So values, which an error may quote too, appear only at the level DEBUG.
	attrs := []slog.Attr{
		slog.Int64("took_ms", took.Milliseconds()), slog.String("table", t.Keyspace+"."+t.Name), slog.String("plan", plan),
		slog.Any("rows", k.out.rows.Count()), slog.Any("consistency", k.opts.Consistency), slog.Any("client", k.c.c.RemoteAddr()),
		slog.String("query", clipSlow(parser.WithoutLiterals(text))),
	}
	if err != nil {
		attrs = append(attrs, slog.String("error", redact.WithoutValues(err.Error())))
	}
	if n := h.slow.skipped.Swap(0); n > 0 {
		attrs = append(attrs, slog.Int64("not_logged", n))
	}
	h.o.Log.LogAttrs(redact.Quoting("Slow query"), slog.LevelInfo, "Slow query", attrs...)
	h.o.Log.DebugContext(redact.Quoting("Text of the slow query"), "Text of the slow query", slog.String("query", clipSlow(text)))
}

func clipSlow(text string) string {
	if len(text) > maxSlowText {
		return strings.ToValidUTF8(text[:maxSlowText], "") + "..."
	}
	return text
}

func (l *slowLog) keep(r SlowRead) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = append(l.last[max(len(l.last)-slowKept+1, 0):], r)
}

// SlowReads returns the last slow reads that were logged, oldest first.
func (h *Handler) SlowReads() []SlowRead {
	h.slow.mu.Lock()
	defer h.slow.mu.Unlock()
	return slices.Clone(h.slow.last)
}
