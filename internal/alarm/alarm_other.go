//go:build !linux

package alarm

import (
	"context"
	"time"
)

// Alarm takes no function on this system.
type Alarm struct{}

// Run returns at once on this system.
func (*Alarm) Run(context.Context) {}

// Set returns nil on this system, so the caller must use another timer.
func (*Alarm) Set(time.Duration, func()) (stop func()) { return nil }
