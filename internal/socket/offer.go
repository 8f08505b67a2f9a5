package socket

// Offerer is a connection that can write without waiting. The results of Quick and Restful are Offerers where the system allows it.
type Offerer interface {
	// Offer writes as many bytes as the socket takes at once, and returns their number. It reports no error, because a Write of the rest
	// does. It must not be called during a Write.
	Offer(b []byte) (taken int)
}
