//go:build !linux

package hugepage

import "context"

// Gather does nothing on this system.
func Gather(context.Context) {}
