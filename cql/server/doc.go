// Package server accepts CQL client connections. It performs the handshake, reads requests and writes answers. It
// passes each QUERY, PREPARE, EXECUTE and BATCH to a Handler, which executes it.
//
// Main types: Server holds the connections and their common limits; Conn is one client; Request is one message, which
// gets exactly one answer.
//
// Each connection has one goroutine. It reads all available data, handles the requests one after another, and writes
// their answers together, so a client that pipelines requests needs two system calls for many of them. Requests that
// have to wait are moved to other goroutines with Request.Detach or Request.Go. Their answers are queued, and written by
// a goroutine that has finished its request, or by one that exists only for that. An idle connection holds no large buffers.
// A connection that receives many prepared statements at once shares them with idle cores.
//
// Limits restricts every resource that a peer can use. One goroutine checks the timeouts of all connections
// periodically, so there are no timers per request. Source: org.apache.cassandra.transport (Server,
// PipelineConfigurator, CQLMessageHandler, ServerConnection); native_protocol_v5.spec 2.
package server
