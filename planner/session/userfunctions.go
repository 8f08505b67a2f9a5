package session

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/planner/function"
)

// functionCaller implements function.Request. A long call of a user function takes turns with the work of other clients.
type functionCaller struct {
	k   *call
	ctx context.Context
	// own is true while the call uses the task of a write. A read has begun its task itself.
	own bool
}

// allowCalls lets the request call user functions. They run on its own goroutine, one after the other.
func (k *call) allowCalls(ctx context.Context) {
	k.env.Calls, k.opts.Cores = function.NewCalls(k.h.o.UserFunctions, &functionCaller{k: k, ctx: ctx}, &k.tab), nil
}

// Pause implements function.Request.
func (c *functionCaller) Pause(time.Duration) error {
	k := c.k
	if k.out.small {
		return errTooLong
	}
	if err := k.overdue(); err != nil {
		return err
	}
	if k.opts.Task == nil && !c.own {
		c.own = true
		return k.r.Task().Begin(c.ctx, fair.Unknown, k.h.timeouts().Read)
	}
	return k.r.Task().Check(c.ctx)
}

// Resume implements function.Request.
func (c *functionCaller) Resume() {
	if c.own {
		c.own = false
		c.k.r.Task().End()
	}
}

// Warn implements function.Request.
func (c *functionCaller) Warn(text string) { c.k.r.AddWarning(text) }
