package server

import (
	"cmp"
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/socket"
	"github.com/helenusdb/helenus/internal/workers"
)

// Options configure a Server.
type Options struct {
	// Handler handles the requests.
	Handler Handler
	// Auth authenticates clients; nil accepts everybody (AllowAllAuthenticator).
	Auth Authenticator
	// Limits bounds what clients can do; its zero value means the defaults.
	Limits Limits
	// OnlyV5 makes the server refuse new connections with protocol versions below v5, for as long as the flag is true
	// (native_transport_allow_older_protocols). The pointer may be nil.
	OnlyV5 *atomic.Bool
	// MirrorPayloads sends the custom payload of each request back with its answer, for the tests of drivers.
	MirrorPayloads bool
	// History records connections and logins. It may be nil.
	History *History
	// FlushLog, unless nil, is called before any answer is sent. It must make sure that the writes which the answers acknowledge would
	// survive a kill of the process. If it returns an error, the connection is closed and the answers are not sent.
	FlushLog func() error
	// Refusal, unless nil, is called for each message. If it returns an error, the client gets that error, and the handler is not called.
	// The parameter is true if the message begins a login.
	Refusal func(login bool) error
	// Failed, unless nil, is called with each error that answers a request. If it returns an error, the client gets that one instead.
	Failed func(*cql.Error) error
	// Scheduler shares the node between its clients. Nil means a scheduler of the server's own.
	Scheduler *fair.Scheduler
	// Scratch, unless nil, creates a temporary file for an answer that is too large for memory. The file is written, read and closed. Scratch
	// fails if there is no room for the expected number of bytes.
	Scratch func(expected int64) (io.ReadWriteCloser, error)
	// Logger receives messages about connections; nil discards them.
	Logger *slog.Logger
}

// Server serves the native protocol on any number of listeners.
type Server struct {
	handler  Handler
	auth     Authenticator
	mirror   bool
	flushLog func() error
	refusal  func(login bool) error
	failed   func(*cql.Error) error
	scratch  func(expected int64) (io.ReadWriteCloser, error) // may be nil
	limits   Limits
	onlyV5   *atomic.Bool
	history  *History
	log      *slog.Logger
	rate     *rate.Limiter // nil without a limit
	// crowded limits the warnings about too many handshakes.
	crowded rate.Sometimes
	budget  budget // for running requests and unread answers
	large   budget // for large incoming messages
	// largeRead is the time at which the latest large message was completely received.
	largeRead atomic.Int64
	// draft lets one connection at a time exceed the budget for large messages.
	draft   draft
	workers workers.Pool // runs requests outside of their connections' goroutines

	scheduler *fair.Scheduler
	memory    memoryParts
	// overflow has a seat for each request that runs although the budget is used up.
	overflow *fair.Queue
	// firstParty is added to the ids of connections, so that those of different nodes are unlikely to meet on a replica.
	firstParty uint32

	lastID      atomic.Uint32
	coarse      atomic.Int64 // nanoseconds since the start, plus 1; advanced by the janitor, and 0 while it rests
	began       time.Time
	roused      chan struct{}             // ends the janitor's rest
	lastShed    atomic.Pointer[time.Time] // when a connection last refused the requests of a burst
	lastFault   atomic.Int64              // last time that a protocol error was logged
	refused     atomic.Uint64
	connections atomic.Int64
	failing     atomic.Int64 // failed logins whose answers are being delayed
	deaf        atomic.Int64 // number of connections without registered events
	quiesced    atomic.Bool  // answers are held back
	past        atomic.Int64 // number of requests on closed connections
	lost        atomic.Int64 // timed-out requests whose goroutines are still running

	mu          sync.Mutex // guards the fields below
	stopping    bool
	listeners   map[net.Listener]struct{}
	conns       map[*Conn]struct{}
	handshaking list.List // *Conn, oldest first
	places      map[*Conn]*list.Element
	addresses   map[netip.Addr]*address
	watched     bool           // the janitor is running
	done        chan struct{}  // closed when the server stops
	ended       chan struct{}  // closed when the last connection has ended, for the janitor
	running     sync.WaitGroup // counts connections
	janitors    sync.WaitGroup
}

// ErrClosed is returned by Serve after Shutdown or Close.
var ErrClosed = errors.New("server closed")

// New returns a server without listeners.
func New(o Options) *Server {
	s := &Server{
		handler: o.Handler, auth: o.Auth, mirror: o.MirrorPayloads, flushLog: o.FlushLog, refusal: o.Refusal, failed: o.Failed, limits: o.Limits.withDefaults(), log: o.Logger,
		listeners: make(map[net.Listener]struct{}), conns: make(map[*Conn]struct{}), places: make(map[*Conn]*list.Element),
		addresses: make(map[netip.Addr]*address), done: make(chan struct{}), ended: make(chan struct{}),
	}
	s.onlyV5, s.history = cmp.Or(o.OnlyV5, new(atomic.Bool)), cmp.Or(o.History, new(History))
	s.scratch = o.Scratch
	s.log = cmp.Or(s.log, slog.New(slog.DiscardHandler))
	if s.scheduler, s.firstParty = o.Scheduler, rand.Uint32(); s.scheduler == nil {
		s.scheduler = fair.New(fair.Options{})
	}
	if s.refusal == nil {
		s.refusal = func(bool) error { return nil }
	}
	s.crowded.Interval = time.Minute
	if s.flushLog == nil {
		s.flushLog = func() error { return nil }
	}
	s.budget.limit, s.large.limit, s.draft = s.limits.MaxBytes, s.limits.MaxLargeBytes, newDraft()
	s.overflow = fair.NewQueue(int(max(s.limits.MaxBytes/requestCost/overflowPart, leastOverflow)))
	if n := s.limits.RequestsPerSecond; n > 0 {
		s.rate = rate.NewLimiter(rate.Limit(n), n)
	}
	s.began, s.roused = time.Now(), make(chan struct{}, 1)
	return s
}

// Serve accepts connections from l. It stops when Shutdown or Close is called, or when l fails, and then returns the error. It closes l.
func (s *Server) Serve(l net.Listener) error {
	defer func() { _ = l.Close() }()
	s.mu.Lock()
	if s.stopping {
		s.mu.Unlock()
		return ErrClosed
	}
	s.listeners[l] = struct{}{}
	if !s.watched {
		s.watched = true
		s.janitors.Go(s.janitor)
	}
	s.mu.Unlock()
	pause := backoff.Pause{First: 5 * time.Millisecond, Most: time.Second}
	for {
		nc, err := l.Accept()
		if err == nil {
			pause.Reset()
			s.start(nc)
			continue
		}
		select {
		case <-s.done:
			return ErrClosed
		default:
		}
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		// Too many open files, or a client that disconnected at once. Later connections can succeed.
		s.log.Warn("accept failed", slog.String("error", err.Error()))
		select {
		case <-s.done:
		case <-time.After(pause.Next()):
		}
	}
}

// start starts to serve an accepted connection, or rejects it.
func (s *Server) start(nc net.Conn) {
	c := &Conn{srv: s, net: socket.Quick(nc), id: s.lastID.Add(1), remote: addrPort(nc.RemoteAddr()), room: make(chan struct{}, 1)}
	c.dec = wire.Decoder{MaxFrame: s.limits.MaxFrame, Limited: true, Channel: c.String(), Reserve: c.reserve, KeepPayloads: s.mirror}
	if s.onlyV5.Load() {
		c.dec.Oldest = cql.V5
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.ofRequests = c.ctx
	c.awaited, c.endReads = context.WithCancel(c.ctx)
	c.born, c.memory = s.now(), s.limits.Memory
	var oldest *Conn
	s.mu.Lock()
	group := s.addresses[c.remote.Addr()]
	switch {
	case s.stopping:
		s.mu.Unlock()
		c.Close()
		return
	case len(s.conns) >= s.limits.MaxConnections || group != nil && group.conns >= s.limits.MaxConnectionsPerAddress,
		s.limits.Descriptors != nil && !s.limits.Descriptors.Borrow():
		s.mu.Unlock()
		s.refused.Add(1)
		if tcp, ok := nc.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		c.Close()
		return
	}
	if group == nil {
		group = &address{slots: make(chan struct{}, s.limits.MaxHandshakesPerAddress)}
		s.addresses[c.remote.Addr()] = group
	}
	group.conns++
	c.group = group
	c.shift.Store(newShift())
	s.conns[c] = struct{}{}
	s.connections.Add(1)
	s.deaf.Add(1)
	s.places[c] = s.handshaking.PushBack(c)
	if s.handshaking.Len() > s.limits.MaxHandshakes {
		oldest = s.handshaking.Front().Value.(*Conn)
	}
	s.running.Go(c.serve)
	s.mu.Unlock()
	if oldest != nil {
		s.leave(oldest)
		oldest.Close()
		s.crowded.Do(func() {
			s.log.Warn("More clients are connecting at once than memory_limit allows for, so the node closes those that have waited longest",
				slog.Int("limit", s.limits.MaxHandshakes))
		})
	}
}

// addrPort returns the IP address and port of a network address, or zero if it has none.
func addrPort(a net.Addr) netip.AddrPort {
	if tcp, ok := a.(*net.TCPAddr); ok {
		ap := tcp.AddrPort()
		return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
	}
	ap, _ := netip.ParseAddrPort(a.String())
	return ap
}

// leave removes c from the list of connections in a handshake.
func (s *Server) leave(c *Conn) {
	s.mu.Lock()
	if place := s.places[c]; place != nil {
		s.handshaking.Remove(place)
		delete(s.places, c)
	}
	s.mu.Unlock()
}

// remove removes c from the server.
func (s *Server) remove(c *Conn) {
	if s.limits.Descriptors != nil {
		s.limits.Descriptors.Return()
	}
	s.mu.Lock()
	delete(s.conns, c)
	s.connections.Add(-1)
	s.past.Add(int64(c.served.Load()))
	if c.events.Load() == 0 {
		s.deaf.Add(-1)
	}
	if c.group.conns--; c.group.conns == 0 {
		delete(s.addresses, c.remote.Addr())
	}
	s.mu.Unlock()
}

// Broadcast sends e to every client that registered for its kind. A client that has MaxEventBytes of unread events is
// disconnected. An event that is sent while a request is handled arrives before the answer to that request.
func (s *Server) Broadcast(e *wire.Event) {
	var bodies [cql.V6 + 1][]byte
	for _, c := range s.all() {
		if !c.Registered(e.Type) {
			continue
		}
		v := c.Version()
		if bodies[v] == nil {
			bodies[v] = wire.AppendEvent(nil, v, e)
		}
		c.sendEvent(bodies[v])
	}
}

// all returns the current connections.
func (s *Server) all() []*Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.conns))
}

// Shutdown stops the server gracefully: it accepts no more connections, answers the received requests, and waits until
// all connections have ended. If ctx ends first, it closes them, waits for running requests, and returns ctx's error.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stop()
	for _, c := range s.all() {
		c.drain()
	}
	done := make(chan struct{})
	go func() {
		s.wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	for _, c := range s.all() {
		c.Close()
	}
	<-done
	return ctx.Err()
}

// Close closes all connections at once and waits for running requests.
func (s *Server) Close() error {
	s.stop()
	for _, c := range s.all() {
		c.Close()
	}
	s.wait()
	return nil
}

// wait waits for all goroutines of the server, except for goroutines whose requests were already answered with a timeout.
func (s *Server) wait() {
	s.running.Wait()
	s.mu.Lock()
	if s.watched {
		s.watched = false
		close(s.ended)
	}
	s.mu.Unlock()
	s.janitors.Wait()
	// Do not wait for the goroutines of timed-out requests, because they may never finish.
	if s.lost.Load() > 0 {
		go s.workers.Close()
		return
	}
	s.workers.Close()
}

// stop closes the listeners.
func (s *Server) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return
	}
	s.stopping = true
	close(s.done)
	for l := range s.listeners {
		_ = l.Close()
	}
}

// Client describes a connection, for system_views.clients and nodetool.
type Client struct {
	ID       uint32
	Address  netip.AddrPort
	Version  cql.Version // 0 before STARTUP
	Stage    string      // ESTABLISHED, AUTHENTICATING or READY
	User     string
	Keyspace string
	Options  map[string]string
	Events   wire.EventType
	Requests uint64
	TLS      tls.ConnectionState // zero if the connection is not encrypted
}

// Clients returns all connections, oldest first.
func (s *Server) Clients() []Client {
	conns := s.all()
	list := make([]Client, 0, len(conns))
	for _, c := range conns {
		cl := Client{
			ID: c.id, Address: c.remote, Version: c.Version(), Stage: stage(c.stage.Load()).String(), User: c.User(),
			Options: c.Options(), Events: wire.EventType(c.events.Load()), Requests: c.served.Load(),
		}
		if ks := c.keyspace.Load(); ks != nil {
			cl.Keyspace = *ks
		}
		// A connection that is not ready may still be in its TLS handshake, and ConnectionState would wait for that.
		if t, ok := c.net.(interface{ ConnectionState() tls.ConnectionState }); ok && stage(c.stage.Load()) == stageReady {
			cl.TLS = t.ConnectionState()
		}
		list = append(list, cl)
	}
	slices.SortFunc(list, func(a, b Client) int { return int(int32(a.ID - b.ID)) })
	return list
}

// Stats holds the server's gauges and counters.
type Stats struct {
	Connections int    // currently open
	Handshakes  int    // currently not READY
	Refused     uint64 // total number of connections beyond a limit
	Bytes       int64  // running requests with their overhead, and unread answers
	LargeBytes  int64  // large incoming messages
	Flying      int64  // running requests outside of their connections' goroutines
	Requests    int64  // total
}

// Stats returns the current values.
func (s *Server) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := Stats{Connections: len(s.conns), Handshakes: s.handshaking.Len(), Refused: s.refused.Load(), Bytes: s.budget.used.Load(),
		LargeBytes: s.large.used.Load(), Requests: s.past.Load()}
	for c := range s.conns {
		st.Flying += c.flying.Load()
		st.Requests += int64(c.served.Load())
	}
	return st
}
