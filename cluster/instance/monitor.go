package instance

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/netutil"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cql/errorcount"
)

// These limits protect the server that answers metrics requests and health probes. They are needed because that server can have a port of
// its own, which requires no token.
const (
	maxScrapes      = 4
	maxMonitorConns = 128
	monitorTimeout  = 30 * time.Second
)

// A monitor answers /metrics, /health and /ready. If it has a separate port, it answers on that port even while the node is still
// starting.
type monitor struct {
	http.ServeMux
	names   string
	native  *nativeTransport
	scrapes atomic.Int32
	server  *http.Server // nil without a port of its own
	serving sync.WaitGroup

	mu   sync.RWMutex // held while the node is used
	node *node.Node   // nil while the node starts or stops
	// recovery is set before the node is.
	recovery *recovery
}

var errNoNode = errors.New("the node is starting or stopping")

func checkMetricsNames(names string) error {
	if names != "exporter" && names != "jmx" {
		return fmt.Errorf("the names of metrics are exporter or jmx, not %q", names)
	}
	return nil
}

func (m *monitor) start(f *Options, native *nativeTransport) error {
	m.names, m.native = cmp.Or(f.MetricsNames, "exporter"), native
	if err := checkMetricsNames(m.names); err != nil {
		return ConfigError{err}
	}
	m.HandleFunc("GET /metrics", m.scrape)
	m.HandleFunc("GET /ready", func(w http.ResponseWriter, _ *http.Request) { probe(w, m.use(isReady, errNoNode)) })
	m.HandleFunc("GET /health", func(w http.ResponseWriter, _ *http.Request) { probe(w, m.use((*node.Node).Healthy, nil)) })
	if f.MetricsAddress == "" {
		return nil
	}
	l, err := native.open(f.MetricsAddress)
	if err != nil {
		return ConfigError{fmt.Errorf("%s: %w", f.name("metrics-address"), err)}
	}
	m.server = &http.Server{
		Handler: m, MaxHeaderBytes: 16 << 10, ReadTimeout: monitorTimeout, WriteTimeout: monitorTimeout,
		ErrorLog: slog.NewLogLogger(native.log.Handler(), slog.LevelDebug),
	}
	m.serving.Go(func() {
		if err := m.server.Serve(netutil.LimitListener(l, maxMonitorConns)); !errors.Is(err, http.ErrServerClosed) {
			native.log.Error("Metrics endpoint", slog.String("error", err.Error()))
		}
	})
	native.log.Info("Starting listening for metrics and probes on " + l.Addr().String())
	return nil
}

func (m *monitor) watch(node *node.Node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.node = node
}

func (m *monitor) stop() {
	m.watch(nil)
	if m.server != nil {
		m.server.Close()
		m.serving.Wait()
	}
}

// This method calls f with the node. While the node is starting or stopping, f is not called, and the error "fallback" is returned.
func (m *monitor) use(f func(*node.Node) error, fallback error) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.node == nil {
		return fallback
	}
	return f(m.node)
}

func probe(w http.ResponseWriter, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, "ok")
}

func (m *monitor) scrape(w http.ResponseWriter, r *http.Request) {
	names := cmp.Or(r.URL.Query().Get("names"), m.names)
	if err := checkMetricsNames(names); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	defer m.scrapes.Add(-1)
	if m.scrapes.Add(1) > maxScrapes {
		probe(w, errors.New("too many scrapes at a time"))
		return
	}
	var figures *metrics.Node
	if err := m.use(func(n *node.Node) error {
		figures = n.Reporter.Metrics()
		figures.Feeds = n.Feeds.Glance()
		m.recovery.addMetrics(figures)
		addMigration(figures, m.native.migration.Progress())
		return nil
	}, errNoNode); err != nil {
		probe(w, err)
		return
	}
	var clients int64
	if s := m.native.server.Load(); s != nil {
		clients = int64(s.Stats().Connections)
	}
	logins, failed := m.native.history.Logins()
	figures.Gauge("client_native_connections", "client_connectednativeclients", "Connections of clients.", clients)
	figures.Counter("client_authentication_successes_total", "client_authsuccess_count", "Successful logins.", logins)
	figures.Counter("client_authentication_failures_total", "client_authfailure_count", "Failed logins.", failed)
	for k, n := range m.native.history.Errors() {
		figures.Own(fmt.Sprintf("client_errors_total,code=%q", errorcount.Kind(k)), "Errors that were sent to clients.", n)
	}
	figures.Counter("storage_exceptions_total", "storage_exceptions_count", "Errors logged.", m.native.recent.errors.Load())
	w.Header().Set("Content-Type", metrics.ContentType)
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(monitorTimeout))
	metrics.Write(w, figures, names == "jmx")
}

func isReady(n *node.Node) error { return n.Reporter.Ready() }
