package session

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/planner"
)

// slowLog logs slow reads. An overloaded node has many, so it limits the lines.
type slowLog struct {
	lines   *rate.Limiter
	skipped atomic.Int64
}

const (
	slowPerSecond, slowBurst = 1, 50
	maxSlowText              = 1000
)

// logIfSlow logs a SELECT that has taken longer than SlowQuery since it arrived.
func (k *call) logIfSlow(p *planner.SelectPlan, err error) {
	h := k.h
	took := time.Since(k.r.Arrived)
	if took < h.o.SlowQuery {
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
	attrs := []slog.Attr{
		slog.Int64("took_ms", took.Milliseconds()), slog.String("table", t.Keyspace+"."+t.Name), slog.String("plan", p.Explain()),
		slog.Any("rows", k.out.rows.Count()), slog.Any("consistency", k.opts.Consistency), slog.Any("client", k.c.c.RemoteAddr()), slog.String("query", text),
	}
	if err != nil {
		attrs = append(attrs, slog.Any("error", err))
	}
	if n := h.slow.skipped.Swap(0); n > 0 {
		attrs = append(attrs, slog.Int64("not_logged", n))
	}
	h.o.Log.LogAttrs(context.Background(), slog.LevelInfo, "Slow query", attrs...)
}
