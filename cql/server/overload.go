package server

import "fmt"

// overloadText and backpressureText return Cassandra's texts for a request that exceeds the limits. The first text is for a rejected
// request, and the second for a delayed one. Cassandra reports the numbers per client address, but Helenus reports them per connection.
// Source: CQLMessageHandler.buildOverloadedException, Dispatcher.processRequest.
func overloadText(used, limit, allUsed, allLimit int64) string {
	return fmt.Sprintf("Request breached limit on bytes in flight. (Endpoint: %d/%d bytes, Global: %d/%d bytes.) "+
		"Server is currently in an overloaded state and cannot accept more requests.", used, limit, allUsed, allLimit)
}

func backpressureText(limit, allLimit int64) string {
	return fmt.Sprintf("Request breached limit(s) on bytes in flight (Endpoint: %d, Global: %d) and triggered backpressure.",
		limit, allLimit)
}
