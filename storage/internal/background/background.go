// Package background runs the goroutines of a storage engine, which all end together, and logs their errors.
package background

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/commitlog"
)

// A failed task is retried after a pause. The pause starts at firstPause, and doubles up to LongestPause. If a task keeps failing, its log
// messages are at least the duration TellAgain apart.
const (
	firstPause   = 20 * time.Millisecond
	LongestPause = 5 * time.Second
	TellAgain    = time.Minute
)

// Pauses returns the pauses between the attempts of a task that fails.
func Pauses() backoff.Pause { return backoff.Pause{First: firstPause, Most: LongestPause} }

// Group is the background work of one engine. It is safe for concurrent use.
type Group struct {
	Log     *slog.Logger
	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
}

// New returns a group without goroutines.
func New(log *slog.Logger) *Group {
	ctx, stop := context.WithCancel(context.Background())
	return &Group{Log: log, ctx: ctx, stop: stop}
}

// Go runs f in a goroutine. f must return soon after Stop.
func (g *Group) Go(f func()) { g.running.Go(f) }

// Context returns a context that Stop cancels.
func (g *Group) Context() context.Context { return g.ctx }

// Done returns a channel that Stop closes.
func (g *Group) Done() <-chan struct{} { return g.ctx.Done() }

// Stopped reports whether the engine is closing.
func (g *Group) Stopped() bool { return g.ctx.Err() != nil }

// Stop tells the goroutines to end.
func (g *Group) Stop() { g.stop() }

// Wait returns when all goroutines have ended.
func (g *Group) Wait() { g.running.Wait() }

// Report logs that a task has failed, unless err is nil or only says that the engine is closing.
func (g *Group) Report(err error, task string) {
	if err != nil && !errors.Is(err, commitlog.ErrClosed) {
		g.Log.Error("Storage: "+task+" failed", slog.Any("error", err))
	}
}
