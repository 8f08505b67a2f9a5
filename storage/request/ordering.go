package request

// Ordering holds what is needed to order a conditional write among the plain writes before and after it. The zero value is valid.
type Ordering struct {
	// Sent is the timestamp that the client has sent with its request, or 0.
	Sent int64
	// AppendsUnread is true if the write adds list elements to a row that it does not read.
	AppendsUnread bool
}
