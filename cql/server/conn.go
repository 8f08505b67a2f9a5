package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/ram"
)

// stage is the stage of a connection's handshake.
type stage uint32

const (
	stageStartup stage = iota
	stageAuth
	stageReady
)

// String returns Cassandra's name, as in system_views.clients. Source: ConnectionStage.
func (s stage) String() string { return [...]string{"ESTABLISHED", "AUTHENTICATING", "READY"}[s] }

// Conn is a client connection. Its exported methods are safe for concurrent use.
type Conn struct {
	srv    *Server
	net    net.Conn
	id     uint32
	remote netip.AddrPort
	ctx    context.Context
	cancel context.CancelFunc
	// ofRequests is ctx with what STARTUP has asked for.
	ofRequests context.Context
	// awaited ends with ctx, and also when the client has left. The function endReads ends it.
	awaited  context.Context
	endReads context.CancelFunc
	// abandoned is true once nobody reads the answers. Each request checks it, which is cheaper than asking the context.
	abandoned atomic.Bool
	// The field "born" is the time at which the connection was accepted, according to the coarse clock Server.now.
	born  int64
	group *address
	// meter and memory are the connection's shares of the processors and of Limits.Memory. They are set before the first request.
	meter  fair.Meter
	memory *ram.Pool
	// addressPart is shared by the connections that have the same role and address.
	addressPart *memoryPart

	// Other goroutines also read the following fields.
	stage    atomic.Uint32
	version  atomic.Uint32
	identity atomic.Pointer[identity]
	keyspace atomic.Pointer[string]
	events   atomic.Uint32 // a wire.EventType
	served   atomic.Uint64 // number of requests
	// This flag is true in two cases: the connection will be closed as soon as its client is idle, or the connection is already closed.
	ending atomic.Bool
	// caughtUp is nil unless Server.CatchUp waits for the connection to close the channel.
	caughtUp atomic.Pointer[chan struct{}]

	// These three times are read by the goroutine that checks the timeouts of all connections. They come from the coarse clock Server.now,
	// and are 0 if there is nothing to check. The field inFrame holds the time at which an incomplete message began to arrive. The field
	// inWrite holds the time at which a blocked write began. The field "parked" holds the time at which a read began to wait while the
	// connection held large buffers.
	inFrame, inWrite, parked atomic.Int64
	// Only the janitor, the goroutine that checks the timeouts, uses these two fields. The field "active" is the time at which the janitor
	// last saw activity on the connection. The field activeServed is the number of requests that had been served by then.
	active       int64
	activeServed uint64

	// The field "flying" counts the connection's requests that other goroutines are handling, and flyingBytes is the total size of those
	// requests. When the connection ends, it uses the WaitGroup c.async to wait for the requests.
	flying, flyingBytes atomic.Int64
	queued              atomic.Int64 // bytes of answers that are queued or being written
	waiting             atomic.Bool
	gated               atomic.Bool // requests are waiting on the channel c.gate
	// The channel "room" wakes the connection's goroutine while a limit blocks it. The flag c.waiting is true during such a wait. The
	// channel receives a value when the number of running requests or queued answers drops.
	room    chan struct{}
	async   sync.WaitGroup
	watches watches
	acks    acks
	// moves numbers the requests that Request.Go has moved.
	moves atomic.Uint32
	// cutRead is true if a read has ended because the client has left. Replicas may still be working for it.
	cutRead atomic.Bool

	// shift describes the goroutine that currently serves the connection.
	shift atomic.Pointer[shift]

	// The following fields belong to the connection's goroutine.
	handler ConnHandler
	seated  bool // holds a handshake slot
	dec     wire.Decoder
	in      *chunk
	r, w    int // in.b[r:w] was read but not processed yet
	// unasked is nil unless this goroutine has added answers to a group whose sync it has not asked for yet.
	unasked *ackGroup
	// The field "arrived" is the time of the latest read from the socket.
	arrived time.Time
	// waitingSince is zero until the client has left. It is then the time from which the remaining input may date.
	waitingSince time.Time
	// servedBefore is the number of requests that were served before that read.
	servedBefore uint64
	// This field is the number of bytes that the previous message took up in the input buffer.
	previous  int
	backlog   backlog
	mark      int64
	got       int // bytes received since the time c.mark
	held      holding
	out       *wire.Output // answers of this goroutine; nil if there are none
	req       *Request
	detached  bool // the last request was passed to another goroutine
	atEOF     bool // the client has stopped sending
	throw     bool // the client set THROW_ON_OVERLOAD
	early     int  // number of messages before READY
	faults    int  // consecutive protocol errors
	authFails int
	parting   time.Time // start of the graceful end of the connection
	// During a shutdown, the connections that are registered for events are closed after all others. The flag "last" becomes true when
	// only such connections are still open.
	last bool
	// This flag is true if the latest read from the socket may have brought enough requests to share them with other cores.
	crowded bool
	ahead   *ahead // nil unless requests are being shared
	// timestamp is the Request.Timestamp of the message that Conn.next has returned last.
	timestamp int64

	// unadmitted is true if the connection has bypassed the limit on handshakes. It may be refused, but never served.
	unadmitted bool

	socket sync.Mutex    // held while writing to the socket; taken after wmu
	wmu    longlock.Disk // held while answers wait for the commit log and are written; taken before mu
	iov    net.Buffers
	spare  []*wire.Output // guarded by wmu
	// This field is how many bytes of the current socket write count against Limits.Memory. It is guarded by wmu.
	writing int64
	// writingBudget is how many of them count against Limits.MaxBytes. It is guarded by wmu too.
	writingBudget int64
	// knocked is true if the last bytes on the socket were a knock, which has sent sentAhead bytes of the next answer. c.socket guards both.
	knocked   bool
	sentAhead int

	mu          sync.Mutex // guards the fields below
	framed      bool
	compression wire.Compression
	queue       []*wire.Output // data to be written
	open        bool           // the last element of queue accepts more data
	queueBytes  int            // size of queue
	// This field is how many bytes of the queued data count against Limits.Memory.
	unread     int64
	budgeted   int64         // how many count against Limits.MaxBytes
	eventBytes int           // size of the events in queue
	flushing   bool          // a goroutine is writing the queue
	closed     bool          // no more data is accepted
	gate       chan struct{} // closed when the client has read enough of its answers
	flushers   sync.WaitGroup
	// watchingHangUp is true while the goroutine of watchHangUp runs.
	watchingHangUp atomic.Bool
}

// identity is what a connection knows about its client after STARTUP and login.
type identity struct {
	options map[string]string
	user    string
}

// Version returns the protocol version, 0 before STARTUP.
func (c *Conn) Version() cql.Version { return cql.Version(c.version.Load()) }

// Context returns a context that ends with the connection.
func (c *Conn) Context() context.Context { return c.ctx }

// Party returns the connection's party for the given role.
func (c *Conn) Party(role string) fair.Party {
	return fair.NewParty(role, c.remote.Addr(), max(c.srv.firstParty+c.id, 1))
}

// RemoteAddr returns the client's address.
func (c *Conn) RemoteAddr() netip.AddrPort { return c.remote }

// User returns the role that logged in, or "" without authentication.
func (c *Conn) User() string {
	if id := c.identity.Load(); id != nil {
		return id.user
	}
	return ""
}

// Certificates returns the chain that the client showed in the TLS handshake, if any.
func (c *Conn) Certificates() []*x509.Certificate {
	if t, ok := c.net.(interface{ ConnectionState() tls.ConnectionState }); ok {
		return t.ConnectionState().PeerCertificates
	}
	return nil
}

// Options returns the STARTUP options with upper-case names. The caller must not change them.
func (c *Conn) Options() map[string]string {
	if id := c.identity.Load(); id != nil {
		return id.options
	}
	return nil
}

// Registered reports whether the client registered for events of kind t.
func (c *Conn) Registered(t wire.EventType) bool { return wire.EventType(c.events.Load())&t != 0 }

// SetKeyspace sets the keyspace in use, as shown by Server.Clients.
func (c *Conn) SetKeyspace(name string) { c.keyspace.Store(&name) }

// sendEvent queues an EVENT with this body.
func (c *Conn) sendEvent(body []byte) {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return
	}
	out := c.tailLocked()
	h := wire.Header{Version: c.Version(), Response: true, Stream: wire.EventStream, Opcode: wire.OpEvent}
	out.End(append(out.Begin(), body...), h, nil)
	c.countLocked(len(body)+wire.HeaderSize, 0)
	c.eventBytes += len(body) + wire.HeaderSize
	slow := c.eventBytes > c.srv.limits.MaxEventBytes
	c.startFlushLocked()
	c.mu.Unlock()
	if slow {
		c.srv.log.Warn("client does not read its events", slog.String("client", c.remote.String()))
		c.Close()
	}
}

// Close closes the connection at once. Running reads stop, the answers of other requests are dropped, and so is the unread input.
func (c *Conn) Close() {
	c.abandoned.Store(true)
	c.cancel()
	_ = c.net.Close()
}

// serve is the connection's first goroutine.
func (c *Conn) serve() {
	// Handshakes that hang on a sick node may hold all places. A connection that will only be refused needs none.
	if c.srv.refusal(c.srv.auth != nil) != nil {
		c.unadmitted = true
	} else if c.seated = c.group.enter(c.ctx.Done()); !c.seated {
		c.srv.leave(c)
		c.end(false)
		return
	}
	c.work()
}

// This method serves the connection on the calling goroutine, until the connection ends or a new goroutine takes over the connection.
func (c *Conn) work() {
	own := c.shift.Load()
	if linger := c.loop(); !own.relieved {
		c.leaveHandshake()
		c.end(linger)
	}
}

// end closes the connection when its requests are answered.
func (c *Conn) end(linger bool) {
	if !linger {
		c.abandon()
	}
	c.askForSync()
	var watching sync.WaitGroup
	if c.atEOF && c.flying.Load() > 0 {
		watching.Go(c.abandonIfGone)
	}
	c.async.Wait()
	if c.cutRead.Load() {
		c.srv.scheduler.Cancel(c.meter.Party().All())
	}
	c.flushLast()
	if linger && !c.abandoned.Load() {
		c.linger()
	}
	c.Close()
	if watching.Wait(); c.handler != nil {
		c.handler.Closed()
		c.srv.memory.leave(c.User(), c.remote.Addr())
	}
	c.release()
}

// This method handles requests until the connection ends. The result is true if the caller should then wait for the client to read the
// last answers.
func (c *Conn) loop() (linger bool) {
	var e wire.Envelope
	for {
		var err error
		switch e, err = c.next(); {
		case err == nil:
			if !c.dispatch(&e) {
				return true
			}
			c.trim()
		case errors.Is(err, wire.ErrMore):
			switch err := c.fill(); {
			case err == nil:
			case errors.Is(err, io.EOF):
				c.atEOF = true
				return true // the client may have closed only its sending direction
			case errors.Is(err, errDraining):
				return true
			default:
				return false
			}
		default:
			if fault, ok := errors.AsType[*wire.Fault](err); !ok || !c.fault(fault) {
				return true
			}
		}
		if c.out != nil && c.out.Len() >= flushSize && !c.flush() {
			return false
		}
	}
}

// fault answers a protocol error and reports whether the connection stays open.
func (c *Conn) fault(f *wire.Fault) bool {
	v := cmp.Or(c.Version(), f.Version, cql.V5)
	if f.Close {
		c.srv.logFault(c, f)
	}
	if f.Legacy != 0 {
		c.srv.history.errors.Add(f.Err.Code)
		c.output().AddRaw(wire.AppendLegacyError(nil, f.Legacy, f.Err))
		return false
	}
	c.sendError(f.Stream, Failure{Version: v, Err: f.Err})
	c.faults++
	return !f.Close && c.faults < maxFaults
}

// send appends a message created by the server itself.
func (c *Conn) send(v cql.Version, stream int16, op wire.Opcode, body func([]byte) []byte) {
	out := c.output()
	buf := out.Begin()
	if body != nil {
		buf = body(buf)
	}
	out.End(buf, wire.Header{Version: v, Response: true, Stream: stream, Opcode: op}, nil)
}

// linger lets the client read the last answers. Closing the socket with unread input would reset the connection, and
// the answers could be lost.
func (c *Conn) linger() {
	half, ok := c.net.(interface{ CloseWrite() error })
	if !ok || half.CloseWrite() != nil {
		return
	}
	_ = c.net.SetReadDeadline(time.Now().Add(lingerTime))
	buf := newChunk(4 << 10)
	for n := 0; n < lingerBytes; {
		k, err := c.net.Read(buf.b)
		if err != nil {
			break
		}
		n += k
	}
	buf.release()
}

// release returns the connection's resources at its end.
func (c *Conn) release() {
	c.hold(0, 0)
	if c.in != nil {
		c.in.release()
		c.in = nil
	}
	if c.out != nil {
		putOutput(c.out)
		c.out = nil
	}
	if c.req != nil {
		c.req.recycle()
		requests.Put(c.req)
		c.req = nil
	}
	c.srv.remove(c)
}

// String returns the connection's id, with which checksum errors begin.
func (c *Conn) String() string { return fmt.Sprintf("%08x", c.id) }
