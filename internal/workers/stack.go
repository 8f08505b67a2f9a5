package workers

// GrowStack gives a new goroutine the stack that a write to a socket or a file needs. The runtime would otherwise double the stack several
// times, deep within the calls, and adjust all their frames each time.
func GrowStack() { largeFrame(0) }

//go:noinline
func largeFrame(i int) byte {
	if i == 0 {
		return 0
	}
	var frame [5 << 10]byte
	frame[i] = 1
	return frame[i/2]
}
