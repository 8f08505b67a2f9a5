package cql

import (
	"cmp"
	"context"
	"time"
)

// Timeouts says how long a node waits for replicas. Misc applies to everything without its own timeout. Zero fields
// mean Cassandra's defaults.
type Timeouts struct{ Read, Range, Write, Counter, CAS, Truncate, Misc time.Duration }

// WithDefaults returns t with zeros replaced by Cassandra's defaults.
func (t Timeouts) WithDefaults() Timeouts {
	def := func(d *time.Duration, v time.Duration) {
		*d = cmp.Or(*d, v)
	}
	def(&t.Read, 5*time.Second)
	def(&t.Range, 10*time.Second)
	def(&t.Write, 2*time.Second)
	def(&t.Counter, 5*time.Second)
	def(&t.CAS, 1800*time.Millisecond)
	def(&t.Truncate, time.Minute)
	def(&t.Misc, 10*time.Second)
	return t
}

// This type is the context of a statement with USING TIMEOUT. Its Err method always calls the parent context's Err, because a long scan
// relies on that call to give other reads a turn. A context from context.WithDeadline would not make that call.
type timed struct {
	context.Context
	end  time.Time
	late error
}

type timedKey struct{}

// WithDeadline returns a context that expires at the time "end". From then on, the context's Err method returns the error "late". A
// request with this context also waits for replicas until that time, regardless of the node's Timeouts.
func WithDeadline(ctx context.Context, end time.Time, late error) context.Context {
	return &timed{ctx, end, late}
}

// Remaining returns the time left until the deadline that WithDeadline has set on ctx, but at least one nanosecond. It returns 0 if ctx
// has no such deadline.
func Remaining(ctx context.Context) time.Duration {
	if t, ok := ctx.Value(timedKey{}).(*timed); ok {
		return max(time.Until(t.end), 1)
	}
	return 0
}

func (t *timed) Err() error {
	if err := t.Context.Err(); err != nil || time.Now().Before(t.end) {
		return err
	}
	return t.late
}

func (t *timed) Value(key any) any {
	if key == (timedKey{}) {
		return t
	}
	return t.Context.Value(key)
}
