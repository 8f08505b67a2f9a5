package server

import "fmt"

// overloadText returns Cassandra's text for a request that is rejected because it exceeds the limits. backpressureText returns the text
// for a request that is delayed instead. Cassandra reports the numbers per client address, but Helenus reports them per connection.
// Source: CQLMessageHandler.buildOverloadedException, Dispatcher.processRequest.
func overloadText(used, limit, allUsed, allLimit int64) string {
	return fmt.Sprintf("Request breached limit on bytes in flight. (Endpoint: %d/%d bytes, Global: %d/%d bytes.) "+
		"Server is currently in an overloaded state and cannot accept more requests.", used, limit, allUsed, allLimit)
}

func backpressureText(limit, allLimit int64) string {
	return fmt.Sprintf("Request breached limit(s) on bytes in flight (Endpoint: %d, Global: %d) and triggered backpressure.",
		limit, allLimit)
}
