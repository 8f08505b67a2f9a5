package session

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/planner/function"
)

// functionCaller implements function.Request. A long call of a user function needs one of the slots that limit concurrent long reads, so
// that a processor stays free for short requests.
type functionCaller struct {
	k   *call
	ctx context.Context
	// This is the slot for long reads that the running user function has acquired. The function acquires a slot only if its request holds
	// none.
	own *turn
	// rested is the run time of the current user function call at its last Pause.
	rested time.Duration
}

// longCall and restFactor throttle user functions while short requests keep arriving. Once a call has run for longCall, it sleeps
// restFactor times as long as it runs. Keeping one processor free is not enough for the short requests, because they share that processor
// with the garbage collector and with other programs.
const longCall, restFactor = 2 * time.Millisecond, 3

// allowCalls lets the request call user functions. They run on its own goroutine, one after the other.
func (k *call) allowCalls(ctx context.Context) {
	k.env.Calls, k.opts.Cores = function.NewCalls(k.h.o.UserFunctions, &functionCaller{k: k, ctx: ctx}, &k.tab), nil
}

// Pause implements function.Request.
func (c *functionCaller) Pause(ran time.Duration) (err error) {
	k := c.k
	if err := k.overdue(); err != nil {
		return err
	}
	if ran > longCall && !k.h.scans.quiet() {
		// The call keeps its slot for long reads while it sleeps, so that other long calls cannot use the time instead.
		_ = backoff.Sleep(c.ctx, restFactor*(ran-c.rested))
	}
	c.rested = ran
	switch {
	case k.turn != nil:
		return k.turn.Err()
	case c.own != nil:
		return c.own.Err()
	}
	c.own, err = k.h.scans.enter(c.ctx, k.h.timeouts().Read, nil)
	return err
}

// Resume implements function.Request.
func (c *functionCaller) Resume() {
	if c.rested = 0; c.own != nil {
		c.own.leave()
		c.own = nil
	}
}

// Warn implements function.Request.
func (c *functionCaller) Warn(text string) { c.k.r.AddWarning(text) }
