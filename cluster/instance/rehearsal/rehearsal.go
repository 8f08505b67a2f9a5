// Package rehearsal keeps the answer to the question whether a running node would start now. Finding the answer calls key services and
// reads the header of every file, so only one trial runs at a time, and only when somebody asks.
package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

// ErrUnknown is wrapped by the error of a trial that has found no answer.
var ErrUnknown = errors.New("the start could not be tried")

// maxAge is the age of an answer at which Last begins another trial.
const maxAge = 5 * time.Minute

// Rehearsal runs the trials of one node. It is safe for concurrent use.
type Rehearsal struct {
	try func() error
	log *slog.Logger
	// turn is a semaphore of capacity 1 that is held during a trial.
	turn chan struct{}
	last atomic.Pointer[answer]
}

type answer struct {
	at      time.Time
	refusal error
}

// New returns the Rehearsal of a node that has just started. The function "try" returns why a start would fail. It must change nothing,
// because a node that stops does not wait for a trial whose key service hangs.
func New(try func() error, log *slog.Logger) *Rehearsal {
	r := &Rehearsal{try: try, log: log, turn: make(chan struct{}, 1)}
	r.last.Store(&answer{at: time.Now()})
	return r
}

// Now returns the outcome of a trial that begins after the call. If ctx ends first, it returns the last trial's error, or else ErrUnknown.
func (r *Rehearsal) Now(ctx context.Context) error {
	select {
	case r.turn <- struct{}{}:
		select {
		case refusal := <-r.begin():
			return refusal
		case <-ctx.Done():
		}
	case <-ctx.Done():
	}
	return cmp.Or(r.last.Load().refusal, fmt.Errorf("%w in time: a key service or a disk is slow", ErrUnknown))
}

// Last returns the outcome of the last trial without waiting, and begins another trial if that outcome is old.
func (r *Rehearsal) Last() error {
	last := r.last.Load()
	if time.Since(last.at) > maxAge {
		select {
		case r.turn <- struct{}{}:
			r.begin()
		default:
		}
	}
	return last.refusal
}

// begin starts a trial. The caller has taken the turn, and the trial gives it back.
func (r *Rehearsal) begin() <-chan error {
	done := make(chan error, 1)
	go func() {
		refusal := r.try()
		if before := r.last.Swap(&answer{time.Now(), refusal}); before.refusal == nil && refusal != nil && !errors.Is(refusal, ErrUnknown) {
			r.log.Warn("This node would not start now: keep it running until that is corrected", slog.Any("reason", refusal))
		}
		<-r.turn
		done <- refusal
	}()
	return done
}
