package fair

import "context"

// Paced is a context whose Err method counts a step of a task. Long loops call Err regularly, so they take turns without knowing of this
// package. Only the task's goroutine may use a Paced.
type Paced struct {
	context.Context //nolint:containedctx // it is one
	Task            *Task
}

// Err implements context.Context. It may let others run first.
func (p *Paced) Err() error {
	if err := p.Context.Err(); err != nil {
		return err
	}
	return p.Task.Step(p.Context)
}

// Unpaced returns a form of ctx that other goroutines may use, and that never waits.
func Unpaced(ctx context.Context) context.Context {
	if p, ok := ctx.(*Paced); ok {
		return p.Context
	}
	return ctx
}
