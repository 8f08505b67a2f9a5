// Package admin is the HTTP endpoint through which operators and nodetool manage a node. Each operation is called a verb, and a Server
// runs the verbs on its node.
//
// To call a verb, a client posts the arguments as a JSON object to /v1/NAME. The answer is also a JSON object. GET /v1/ lists the verbs.
// An error has the form {"error": text, "kind": kind}, where kind is one of the Kind constants.
//
// gate.go decides who may call verbs, and console.go decides who may use the web console. relay.go passes calls on to other nodes.
//
// Within this module, the package may import only cluster/operations, packages of cql, storage/cdc, and small utilities. Source:
// org.apache.cassandra.tools.NodeProbe, service.StorageServiceMBean.
package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/event"
)

// DefaultPort is where nodetool looks for a node.
const DefaultPort = 7199

// These constants are the server's limits.
const (
	// maxHead is the maximum size of a request's header, in bytes.
	maxHead = 16 << 10
	// maxBody is the maximum size of a request's body, in bytes.
	maxBody = 1 << 20
	// maxRequests is the maximum number of concurrent requests.
	maxRequests = 32
	// arriveTime is how long the server waits for a request to arrive completely.
	arriveTime = 10 * time.Second
	// idleTime is how long a connection may stay idle.
	idleTime = time.Minute
)

// verbTime is the longest time that an admin operation (a verb) may run. The limit does not apply to long-running verbs, which are
// declared with the flag "lasting" or "detached".
const verbTime = time.Minute

// Options configure a Server. Log must be set.
type Options struct {
	// Token is the secret that callers must send. If empty, only local callers are accepted, unless Guests.Remote is set.
	Token string
	// Login returns an error unless the role is a superuser and the password is correct. Login is nil if the node does not require logins,
	// or if logins do not guard this endpoint.
	Login func(ctx context.Context, role, password string, from netip.Addr) error
	// Guests applies to an endpoint that has no token.
	Guests Guests
	// TLS says that the listener also accepts TLS connections. OnlyTLS refuses unencrypted requests, except for /metrics, /health and
	// /ready.
	TLS, OnlyTLS bool
	// TokenTLS says that the listener also accepts TLS connections, with the result of RandomCertificates.
	TokenTLS bool
	Log      *slog.Logger
	// Extra holds the handlers for verbs that the node itself does not implement, such as the verbs for guardrails and logins.
	Extra []Handler
	// Monitor answers /metrics, /health and /ready. It may be nil.
	Monitor http.Handler
	// Console serves the web console. It is nil if the console is turned off.
	Console Console
	// Peers lets the endpoint relay calls to other nodes. It may be nil.
	Peers Peers
	// GuardedPeers says that all connections between nodes are encrypted, and that each peer has shown a secret or a certificate.
	GuardedPeers bool
}

// Server is the endpoint of one node.
type Server struct {
	node  any
	verbs map[string]Handler
	opts  Options
	http  *http.Server
	stop  context.CancelFunc
	base  context.Context
	// These channels limit the concurrent requests for this node and for other nodes.
	requests, relays chan struct{}
	// The field "desk" is a Unix socket that hands out a secret to root and to the user that runs the node. The secret replaces a login
	// (see pass.go). The field is set before the first request, and is nil if the endpoint offers no such secret.
	desk *desk
	// This context is cancelled when Close begins.
	closing   context.Context
	consumers atomic.Int32
}

// New returns a server for the given node. The server is not serving yet. The node must be safe for concurrent use. Each group of verbs
// has an interface, such as Repairer, and the node must implement all these interfaces. Alternatively, the node may be a value of type
// Parts, whose elements implement the interfaces.
func New(node any, o Options) *Server {
	s := &Server{node: node, opts: o, requests: make(chan struct{}, maxRequests), relays: make(chan struct{}, maxRelays), verbs: map[string]Handler{}}
	for _, v := range Specs {
		if v.onNode != nil {
			s.verbs[v.Name] = v.onNode(node)
		}
	}
	for _, h := range o.Extra {
		s.verbs[h.Name] = h
	}
	s.base, s.stop = context.WithCancel(context.Background())
	s.http = &http.Server{
		Handler: s, MaxHeaderBytes: maxHead, ReadHeaderTimeout: arriveTime, ReadTimeout: arriveTime, IdleTimeout: idleTime,
		ErrorLog: slog.NewLogLogger(o.Log.Handler(), slog.LevelDebug), ConnContext: withCaller,
	}
	closing, cancel := context.WithCancel(s.base)
	s.closing = closing
	s.http.RegisterOnShutdown(cancel)
	return s
}

// Check returns an error if the given address is not a loopback address and neither Token nor Guests.Remote is set.
func (o *Options) Check(a netip.Addr) error {
	if !a.IsLoopback() && o.Token == "" && o.Guests.Remote == nil {
		return fmt.Errorf("%s is reachable from other machines: the admin endpoint listens there only with a token", a)
	}
	return nil
}

// Serve answers requests on a listener until Close is called, and then returns nil.
func (s *Server) Serve(l net.Listener) error {
	if (s.opts.Login != nil || s.opts.Guests.Local != nil) && s.opts.Token == "" {
		var err error
		if s.desk, err = openDesk(); err != nil {
			s.opts.Log.Warn("nodetool needs a login also as root", slog.Any("reason", err))
		} else if s.desk != nil {
			var serving sync.WaitGroup
			ctx, stop := context.WithCancel(s.closing)
			defer serving.Wait()
			defer stop()
			serving.Go(func() { s.desk.serve(ctx, l.Addr()) })
		}
	}
	if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Close stops listening and waits for the running requests to finish. When ctx ends, it cancels the remaining requests.
func (s *Server) Close(ctx context.Context) error {
	err := s.http.Shutdown(ctx)
	s.stop()
	if err != nil {
		return errors.Join(err, s.http.Close())
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	from := s.originOf(r)
	if !from.isRelayed() && (s.serveConsole(w, r) || s.serveProof(w, r)) {
		return
	}
	target, slots := "", s.requests
	if host, path := cutTarget(r.URL.Path); host != "" && !from.isRelayed() {
		r = r.Clone(r.Context())
		target, r.URL.Path, r.URL.RawPath = host, path, ""
	}
	forwards := target != "" && (s.opts.Peers == nil || !s.opts.Peers.IsSelf(target))
	if forwards {
		slots = s.relays
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	default:
		s.refuse(w, http.StatusServiceUnavailable, &operations.Error{Kind: operations.KindFailed, Message: "too many admin requests at a time"})
		return
	}
	if s.opts.TLS {
		w.Header().Set("Upgrade", UpgradeTLS)
	} else if s.opts.TokenTLS {
		w.Header().Set("Upgrade", UpgradeTokenTLS)
	}
	if !from.isRelayed() && s.desk != nil {
		w.Header().Set(DeskHeader, s.desk.name)
	}
	role, status, err := s.admit(r, from)
	if err != nil {
		if status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Basic realm="helenus"`)
		}
		s.refuse(w, status, &operations.Error{Kind: operations.KindDenied, Message: err.Error()})
		return
	}
	// A call for this node by way of the relay has the same limits, so that a command for all nodes does the same on each.
	byRelay := target != "" || from.isRelayed()
	if byRelay && !s.isRelayed(r) {
		s.refuse(w, http.StatusForbidden, &operations.Error{Kind: operations.KindDenied, Message: r.URL.Path + " is not relayed between nodes"})
		return
	}
	if forwards {
		s.forward(w, r, target, from)
		return
	}
	if s.route(w, r) {
		return
	}
	name, ok := strings.CutPrefix(r.URL.Path, "/v1/")
	if !ok {
		s.refuse(w, http.StatusNotFound, &operations.Error{Kind: operations.KindArgument, Message: "verbs are below /v1/"})
		return
	}
	if name == "" && r.Method == http.MethodGet {
		s.answer(w, map[string]any{"verbs": slices.Sorted(maps.Keys(s.verbs))})
		return
	}
	v, ok := s.verbs[name]
	if !ok {
		s.refuse(w, http.StatusNotFound, &operations.Error{Kind: operations.KindArgument, Message: fmt.Sprintf("unknown verb %q", name)})
		return
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		s.refuse(w, http.StatusMethodNotAllowed, &operations.Error{Kind: operations.KindArgument, Message: "verbs are called by POST"})
		return
	}
	if !hasJSON(r) {
		s.refuse(w, http.StatusUnsupportedMediaType, &operations.Error{Kind: operations.KindArgument, Message: "arguments are application/json"})
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if err != nil {
		s.refuse(w, http.StatusRequestEntityTooLarge, &operations.Error{Kind: operations.KindArgument, Message: err.Error()})
		return
	}
	if byRelay && mayNamePaths(v.Spec, body) {
		s.refuse(w, http.StatusForbidden, &operations.Error{Kind: operations.KindDenied, Message: "paths and commands are not relayed between nodes"})
		return
	}
	began := time.Now()
	result, err := s.call(r.Context(), v, body)
	if v.traits&logged != 0 {
		attrs := []any{slog.String("verb", name), slog.String("client", from.Address.String()), slog.Int64("took_ms", time.Since(began).Milliseconds())}
		if from.isRelayed() {
			attrs = append(attrs, slog.String("relayed_by", from.relay.String()))
		}
		outcome := "ended"
		if err != nil {
			outcome = "failed"
			attrs = append(attrs, slog.String("error", err.Error()))
		}
		e := event.Event{Kind: event.Operation, Subject: name, Role: role, Ago: time.Since(began)}
		e.Text = fmt.Sprintf("nodetool %s %s after %d ms", name, outcome, e.Ago.Milliseconds())
		s.opts.Log.InfoContext(e.Mark(), "Admin verb", attrs...)
	}
	if err != nil {
		s.fail(w, err)
		return
	}
	s.answer(w, result)
}

// Call carries out a verb for a caller in this process, who needs no login.
func (s *Server) Call(ctx context.Context, verb *Spec, arguments any) error {
	v, ok := s.verbs[verb.Name]
	if !ok {
		return operations.Unsupported("unknown verb %q", verb.Name)
	}
	body, err := json.Marshal(arguments)
	if err == nil {
		_, err = s.call(ctx, v, body)
	}
	return err
}

// inTime runs an admin operation (a verb) with the time limit verbTime. Long-running verbs, which are declared with the flag "lasting" or
// "detached", get no limit.
func (v Handler) inTime(ctx context.Context, body []byte) (any, error) {
	if v.traits&(detached|lasting) != 0 {
		return v.call(ctx, body)
	}
	ctx, cancel := context.WithTimeout(ctx, verbTime)
	defer cancel()
	result, err := v.call(ctx, body)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = operations.Failed("%s has not ended within %v", v.Name, verbTime)
	}
	return result, err
}

// fail sends a verb's error to the client, with the HTTP status that fits the kind of error.
func (s *Server) fail(w http.ResponseWriter, err error) {
	e, ok := errors.AsType[*operations.Error](err)
	if !ok {
		e = &operations.Error{Kind: operations.KindFailed, Message: err.Error()}
	}
	status := http.StatusInternalServerError
	switch e.Kind {
	case operations.KindArgument, operations.KindRefused:
		status = http.StatusBadRequest
	case operations.KindUnsupported:
		status = http.StatusNotImplemented
	}
	s.refuse(w, status, &operations.Error{Kind: e.Kind, Message: err.Error()})
}

func (s *Server) refuse(w http.ResponseWriter, status int, e *operations.Error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	s.write(w, e)
}

func (s *Server) answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	s.write(w, v)
}

func (s *Server) write(w io.Writer, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		s.opts.Log.Error("Admin answer", slog.String("error", err.Error()))
		return
	}
	if _, err := w.Write(append(b, '\n')); err != nil {
		s.opts.Log.Debug("Admin answer", slog.String("error", err.Error()))
	}
}
