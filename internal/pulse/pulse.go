// Package pulse lines up periodic work, so that an idle process wakes once for many tasks. Each task runs when the wall clock shows a
// multiple of its period. So the routine messages of nodes with equal clocks also arrive while the receiver is awake anyway. A wrong or
// jumping clock only shifts the next run, because the wait itself is measured on the monotonic clock.
package pulse

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

const (
	// Light is the period at which a node under a light load does its most frequent work.
	Light = 100 * time.Millisecond
	// Rest is the period at which an idle member of a cluster does its most frequent work. Longer periods should be multiples of it.
	Rest = 500 * time.Millisecond
	// RestAlone is the same period for a node without peers.
	RestAlone = 10 * time.Second
)

// Until returns the time from "now" until the next multiple of a period. It skips a multiple that is very near, because a timer can fire a
// little early by a wall clock that is being adjusted.
func Until(now time.Time, period time.Duration) time.Duration {
	return now.Add(period + period/500).Truncate(period).Sub(now)
}

// Near returns the wait that ends at a multiple of a period, and differs least from the given wait. It suits code that counts its waits.
func Near(now time.Time, wait, period time.Duration) time.Duration {
	return now.Add(wait).Round(period).Sub(now)
}

// Sleep waits for the next multiple of a period. It returns an error if ctx ends first.
func Sleep(ctx context.Context, period time.Duration) error {
	return backoff.Sleep(ctx, Until(time.Now(), period))
}
