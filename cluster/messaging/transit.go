package messaging

import "time"

// transitWindow is how long the smallest delay of a frame is remembered. That delay is the baseline against which later frames are
// measured. The window is short enough that the clocks of two nodes drift apart by only milliseconds in it.
const transitWindow = 30 * time.Second

// transit estimates how long a frame has waited in queues, so that a paused or overloaded node can drop expired requests. It needs no
// synchronized clocks. Each frame carries the sender's clock, and the receiver subtracts that from its own clock. The smallest recent
// difference is taken to mean no waiting, and any excess over it is the waiting time.
type transit struct {
	seen bool
	// Each frame yields a difference between the receiver's and the sender's clock, in microseconds. The field "least" is the smallest
	// difference in the current and the previous window. The field "next" is the smallest difference in the current window alone.
	least, next uint32
	// This field holds the end of the current window, in nanoseconds.
	until int64
}

// This method returns how long a frame has waited in queues. "sent" is the sender's clock in microseconds, which wraps around, and "now"
// is the receiver's clock in nanoseconds. "away" is how long the socket went unread. The result is capped at "away", because a stall of
// the sender's clock would otherwise look like waiting time.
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
