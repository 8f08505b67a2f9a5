package instance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cluster/messaging/faultnet"
	"github.com/helenusdb/helenus/cluster/migration"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/socket"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/planner/session"
	"github.com/helenusdb/helenus/storage/crypt"
)

// nativeTransport is a CQL server that can be turned on and off.
type nativeTransport struct {
	insight insight.Service

	// disk encrypts the node's files. It is nil until the keys are loaded, and for a node in memory.
	disk atomic.Pointer[crypt.FS]
	// scratch is server.Options.Scratch.
	scratch func(int64) (io.ReadWriteCloser, error)
	// This pool accounts for the memory of client requests.
	memory    *ram.Pool
	address   netip.AddrPort
	tlsPort   uint16 // a second port, which requires TLS; 0 means none
	superuser string // the name of the first role
	open      func(address string) (net.Listener, error)
	options   server.Options
	sessions  *session.Handler
	migration *migration.Service
	roles     *access.Manager
	controls  controls
	history   server.History
	onlyV5    atomic.Bool
	recent    recentLog
	levels    *logLevels   // nil if the log belongs to an embedding program
	certs     *clientCerts // nil when nothing is encrypted
	// makesFirstRole is set if the node creates the first role of a cluster that has none.
	makesFirstRole bool
	// adminCerts holds the certificates of the admin endpoint. It is nil if that endpoint is not encrypted.
	adminCerts *clientCerts
	log        *slog.Logger
	failed     chan error // receives the error of an unexpected stop

	mu longlock.Mutex // held while the CQL server is turned on or off; guards the next four fields
	// reserved keeps the client port between Launch and the first call of Start, and is nil afterwards.
	reserved *socket.Reservation
	// early is the result of listenEarly until the first call of Start.
	early   net.Listener
	serving sync.WaitGroup
	// This listener accepts the console's in-memory connections to the running server. It is nil until the console first connects.
	pipes  *faultnet.Pipes
	server atomic.Pointer[server.Server] // nil while the CQL server is off
}

// Running implements clients.NativeTransport.
func (t *nativeTransport) Running() bool { return t.server.Load() != nil }

// Start implements clients.NativeTransport.
func (t *nativeTransport) Start() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.Running() {
		return nil
	}
	l, err := t.listenLocked()
	if err != nil {
		return err
	}
	// This map says, for each listener, whether TLS is optional on its port.
	ports := map[net.Listener]bool{l: t.certs != nil && (t.certs.optional || t.tlsPort != 0)}
	if t.tlsPort != 0 {
		second, err := t.open(netip.AddrPortFrom(t.address.Addr(), t.tlsPort).String())
		if err != nil {
			return errors.Join(fmt.Errorf("native_transport_port_ssl: %w", err), l.Close())
		}
		ports[second] = false
	}
	srv := server.New(t.options)
	t.server.Store(srv)
	for l, optional := range ports {
		t.log.Info(fmt.Sprintf("Starting listening for CQL clients on %s (%s)...", l.Addr(), t.certs.policy(optional)))
		t.serving.Go(func() {
			if err := srv.Serve(t.certs.listener(l, optional)); !errors.Is(err, server.ErrClosed) {
				select {
				case t.failed <- err:
				// Another listener has already reported a failure.
				default:
				}
			}
		})
	}
	return nil
}

// listenEarly opens the client port, where connections then wait until Start. Medusa starts no further node until the seeds' ports are open.
func (t *nativeTransport) listenEarly() (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.early, err = t.listenLocked()
	return err
}

func (t *nativeTransport) listenLocked() (net.Listener, error) {
	if l := t.early; l != nil {
		t.early = nil
		return l, nil
	}
	if r := t.reserved; r != nil {
		t.reserved = nil
		return r.Listen()
	}
	return t.open(t.address.String())
}

// This method opens an in-memory connection to the running CQL server, on behalf of a user of the web console. The parameter "from" is
// that user's address.
func (t *nativeTransport) connect(ctx context.Context, from netip.AddrPort) (net.Conn, error) {
	t.mu.Lock()
	srv := t.server.Load()
	if srv != nil && t.pipes == nil {
		l := faultnet.NewPipes(pipesAddress)
		t.pipes = l
		// Serve returns only when the server stops, so its error does not matter.
		t.serving.Go(func() { _ = srv.Serve(l) })
	}
	pipes := t.pipes
	t.mu.Unlock()
	if pipes == nil {
		return nil, errNoCQL
	}
	return pipes.Connect(ctx, from)
}

// Stop implements clients.NativeTransport. It returns when all requests in flight are answered, or when ctx ends.
func (t *nativeTransport) Stop(ctx context.Context) error {
	return t.end(func(s *server.Server) error { return s.Shutdown(ctx) })
}

// Quiesce implements clients.NativeTransport.
func (t *nativeTransport) Quiesce(on bool) {
	if s := t.server.Load(); s != nil {
		s.Quiesce(on)
	}
}

// Dismiss implements clients.NativeTransport.
func (t *nativeTransport) Dismiss(force bool) {
	if s := t.server.Load(); s != nil {
		s.Dismiss(force)
	}
}

// This method is called when the disk stalls. It lets other requests proceed while some requests wait for the disk.
func (t *nativeTransport) relieve() {
	if s := t.server.Load(); s != nil {
		s.Relieve()
	}
}

// kill ends all connections at once.
func (t *nativeTransport) kill() error { return t.end((*server.Server).Close) }

func (t *nativeTransport) end(how func(*server.Server) error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	srv := t.server.Load()
	if srv == nil {
		return nil
	}
	err := how(srv)
	t.serving.Wait()
	t.log.Info("Stop listening for CQL clients")
	t.server.Store(nil)
	t.pipes = nil
	return err
}

// This method releases the client port if the CQL server was never started.
func (t *nativeTransport) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.reserved != nil {
		t.reserved.Close()
		t.reserved = nil
	}
	if t.early != nil {
		_ = t.early.Close() // it has accepted nobody
		t.early = nil
	}
}

// broadcast sends an event to all clients that want it.
func (t *nativeTransport) broadcast(e *wire.Event) {
	if s := t.server.Load(); s != nil {
		s.Broadcast(e)
	}
}

// clients returns all connections.
func (t *nativeTransport) clients() []server.Client {
	if s := t.server.Load(); s != nil {
		return s.Clients()
	}
	return nil
}

// This method counts client requests. The result "active" counts the requests that are running on their own goroutines. The result
// "completed" counts the requests that have finished since the transport started.
func (t *nativeTransport) requests() (active, completed int64) {
	if s := t.server.Load(); s != nil {
		st := s.Stats()
		return st.Flying, st.Requests - st.Flying
	}
	return 0, 0
}
