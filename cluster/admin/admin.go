// Package admin is the operator's endpoint of a node. A Server offers verbs over HTTP and JSON and runs them on a node.
//
// A verb is a POST of a JSON object, its arguments, to /v1/ and its name; the answer is a JSON object. GET /v1/ lists the verbs.
// An error is {"error": text, "kind": kind}, the kind being one of the constants below.
//
// gate.go says who may call, and console.go who may use the web console.
//
// Floor: above cql/schema. Source: org.apache.cassandra.tools.NodeProbe, service.StorageServiceMBean.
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
)

// DefaultPort is where nodetool looks for a node.
const DefaultPort = 7199

// Bounds of the endpoint: bytes of a request's head and body, requests at a time, and how long a request may take to arrive.
const (
	maxHead     = 16 << 10
	maxBody     = 1 << 20
	maxRequests = 32
	arriveTime  = 10 * time.Second
	idleTime    = time.Minute
)

// verbTime is the deadline for all the work of a verb that is neither lasting nor detached.
const verbTime = time.Minute

// The kinds of errors.
const (
	// KindArgument means that an argument is invalid or names something that does not exist.
	KindArgument = "argument"
	// KindRefused is a bad argument that Cassandra's nodetool reports as a failure.
	KindRefused = "refused"
	// KindFailed is a call that was understood and could not be carried out.
	KindFailed = "failed"
	// KindUnsupported means that this version lacks the feature.
	KindUnsupported = "unsupported"
	// KindDenied means that the caller is not authorized.
	KindDenied = "denied"
)

// Error is what a verb answers when it does not succeed.
type Error struct {
	Kind    string `json:"kind"`
	Message string `json:"error"`
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Argument returns an error of KindArgument.
func Argument(format string, args ...any) error {
	return &Error{Kind: KindArgument, Message: fmt.Sprintf(format, args...)}
}

// Refused returns an error of KindRefused.
func Refused(format string, args ...any) error {
	return &Error{Kind: KindRefused, Message: fmt.Sprintf(format, args...)}
}

// Failed returns an error of KindFailed.
func Failed(format string, args ...any) error {
	return &Error{Kind: KindFailed, Message: fmt.Sprintf(format, args...)}
}

// Unsupported returns an error of KindUnsupported.
func Unsupported(format string, args ...any) error {
	return &Error{Kind: KindUnsupported, Message: fmt.Sprintf(format, args...)}
}

// Options say how to serve. Log must be set.
type Options struct {
	// Token is the secret that callers must send. If empty, only local callers are accepted.
	Token string
	// Login returns an error unless a role and its password are those of a superuser. It is nil if the node has no
	// logins, or if they do not guard this endpoint.
	Login func(ctx context.Context, role, password string, from netip.Addr) error
	// TLS says that the listener also accepts TLS. OnlyTLS refuses other requests, but for those of a monitor.
	TLS, OnlyTLS bool
	Log          *slog.Logger
	// Extra answers the verbs about the parts of the server above the node, such as guardrails and logins.
	Extra []Handler
	// Monitor answers /metrics, /health and /ready. It may be nil.
	Monitor http.Handler
	// Console is nil if there is none.
	Console Console
}

// Server is the endpoint of one node.
type Server struct {
	node     any
	verbs    map[string]Handler
	opts     Options
	http     *http.Server
	stop     context.CancelFunc
	base     context.Context
	requests chan struct{}
	desk     *desk // nil if no pass is needed; set before the first request
	// closing ends when Close begins.
	closing   context.Context
	consumers atomic.Int32
}

// New returns a server that is not serving yet. node implements the interface of each group of verbs, and is safe for
// concurrent use.
func New(node any, o Options) *Server {
	s := &Server{node: node, opts: o, requests: make(chan struct{}, maxRequests), verbs: map[string]Handler{}}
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

// Check returns an error if a is not a loopback address and there is no token.
func (o *Options) Check(a netip.Addr) error {
	if !a.IsLoopback() && o.Token == "" {
		return fmt.Errorf("%s is reachable from other machines: the admin endpoint listens there only with a token", a)
	}
	return nil
}

// Serve answers on a listener until Close; it then returns nil.
func (s *Server) Serve(l net.Listener) error {
	if s.opts.Login != nil && s.opts.Token == "" {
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

// Close stops listening, waits for the requests in flight as long as ctx lasts, and ends what is left.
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
	if s.serveConsole(w, r) {
		return
	}
	select {
	case s.requests <- struct{}{}:
		defer func() { <-s.requests }()
	default:
		s.refuse(w, http.StatusServiceUnavailable, &Error{KindFailed, "too many admin requests at a time"})
		return
	}
	if s.opts.TLS {
		w.Header().Set("Upgrade", UpgradeTLS)
	}
	if s.desk != nil {
		w.Header().Set(DeskHeader, s.desk.name)
	}
	if status, err := s.admit(r); err != nil {
		if status == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Basic realm="helenus"`)
		}
		s.refuse(w, status, &Error{KindDenied, err.Error()})
		return
	}
	if s.route(w, r) {
		return
	}
	name, ok := strings.CutPrefix(r.URL.Path, "/v1/")
	if !ok {
		s.refuse(w, http.StatusNotFound, &Error{KindArgument, "verbs are below /v1/"})
		return
	}
	if name == "" && r.Method == http.MethodGet {
		s.answer(w, map[string]any{"verbs": slices.Sorted(maps.Keys(s.verbs))})
		return
	}
	v, ok := s.verbs[name]
	if !ok {
		s.refuse(w, http.StatusNotFound, &Error{KindArgument, fmt.Sprintf("unknown verb %q", name)})
		return
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		s.refuse(w, http.StatusMethodNotAllowed, &Error{KindArgument, "verbs are called by POST"})
		return
	}
	if !hasJSON(r) {
		s.refuse(w, http.StatusUnsupportedMediaType, &Error{KindArgument, "arguments are application/json"})
		return
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if err != nil {
		s.refuse(w, http.StatusRequestEntityTooLarge, &Error{KindArgument, err.Error()})
		return
	}
	began := time.Now()
	result, err := s.call(r.Context(), v, body)
	if v.traits&logged != 0 {
		attrs := []any{slog.String("verb", name), slog.String("client", r.RemoteAddr), slog.Int64("took_ms", time.Since(began).Milliseconds())}
		if err != nil {
			attrs = append(attrs, slog.String("error", err.Error()))
		}
		s.opts.Log.Info("Admin verb", attrs...)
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
		return Unsupported("unknown verb %q", verb.Name)
	}
	body, err := json.Marshal(arguments)
	if err == nil {
		_, err = s.call(ctx, v, body)
	}
	return err
}

// inTime carries out a verb, within verbTime unless it is declared to take longer.
func (v Handler) inTime(ctx context.Context, body []byte) (any, error) {
	if v.traits&(detached|lasting) != 0 {
		return v.call(ctx, body)
	}
	ctx, cancel := context.WithTimeout(ctx, verbTime)
	defer cancel()
	result, err := v.call(ctx, body)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = Failed("%s has not ended within %v", v.Name, verbTime)
	}
	return result, err
}

// fail answers with an error of a verb.
func (s *Server) fail(w http.ResponseWriter, err error) {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		e = &Error{KindFailed, err.Error()}
	}
	status := http.StatusInternalServerError
	switch e.Kind {
	case KindArgument, KindRefused:
		status = http.StatusBadRequest
	case KindUnsupported:
		status = http.StatusNotImplemented
	}
	s.refuse(w, status, &Error{e.Kind, err.Error()})
}

func (s *Server) refuse(w http.ResponseWriter, status int, e *Error) {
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
