//go:build !linux && !darwin

package clock

// suspended returns 0. Where Go's monotonic clock stands still in a suspend, waking up looks like a jump ahead.
func suspended() int64 { return 0 }
