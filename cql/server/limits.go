package server

import (
	"cmp"
	"time"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
)

// Limits restricts the resources that clients can use. A zero field means its default. Sizes are in bytes.
type Limits struct {
	// MaxFrame is the maximum size of a message (native_transport_max_frame_size). Default 16 MiB.
	MaxFrame int
	// MaxConnRequests and MaxConnBytes limit the number and the size of one connection's requests that are running on other goroutines. At
	// either limit, the server stops reading from the socket. The request that reaches the limit is still handled. The defaults are 2048
	// and 1 MiB.
	MaxConnRequests int
	MaxConnBytes    int
	// MaxBytes limits the size of the unanswered requests and unread answers of all connections together. Each request counts with 16 KiB
	// of overhead. One connection gets at most two thirds of what the others leave, but always a few requests. Large answers count against
	// Memory instead, if that is set. Default 256 MiB.
	MaxBytes int64
	// Memory is the pool to which the memory of requests is charged. Large answers that clients have not read yet count too. Nil means no
	// limit.
	Memory *ram.Pool
	// MaxLargeBytes limits the memory for incoming messages of more than 64 KiB, including their decompressed content. The limit applies
	// to all connections together. One connection at a time may exceed the limit by the size of two messages. Default 128 MiB.
	MaxLargeBytes int64
	// MaxConnections limits all connections (native_transport_max_concurrent_connections), and MaxConnectionsPerAddress
	// limits the connections from one client address. As in Cassandra, further ones are reset without a message. Defaults 16384 and
	// MaxConnections.
	MaxConnections           int
	MaxConnectionsPerAddress int
	// Descriptors, unless nil, must lend a file descriptor to each connection. A connection that gets none is reset too.
	Descriptors interface {
		Borrow() bool
		Return()
	}
	// MaxHandshakes limits the connections that have not completed their handshake. If one more arrives, the oldest of them is closed.
	// MaxHandshakesPerAddress limits the concurrent handshakes from one client address, and further connections from that address wait.
	// The defaults are 1024 and 64.
	MaxHandshakes           int
	MaxHandshakesPerAddress int
	// MaxEventBytes limits the unread events of one client; beyond it the client is disconnected. Default 1 MiB.
	MaxEventBytes int
	// HandshakeTimeout is the time from accept to READY. Default 10 s.
	HandshakeTimeout time.Duration
	// FrameTimeout is the maximum time for receiving each 64 KiB of a message. Default 30 s.
	FrameTimeout time.Duration
	// WriteTimeout is how long the server waits for a client that has stopped reading its answers. Default 30 s.
	WriteTimeout time.Duration
	// IdleTimeout is how long a connection may go without messages and running requests before it is closed. Default no limit.
	IdleTimeout time.Duration
	// RequestsPerSecond limits the request rate of all connections together. A burst may hold one second's worth of requests. Default no
	// limit.
	RequestsPerSecond int
	// ThrowOnOverload is the value of THROW_ON_OVERLOAD for clients that do not set it.
	ThrowOnOverload bool
}

const (
	maxEarlyMessages = 100      // messages of one connection before READY
	maxAuthFailures  = 3        // failed logins on one connection
	maxFaults        = 2        // consecutive protocol errors
	freeRequests     = 4        // running requests that a connection can have even if others use the whole budget
	requestCost      = 16 << 10 // overhead of a request: its stack and state
	frameStep        = 64 << 10 // a message gets FrameTimeout for each frameStep bytes
	flushSize        = 64 << 10 // buffered answers of this size are written at once
	writeStep        = 1 << 19  // bytes of a write that must be sent within WriteTimeout
	smallReply       = 16 << 10 // answers up to this size are copied together, larger ones are written from their own buffer
	keepOutput       = 2 << 20  // buffers are pooled up to this size, which fits a usual page of rows
	idleTime         = 2 * time.Second
	lingerTime       = time.Second
	lingerBytes      = 1 << 20
)

func (l Limits) withDefaults() Limits {
	l.MaxFrame = cmp.Or(l.MaxFrame, wire.DefaultMaxFrame)
	l.MaxConnRequests = cmp.Or(l.MaxConnRequests, 2048)
	l.MaxConnBytes = cmp.Or(l.MaxConnBytes, 1<<20)
	l.MaxBytes = cmp.Or(l.MaxBytes, 256<<20)
	l.MaxLargeBytes = cmp.Or(l.MaxLargeBytes, 128<<20)
	l.MaxConnections = cmp.Or(l.MaxConnections, 16384)
	l.MaxConnectionsPerAddress = cmp.Or(l.MaxConnectionsPerAddress, l.MaxConnections)
	l.MaxHandshakes = cmp.Or(l.MaxHandshakes, 1024)
	l.MaxHandshakesPerAddress = cmp.Or(l.MaxHandshakesPerAddress, 64)
	l.MaxEventBytes = cmp.Or(l.MaxEventBytes, 1<<20)
	l.HandshakeTimeout = cmp.Or(l.HandshakeTimeout, 10*time.Second)
	l.FrameTimeout = cmp.Or(l.FrameTimeout, 30*time.Second)
	l.WriteTimeout = cmp.Or(l.WriteTimeout, 30*time.Second)
	return l
}

// tick returns the interval for checking timeouts, which is short enough for the shortest one.
func (l Limits) tick() time.Duration {
	return max(min(time.Second, l.HandshakeTimeout/4, l.FrameTimeout/4, l.WriteTimeout/4), time.Millisecond)
}
