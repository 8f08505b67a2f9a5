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
	t, text := p.Where.Table, k.shownText()
	if len(text) > maxSlowText {
		text = strings.ToValidUTF8(text[:maxSlowText], "") + "..."
	}
	plan := p.Explain()
	h.slow.keep(SlowRead{k.r.Arrived, took, plan, strings.Clone(text)})
	attrs := []slog.Attr{
		slog.Int64("took_ms", took.Milliseconds()), slog.String("table", t.Keyspace+"."+t.Name), slog.String("plan", plan),
		slog.Any("rows", k.out.rows.Count()), slog.Any("consistency", k.opts.Consistency), slog.Any("client", k.c.c.RemoteAddr()), slog.String("query", text),
	}
	if err != nil {
		attrs = append(attrs, slog.Any("error", err))
	}
	if n := h.slow.skipped.Swap(0); n > 0 {
		attrs = append(attrs, slog.Int64("not_logged", n))
	}
	h.o.Log.LogAttrs(redact.Quoting("Slow query"), slog.LevelInfo, "Slow query", attrs...)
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
