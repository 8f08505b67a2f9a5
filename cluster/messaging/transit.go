package messaging

import "time"

// transitWindow is how long the minimum delay is remembered. Clocks drift only milliseconds in this time.
const transitWindow = 30 * time.Second

// transit estimates how long a frame was queued, without needing synchronized clocks. Each frame carries the sender's clock. The smallest
// recent difference between that clock and the receiver's clock is taken to mean no queueing. The estimate lets a paused or overloaded
// node drop expired requests.
type transit struct {
	seen bool
	// next is the smallest clock difference in the current window. least is the smallest difference in the current and the previous
	// window. Both are in microseconds.
	least, next uint32
	// until is the end of the current window, in nanoseconds.
	until int64
}

// late returns how long a frame was queued. Its parameters are the sender's clock in microseconds, which wraps around, the receiver's
// clock in nanoseconds, and the time for which the socket went unread. The result is capped at that last time, because the sender's clock
// may have stalled.
func (t *transit) late(sent uint32, now int64, away time.Duration) time.Duration {
	d := uint32(now/1000) - sent
	switch {
	case !t.seen || now >= t.until+int64(transitWindow):
		t.seen, t.least, t.next, t.until = true, d, d, now+int64(transitWindow)
	case now >= t.until:
		t.least, t.next, t.until = t.next, d, now+int64(transitWindow)
	case int32(d-t.next) < 0:
		t.next = d
	}
	if int32(d-t.least) < 0 {
		t.least = d
	}
	return min(time.Duration(d-t.least)*time.Microsecond, max(away, 0))
}
