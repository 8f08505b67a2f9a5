// Package console serves the web console on the admin port, and answers the calls that its page makes. For a call, the page posts a JSON
// object to /console/NAME. Package cluster/admin decides which requests reach the console.
//
// The console has no privileges of its own. A call without a session reveals only what nodetool shows without a login. A session is a
// connection to the node's CQL server, with the same checks as any client's connection.
//
// While no page is open, the console runs nothing and keeps nothing. The source of the page is in the folder page, and `make console`
// builds the folder dist from it.
//
// The package builds on cql/client and parser/complete, which also give cqlsh its connection and its completion. It must not import
// cluster/instance, which uses it.
package console

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner/session"
)

const (
	maxCalls = 16
	maxBody  = 16 << 20
	// The console holds this many copies of a statement or an answer at once. So each call's memory account is charged this many times the
	// size of the call's data.
	copies = 5
	// sendTime is how long a browser may take to read an answer.
	sendTime = 30 * time.Second
)

// Options connect a Console to its node.
type Options struct {
	Node      Node
	Inspector Inspector
	Insight   *insight.Service
	// Repairs returns the repairs that this node coordinates.
	Repairs func() []operations.RepairSession
	// Sample finds the node's busiest partitions.
	Sample func(context.Context, admin.Sampling) (admin.Samples, error)
	// Estimate says what each compressor would make of a table.
	Estimate func(context.Context, admin.TableArguments) (operations.CompressionEstimate, error)
	// Memory is the pool that accounts for the console's copies of statements and answers.
	Memory *ram.Pool
	// Reach returns an error if the CQL port would currently refuse a direct connection from the visitor.
	Reach func(admin.Visitor) error
	// Connect opens a connection to the CQL server for a client's address.
	Connect func(ctx context.Context, from netip.AddrPort) (net.Conn, error)
	// Superuser reports whether a role is a superuser that may connect from the given address. It is nil if the node does not require
	// logins.
	Superuser func(ctx context.Context, role string, from netip.Addr) (bool, error)
	// Viewer says what a role may see of the activity. It is nil if Superuser is.
	Viewer    func(ctx context.Context, role string, from netip.Addr) (statements.Viewer, error)
	SlowReads func() []session.SlowRead
	// Migration returns this node's progress in a live migration.
	Migration func() operations.MigrationProgress
	// Feeds returns the state of the change feeds.
	Feeds func() []operations.FeedStatus
}

// Console implements admin.Console.
type Console struct {
	opts     Options
	sessions sessions
	calls    atomic.Int32
}

// New returns a console without sessions.
func New(o Options) *Console { return &Console{opts: o} }

// Close ends all sessions. No call may follow.
func (c *Console) Close() { c.sessions.endAll() }

// call is one request of the page.
type call struct {
	*Console
	visitor admin.Visitor
	// key identifies the caller's session.
	key     string
	body    []byte
	account ram.Account
}

// This method runs the call with the given name and returns the call's result.
func (k *call) answer(ctx context.Context, name string) (any, error) {
	switch name {
	case "node":
		return k.node(), nil
	case "cluster":
		return with(ctx, k.body, k.cluster)
	case "load":
		return k.load(), nil
	case "vitals":
		return k.opts.Inspector.Vitals(ctx), nil
	case "past":
		return with(ctx, k.body, k.past)
	case "statements":
		return asViewer(ctx, k, k.opts.Insight.TopQueries)
	case "statement":
		return asViewer(ctx, k, k.opts.Insight.Statement)
	case "running":
		return asViewer(ctx, k, k.opts.Insight.Running)
	case "cancel":
		return k.cancel(ctx)
	case "checkup":
		return k.checkup(ctx)
	case "sizes":
		return with(ctx, k.body, k.sizes)
	case "compression":
		return with(ctx, k.body, k.compression)
	case "login":
		return with(ctx, k.body, k.login)
	case "logout":
		k.sessions.end(k.key)
		return admin.Nothing{}, nil
	case "query":
		return with(ctx, k.body, k.query)
	case "complete":
		return with(ctx, k.body, k.complete)
	case "slow":
		return k.slow(ctx)
	case "largest":
		return k.largest(ctx)
	case "hot":
		return k.hot(ctx)
	}
	return nil, &refusal{http.StatusNotFound, operations.KindArgument, fmt.Sprintf("unknown call %q", name)}
}

// This function decodes a JSON body into a value of type A, and calls f with that value.
func with[A, R any](ctx context.Context, body []byte, f func(context.Context, A) (R, error)) (any, error) {
	var a A
	if err := json.Unmarshal(body, &a); err != nil {
		return nil, badArguments("%v", err)
	}
	return f(ctx, a)
}

// ServeCall implements admin.Console.
func (c *Console) ServeCall(w http.ResponseWriter, r *http.Request, v admin.Visitor) {
	k := &call{Console: c, visitor: v, key: r.Header.Get("Console-Session"), account: new(ram.Ledger).Open(c.opts.Memory)}
	// A query may replace k.account with another account. The closure makes sure that the final account is the one that is closed.
	defer func() { k.account.Close() }()
	defer c.calls.Add(-1)
	var result any
	err := error(&refusal{http.StatusServiceUnavailable, operations.KindFailed, "too many calls of the console at a time"})
	if c.calls.Add(1) <= maxCalls {
		k.body, err = io.ReadAll(charged{http.MaxBytesReader(w, r.Body, maxBody), &k.account})
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		err = &refusal{http.StatusRequestEntityTooLarge, operations.KindArgument, fmt.Sprintf("a call has at most %d MiB", maxBody>>20)}
	}
	if err == nil {
		result, err = k.answer(r.Context(), strings.TrimPrefix(r.URL.Path, "/console/"))
	}
	guard(w.Header())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	http.NewResponseController(w).SetWriteDeadline(time.Now().Add(sendTime))
	if err != nil {
		e := asRefusal(err)
		w.WriteHeader(e.status)
		result = e
	}
	out := json.NewEncoder(w)
	out.SetEscapeHTML(false)
	// An error only means that the browser has disconnected.
	out.Encode(result)
}

// This reader charges all bytes that it reads to a memory account.
type charged struct {
	io.Reader
	account *ram.Account
}

// Read implements io.Reader.
func (c charged) Read(b []byte) (int, error) {
	n, err := c.Reader.Read(b)
	if refused := c.account.Take(copies * n); refused != nil {
		return 0, refused
	}
	return n, err
}

// A refusal is the answer to a call that does not succeed. If a CQL statement has failed, the refusal has the HTTP status 200. Such a
// failure is a normal outcome, and browsers should not log it as an error.
type refusal struct {
	status  int
	Kind    string `json:"kind"`
	Message string `json:"error"`
}

// These are the console's own kinds of refusal, in addition to the error kinds of cluster/admin. kindStatement means that the server has
// refused a statement. kindLogin means that the caller must log in again.
const (
	kindStatement = "statement"
	kindLogin     = "login"
)

// Error implements error.
func (r *refusal) Error() string { return r.Message }

func badArguments(format string, args ...any) error {
	return &refusal{http.StatusBadRequest, operations.KindArgument, "arguments: " + fmt.Sprintf(format, args...)}
}

func asRefusal(err error) *refusal {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeCredentials {
		return &refusal{http.StatusOK, kindLogin, e.Message}
	} else if ok {
		return &refusal{http.StatusOK, kindStatement, e.Message}
	}
	if e, ok := errors.AsType[*operations.Error](err); ok && e.Kind == operations.KindArgument {
		return &refusal{http.StatusBadRequest, e.Kind, e.Message}
	}
	return &refusal{http.StatusInternalServerError, operations.KindFailed, err.Error()}
}
