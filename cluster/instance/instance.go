// Package instance builds a node, its CQL server and its admin endpoint from the settings. An Instance starts and stops these parts in the
// right order.
//
// This package imports the packages that make up a node. It must not import the commands or the packages that embed a node, because they
// depend on this package.
package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/console"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql/intercept"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/internal/socket"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A shutdown after SIGTERM has two phases. shutdownTime limits the wait for the requests in flight, and flushTime limits the flush of the
// memtables. Many supervisors kill a process after 10 seconds.
const (
	shutdownTime = 10 * time.Second
	flushTime    = 8 * time.Second
)

// Options holds the configuration that has no setting in cassandra.yaml.
type Options struct {
	// Version is the release of the program, or "" if it is not known.
	Version string
	// Memory makes the node keep all data in memory, and write nothing to disk.
	Memory bool
	// Insecure lets the node listen on a non-loopback address even if authentication is off, or the default password is still in use.
	Insecure bool
	// InImage says that the node runs in a container image. The setups of Cassandra's images have no secret for the internode port.
	InImage bool
	// AdminGuests is the value of admin.Options.Guests.
	AdminGuests admin.Guests
	// NewCluster promises that this node's address does not belong to a member of an existing cluster. A seed then creates a new cluster
	// at once, instead of first waiting for members to contact it.
	NewCluster bool
	// Rejoins says that a cluster has just removed this node, which now starts with a new folder. It joins the cluster that calls it.
	Rejoins bool
	// HasInitFiles makes a cluster that this node founds wait until the caller reports to Node.Founding that the init files are done.
	HasInitFiles bool
	// Listen opens a port. If it is nil, net.Listen is used. Listen is called for the client port each time the CQL server starts. Until
	// that call, the embedding program must refuse clients.
	Listen func(address string) (net.Listener, error)
	// Dial connects to another node; nil means the default dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// FS, if set, holds the files of a node that runs with the option Memory. Such a node then keeps its data across restarts.
	FS vfs.FS
	// Wall replaces the machine's wall clock, and Disk wraps the node's file system. Tests use both to inject faults.
	Wall func() time.Time
	Disk func(vfs.FS) vfs.FS
	// Interceptor is set only for a node of a database for tests.
	Interceptor *intercept.Interceptor
	// Kafka returns the connector of a sink in feed_sinks. If it is nil, the setting must have no sink that is Kafka.
	Kafka func(*sinks.Settings) feed.Connector
	// Name translates a command-line flag into the name that the caller uses for the same option. Error messages show that name. If Name
	// is nil, they show the flag.
	Name func(flag string) string

	// NoDefaultRole prevents a new cluster from creating the role cassandra, unless superuser_password is set.
	NoDefaultRole bool
	// KeepTokens lets a node start even if its stored tokens differ from the settings.
	KeepTokens bool
	// AggressiveExpiration lets tables use the option unsafe_aggressive_sstable_expiration.
	AggressiveExpiration bool
	// MirrorPayloads and FailWrites exist for the test suites of drivers. MirrorPayloads makes each answer carry the custom payload of its
	// request. FailWrites names a keyspace in which all writes fail.
	MirrorPayloads bool
	FailWrites     string

	// NoAdmin turns the admin endpoint off.
	NoAdmin bool
	// AdminAddress and AdminPort are the address of the admin endpoint, which nodetool uses. Port 0 picks a free port.
	AdminAddress string
	AdminPort    int
	// AdminTokenFile names the file with the token that callers of the admin endpoint must send.
	AdminTokenFile string
	// AdminGiven says that AdminPort was set explicitly. If that port is in use, the start then fails instead of continuing without the
	// endpoint.
	AdminGiven bool

	// MetricsAddress is the host:port of an extra listener that serves metrics and health probes without a token. If it is empty, there is
	// no such listener. MetricsNames selects the names of the metrics: "exporter", which is the default, or "jmx".
	MetricsAddress, MetricsNames string
	// Reconfigure reads the configuration again, for nodetool reloadseeds, reloadencryption and checkup. It may be nil.
	Reconfigure func() (*config.Config, error)
	// Stop asks the process to stop the node, for nodetool stopdaemon. It may be nil.
	Stop func()
}

// name returns the user-facing name of a flag. See Options.Name.
func (f *Options) name(flag string) string {
	if f.Name != nil {
		return f.Name(flag)
	}
	return "--" + flag
}

// ConfigError reports a configuration that prevents the start.
type ConfigError struct{ Err error }

func (e ConfigError) Error() string { return e.Err.Error() }

// Unwrap returns what is wrong.
func (e ConfigError) Unwrap() error { return e.Err }

// Instance is a node with its CQL server and admin endpoint.
type Instance struct {
	Node      *node.Node
	native    *nativeTransport
	operator  *adminEndpoint
	console   *console.Console // nil if it is off
	monitor   monitor
	accepting chan struct{} // closed by Accept
	log       *slog.Logger
	memory    bool
	// nativeDisabled says that the CQL server stays off until the operator runs nodetool enablebinary.
	nativeDisabled bool
	tasks          sync.WaitGroup // background tasks; stop cancels them
	stop           context.CancelFunc
}

// Launch brings up a node to the point where clients can be accepted.
func Launch(ctx context.Context, cfg *config.Config, f *Options, b *Budget, log *slog.Logger) (*Instance, error) {
	for _, line := range cfg.Notices() {
		log.Info(line)
	}
	t, err := newTransport(cfg, f, log)
	if err != nil {
		return nil, err
	}
	native := t.address
	if h, ok := log.Handler().(*logHandler); ok {
		t.levels = h.levels
	}
	log = t.recent.tap(slog.New(redact.Hide(log.Handler(), func() bool { return t.disk.Load().Keys().KeyName() != "" })))
	log = t.insight.Tap(log)
	t.log = log
	if t.open == nil {
		// The port is bound before the node is opened, for two reasons. First, a port that is in use then makes the start fail early,
		// without leaving a half-initialized data folder. Second, the node needs the actual port number for system.local.
		t.open = func(address string) (net.Listener, error) { return net.Listen("tcp", address) }
		if t.reserved, err = socket.Reserve(native); err != nil {
			return nil, f.explainListen(err, native.String(), "port", "listen-address")
		}
		t.address = t.reserved.Address
	}
	r := &Instance{log: log, native: t, memory: f.Memory, nativeDisabled: !cfg.Clients.Start, stop: func() {}, accepting: make(chan struct{})}
	if err := r.open(ctx, cfg, f, b); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// newTransport checks the settings for clients, and reads the certificates of their port and of the admin port. It opens no port.
func newTransport(cfg *config.Config, f *Options, log *slog.Logger) (*nativeTransport, error) {
	native, err := Resolve(cfg.RPCAddress, cfg.NativePort)
	if err != nil {
		return nil, ConfigError{err}
	}
	encryption, err := newClientCerts("client_encryption_options", &cfg.ClientEncryption, log)
	if err != nil {
		return nil, ConfigError{err}
	}
	if cfg.OffersTLS() {
		encryption = offeredCerts(cfg.ClientEncryption, log)
	}
	t := &nativeTransport{address: native, open: f.Listen, failed: make(chan error, 1), log: log, certs: encryption}
	if port := cfg.Clients.TLSPort; encryption != nil && port != 0 && port != cfg.NativePort {
		second, err := Resolve(cfg.RPCAddress, port)
		if err != nil {
			return nil, ConfigError{fmt.Errorf("native_transport_port_ssl: %w", err)}
		}
		t.tlsPort = second.Port()
		log.Warn("With native_transport_port_ssl, native_transport_port accepts clients without TLS, as in Cassandra")
	}
	if t.adminCerts, err = newAdminCerts(&cfg.AdminEncryption, log); err != nil {
		return nil, ConfigError{err}
	}
	return t, nil
}

// Address returns where clients are served.
func (r *Instance) Address() netip.AddrPort { return r.native.address }

// AdminAddress returns the address of the admin endpoint, or "" if the endpoint is off.
func (r *Instance) AdminAddress() string {
	if r.operator == nil {
		return ""
	}
	return r.operator.address
}

// ConsoleURL returns the URL of the web console for a browser on this machine, or "" if the console is off.
func (r *Instance) ConsoleURL() string {
	at, err := netip.ParseAddrPort(r.AdminAddress())
	if r.console == nil || err != nil {
		return ""
	}
	if at.Addr().IsUnspecified() {
		at = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), at.Port())
	}
	if r.native.adminCerts != nil {
		return "https://" + at.String() + "/"
	}
	return "http://" + at.String() + "/"
}

// Failed receives an error if the CQL server stops unexpectedly.
func (r *Instance) Failed() <-chan error { return r.native.failed }

// Clients returns the connections of the CQL server.
func (r *Instance) Clients() []server.Client { return r.native.clients() }

// CatchUp waits until the node has finished the requests that its clients have sent so far.
func (r *Instance) CatchUp(ctx context.Context) error {
	if s := r.native.server.Load(); s != nil {
		return s.CatchUp(ctx)
	}
	return nil
}

// ForgetRoles empties the caches of roles and permissions.
func (r *Instance) ForgetRoles() { r.native.roles.Forget() }

// Inside begins to serve clients that are in this process.
func (r *Instance) Inside() *Insider { return r.native.inside() }

// This method starts the parts of the instance, from the storage up to the admin endpoint. Close stops them in reverse order, and must be
// called even if this method has failed.
func (r *Instance) open(ctx context.Context, cfg *config.Config, f *Options, b *Budget) error {
	if err := r.monitor.start(f, r.native); err != nil {
		return err
	}
	outlets, err := feedSinks(cfg, f, r.log)
	if err != nil {
		return err
	}
	o, err := startOptions(cfg, f, b, r.native.address, r.log)
	if err == nil {
		err = f.addPeers(cfg, b, o)
	}
	if err != nil {
		return err
	}
	admission := newAdmission(cfg, f, o)
	o.Admission, o.AuthFollowsRing = admission, cfg.Superuser.Password != ""
	if o.Peers != nil || cfg.AuthReplicas > 0 {
		o.ResizesAuth = func(s *schema.Snapshot) bool {
			return wantedFactor(r.Node, s, cfg.AuthReplicasLimit(r.Node.Schemas.AuthFollowsRing())) != ""
		}
	}
	o.FeedSinks, o.Storage.Feeds.Space = outlets, cfg.CDC.Bytes
	r.native.disk.Store(o.Encryption)
	r.native.controls.rails, r.native.controls.self, r.native.memory = o.Storage.Guardrails, o.Internode, o.Storage.Memory
	if !f.Memory {
		o.Rewind = rewinder(ctx, cfg)
	}
	if r.Node, err = node.Open(ctx, *o); err != nil {
		if o.Peers != nil {
			_ = o.Peers.Listener.Close() // the node may have closed it already
		}
		if ctx.Err() != nil {
			admission.keepPassword()
		}
		if errors.Is(err, metadata.ErrRemoved) && o.Dir != "" {
			return errors.Join(err, migration.DeleteLogin(o.FS, o.Dir))
		}
		return err
	}
	if err := admission.finish(ctx, r.Node, r.listenEarly); err != nil {
		return err
	}
	warnIfOpen(cfg, o)
	if !f.Memory {
		if err := admission.restoreArchive(ctx, r.Node, r.listenEarly); err != nil {
			return err
		}
	}
	warnOfStemming(r.Node.Schema(), r.log)
	life, stop := context.WithCancel(context.Background())
	r.stop = stop
	r.tasks.Go(func() { r.obeyHalts(life) })
	local := struct {
		*node.Backend
		admin.HintKeeper
	}{r.Node.Backend(), r.Node.Hints}
	r.native.migration = migration.New(migration.Options{
		Node: local, Port: r.Node.Migration, Clock: r.Node.Clock(), FS: o.FS, Dir: o.Dir, MaxOpenBytes: max(b.requests/2, 4<<20), Log: r.log,
	})
	r.tasks.Go(func() { r.native.migration.Run(life) })
	r.native.scratch = scratchFiles(f, o, r.Node)
	if err := serveCQL(life, &r.tasks, cfg, f, b, r.Node, r.native); err != nil {
		return err
	}
	if err := cfg.RememberProtections(o.FS, o.Dir); err != nil { // a node with a full disk must still start
		r.log.Warn("The node cannot record which security settings are on", slog.Any("reason", err))
	}
	recovery := newRecovery(life, cfg, f, r.Node, o, r.native)
	r.monitor.recovery, recovery.noteEvent = recovery, r.native.insight.Note
	r.native.controls.parts = append(r.native.controls.parts, newProcess(cfg, f, r.native, o), migrationControl{r.native.migration},
		recovery, newEncryptionControl(life, &r.tasks, recovery))
	inspector := newInspection(cfg, f, b, r.Node, o.Peers != nil, r.native, recovery)
	// The history gets the file system without the node's own wrappers, so that its failures never trigger disk_failure_policy.
	r.native.insight.Open(insight.Options{
		Node: r.Node, Statements: r.native.sessions.Statements(), History: cfg.History, FS: o.FS, Dir: o.Dir, Version: f.Version, Log: r.log,
		Now: f.Wall, Checker: r.native.sessions.Checker, Server: r.native.server.Load, Errors: r.native.history.Errors,
		ForgetRoles: r.ForgetRoles, Largest: r.Node.Largest,
	})
	r.monitor.watch(r.Node)
	if o.ResizesAuth != nil {
		r.tasks.Go(func() { followRing(life, r.Node, cfg, r.log) })
	}
	if !f.NoAdmin {
		endpoint := admin.Options{Extra: append(r.native.controls.verbs(), inspector.verbs()...), Monitor: &r.monitor, Log: r.log}
		endpoint.Extra = append(endpoint.Extra, r.native.insight.Verbs()...)
		endpoint.Peers, endpoint.GuardedPeers = inspector, guardsPeers(cfg)
		if l, ok := r.native.options.Auth.(*logins); ok && !cfg.AdminForAllUsers {
			endpoint.Login = l.superuser
		}
		if cfg.Console {
			r.console = newConsole(cfg, r.Node, r.native)
			endpoint.Console = r.console
		}
		r.operator, err = startAdmin(f, r.Node, endpoint, r.native.adminCerts)
	}
	if err != nil || !cfg.Streaming.JoinRing {
		return err
	}
	// The node joins the ring only after the admin endpoint has started, so that nodetool can show the progress.
	return r.Node.Members.EnterRing(ctx)
}

// listenEarly opens the client port before the node can serve, unless the settings keep that port closed.
func (r *Instance) listenEarly() error {
	if r.nativeDisabled {
		return nil
	}
	return r.native.listenEarly()
}

// EnsureLogins creates the first role if the cluster has none. It returns false while the nodes that hold the roles do not answer.
func (r *Instance) EnsureLogins(ctx context.Context) bool {
	if !r.native.makesFirstRole {
		return true
	}
	done, _ := r.native.roles.EnsureSuperuser(ctx, true) // the launch reports the errors that last
	return done
}

// EnsureDefaultRole is EnsureLogins for a node without logins, on which Cassandra creates the role too. It does nothing on other nodes.
func (r *Instance) EnsureDefaultRole(ctx context.Context) bool {
	return r.native.options.Auth != nil || r.native.roles.EnsureIdleSuperuser(ctx) == nil
}

// Accept begins to serve clients.
func (r *Instance) Accept() error {
	if r.nativeDisabled {
		r.log.Info("Not starting native transport as requested. Use nodetool enablebinary to start it")
		return nil
	}
	if r.Node.Retiring() {
		return nil
	}
	if err := r.native.Start(); err != nil {
		return err
	}
	r.Node.Gossiper.ServeClients(true)
	close(r.accepting)
	return nil
}

// Finish stops serving clients and flushes all memtables. It announces the shutdown to other nodes only after the clients are
// disconnected. The reason is that a driver ignores a DOWN event for a node to which it is still connected.
func (r *Instance) Finish() error {
	r.log.Info("Stopping: finishing requests in flight")
	stop, cancel := context.WithTimeout(context.Background(), shutdownTime)
	defer cancel()
	if err := r.Node.Clients.StopClients(stop); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	r.Node.Gossiper.Leave()
	if !r.memory {
		flushAll(r.Node, r.log)
	}
	return nil
}

// Close releases everything that Launch started. Stop serving clients first. After an error some data may not be on
// disk.
func (r *Instance) Close() error {
	r.stop()
	r.tasks.Wait()
	r.monitor.stop()
	if r.operator != nil {
		r.operator.stop()
	}
	if r.console != nil {
		r.console.Close()
	}
	r.native.insight.Close(true)
	defer r.native.close()
	if r.Node == nil {
		return nil
	}
	return r.Node.Close()
}

// flushAll flushes the node's memtables, and gives up after flushTime. The next start recovers any unflushed data from the commit log.
func flushAll(node *node.Node, log *slog.Logger) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), flushTime)
	defer cancel()
	if err := node.FlushAll(ctx); err != nil {
		log.Warn("Not all memtables were flushed: the next start replays the commit log", slog.String("error", err.Error()))
		return
	}
	log.Info("Flushed all memtables", slog.Int64("took_ms", time.Since(began).Milliseconds()))
}

// Kill stops the node as if its process were killed, without notifying anybody. The caller must already have cut the node's network
// connections.
func (r *Instance) Kill() error {
	r.native.insight.Close(false)
	return errors.Join(r.native.kill(), r.Close())
}
