// Package management serves the HTTP API by which cass-operator starts, watches and removes a node.
//
// The API has no login, and it can create superusers. So anybody who reaches its port controls the cluster, unless the port requires a
// client certificate.
//
// The package may import cluster, but no other package of cmd. Source: k8ssandra/cass-operator, pkg/httphelper/client.go.
package management

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"time"

	"golang.org/x/net/netutil"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
)

// These constants are the limits of the management API. maxConnections limits the number of connections. maxHead and maxBody limit a
// request's header and body, in bytes. arriveTime is how long a request may take to arrive.
const (
	maxConnections = 128
	maxHead        = 16 << 10
	maxBody        = 64 << 10
	arriveTime     = 10 * time.Second
)

// Node is a node that has started.
type Node interface {
	View() report.View
	// Ready returns an error unless the node serves clients.
	Ready() error
	// Healthy returns an error if the node has a problem that only a restart can fix.
	Healthy() error
	// Call carries out a verb of nodetool.
	Call(ctx context.Context, verb *admin.Spec, arguments any) error
	// PutRole creates a role, or changes it.
	PutRole(ctx context.Context, name, password string, login, superuser bool) error
}

// Options configure a Server. All must be set.
type Options struct {
	// StartMark is the path of a file that records the operator's order to start the node. The file lasts as long as the pod. The operator
	// gives the order only once for each pod. So a container that restarts after a crash finds the order in this file.
	StartMark string
	// LeaveMark is the path of a file on the node's volume. The file exists once the operator has asked the node to leave the ring.
	LeaveMark string
	// HandOverMark is the path of a file in the node's data folder. The file exists once the new owners have the node's rows.
	HandOverMark string
	Log          *slog.Logger
}

// Server answers the operator's requests. It does so even before the node has started, and after the node has left the ring.
type Server struct {
	opts   Options
	http   *http.Server
	orders chan string
	jobs   jobs

	mu sync.Mutex // guards the rest
	// node is the running node, or nil.
	node    Node
	started bool
	// The flag "leaving" is true if the file Options.LeaveMark exists. The flag "gone" is true if the node could not start because it has
	// left the ring.
	leaving, gone bool
}

// New returns a server that is not serving yet.
func New(o Options) (*Server, error) {
	s := &Server{opts: o, orders: make(chan string, 1)}
	mux := http.NewServeMux()
	for pattern, route := range map[string]func(http.ResponseWriter, *http.Request) error{
		"GET /api/v0/probes/liveness":            s.liveness,
		"GET /api/v0/probes/readiness":           s.readiness,
		"GET /api/v0/probes/cluster":             s.probeCluster,
		"GET /api/v0/metadata/endpoints":         s.endpoints,
		"GET /api/v0/metadata/versions/features": features,
		"GET /api/v0/ops/executor/job":           s.jobs.tell,
		"POST /api/v0/lifecycle/start":           s.start,
		"POST /api/v0/ops/seeds/reload":          s.ifRunning(admin.ReloadSeedsVerb.Spec),
		"POST /api/v0/ops/node/drain":            s.ifRunning(admin.DrainVerb.Spec),
		"POST /api/v0/ops/auth/role":             s.putRole,
		"POST /api/v1/ops/node/decommission":     s.decommission,
		"POST /api/v1/ops/node/rebuild":          s.rebuild,
		"POST /api/v1/ops/keyspace/cleanup":      s.cleanup,
		"POST /api/v1/ops/tables/flush":          s.flush,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := route(w, r); err != nil {
				status := http.StatusInternalServerError
				if e, ok := errors.AsType[*operations.Error](err); ok && e.Kind == operations.KindArgument {
					status = http.StatusBadRequest
				}
				if r.Method == http.MethodPost { // the query is left out, because it may have a password
					o.Log.Warn("A call of the management API has not succeeded", slog.String("route", pattern), slog.String("error", err.Error()))
				}
				http.Error(w, err.Error(), status)
			}
		})
	}
	s.http = &http.Server{
		Handler: http.NewCrossOriginProtection().Handler(mux), MaxHeaderBytes: maxHead, ReadTimeout: arriveTime, IdleTimeout: arriveTime,
		ErrorLog: slog.NewLogLogger(o.Log.Handler(), slog.LevelDebug),
	}
	_, err := os.Stat(o.LeaveMark)
	if s.leaving = err == nil; !s.leaving && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	// Start the node without a new order if the operator has already ordered this pod to start, or if the node is leaving the ring. A
	// leaving node must run to finish leaving, but the operator might never start a pod that it wants to remove.
	if replace, err := os.ReadFile(o.StartMark); err == nil || s.leaving {
		s.Order(string(replace))
	}
	return s, nil
}

// Serve answers on a listener until Close; it then returns nil.
func (s *Server) Serve(l net.Listener) error {
	if err := s.http.Serve(netutil.LimitListener(l, maxConnections)); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Close ends all connections.
func (s *Server) Close() error { return s.http.Close() }

// Orders returns the channel that delivers the single order to start the node. The value is the address of the dead node to replace, or
// "".
func (s *Server) Orders() <-chan string { return s.orders }

// Order requests that the node be started, and reports whether this is the first such request.
func (s *Server) Order(replace string) (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started {
		return false
	}
	s.started = true
	s.orders <- replace
	return true
}

// Watch sets the running node that the server reports on. Call it with nil when that node stops.
func (s *Server) Watch(n Node) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.node = n
}

var errNoNode = errors.New("the node has not started")

func (s *Server) running() (Node, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.node == nil {
		return nil, errNoNode
	}
	return s.node, nil
}

// start handles the operator's order to start the node. It answers without waiting for the node, because the operator deletes the pod if
// this call fails or times out.
func (s *Server) start(w http.ResponseWriter, r *http.Request) error {
	replace := r.URL.Query().Get("replace_ip")
	if _, err := netip.ParseAddr(replace); replace != "" && err != nil {
		return operations.Argument("replace_ip: %v", err)
	}
	if !s.Order(replace) {
		w.WriteHeader(http.StatusAccepted)
		return nil
	}
	if err := os.WriteFile(s.opts.StartMark, []byte(replace), 0o600); err != nil {
		s.opts.Log.Warn("After a crash this node will wait for another order to start", slog.String("error", err.Error()))
	}
	w.WriteHeader(http.StatusCreated)
	return nil
}

func (s *Server) liveness(http.ResponseWriter, *http.Request) error {
	if n, _ := s.running(); n != nil {
		return n.Healthy()
	}
	return nil
}

func (s *Server) readiness(http.ResponseWriter, *http.Request) error {
	// A leaving node stays ready, so that the operator keeps calling it. leave.go explains why.
	if s.departure() != staying {
		return nil
	}
	n, err := s.running()
	if err != nil {
		return err
	}
	return n.Ready()
}

// ifRunning returns an HTTP handler that runs the given nodetool verb on the node. If no node runs here, or the node has left the ring,
// the handler succeeds without doing anything.
func (s *Server) ifRunning(verb *admin.Spec) func(http.ResponseWriter, *http.Request) error {
	return func(_ http.ResponseWriter, r *http.Request) error {
		if n, _ := s.running(); n != nil && s.departure() != left {
			return n.Call(r.Context(), verb, admin.Nothing{})
		}
		return nil
	}
}

func (s *Server) putRole(_ http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	login, err1 := truth(r, "can_login")
	superuser, err2 := truth(r, "is_superuser")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if q.Get("username") == "" || q.Get("password") == "" {
		return operations.Argument("a role needs a username and a password")
	}
	n, err := s.running()
	if err != nil {
		return err
	}
	return n.PutRole(r.Context(), q.Get("username"), q.Get("password"), login, superuser)
}

// truth reads a boolean parameter of the URL's query. A missing parameter is false.
func truth(r *http.Request, name string) (bool, error) {
	text := r.URL.Query().Get(name)
	value, err := strconv.ParseBool(text)
	if text != "" && err != nil {
		return false, operations.Argument("%s: expected true or false", name)
	}
	return value, nil
}

func features(w http.ResponseWriter, _ *http.Request) error {
	return answer(w, map[string]any{"cassandra_version": cql.ReleaseVersion, "features": []string{"async_sstable_tasks", "async_flush_task", "rebuild"}})
}

func answer(w http.ResponseWriter, v any) error {
	text, err := json.Marshal(v)
	if err == nil {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, "%s\n", text)
	}
	return err
}
