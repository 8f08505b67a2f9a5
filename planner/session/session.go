// Package session handles a client's requests. It finds or creates the plan of a statement, executes the plan, and writes the result.
// Plans are cached by prepared id, and by the shape of the statement, which is its text without the literals. A server has one Handler.
// The type statement holds a plan that connections share, and the type call handles one request. Source:
// org.apache.cassandra.cql3.QueryProcessor, transport.messages.
package session

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/intercept"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/planner/function"
	"github.com/helenusdb/helenus/planner/impact"
)

// Options configure a Handler. Backend and Partitioner are required.
type Options struct {
	// Scheduler must be that of the server. Nil is only for a handler whose clients need not be treated fairly.
	Scheduler   *fair.Scheduler
	Backend     exec.Writer
	Partitioner token.Partitioner
	// Migration may be nil.
	Migration Migration
	// Feeds may be nil.
	Feeds Feeds
	// BatchLimits are the size thresholds at which a batch causes a warning or an error.
	BatchLimits exec.BatchLimits
	// ReadLimits limits the size of results; nil means no limit.
	ReadLimits *exec.ReadLimits
	// Overflow says what to do with cells whose expiry is too late to be stored.
	Overflow exec.OverflowPolicy
	// Waits reports whether a write, or a read by key, may have to wait for other nodes or for compaction. Such a request
	// must not block the other requests of its connection. If Waits is nil, no request waits.
	Waits func(write bool) bool
	// SyncsWrites is true if the node syncs its commit log before it acknowledges a write.
	SyncsWrites bool
	// Cold reports whether reads are likely to wait for the disk. The reads of one connection then run concurrently, so that the disk gets
	// several requests at a time. If Cold is nil, the answer is always no.
	Cold func() bool
	// Clock converts the arrival time of a request to the node's wall time, and also returns the value for planner.Env.DeletedAt. If Clock
	// is nil, the arrival time is the wall time.
	Clock func(arrived time.Time) (wall time.Time, deletedAt int64)
	// Timeouts returns how long to wait for replicas, with all fields set; nil means Cassandra's defaults.
	Timeouts func() cql.Timeouts
	// UserFunctions says whether user functions may be created and called, and how long a call may take.
	UserFunctions function.UserSettings
	// Masking is dynamic_data_masking_enabled. MaskingGiven tells an operator's "false" from the default.
	Masking, MaskingGiven bool
	Dialect               cql.Dialect
	// NoUse disables USE (use_statements_enabled: false).
	NoUse bool
	// PreparedBytes limits the cache of prepared statements. PlanBytes limits the cache of plans for unprepared statements, in which texts
	// that differ only in their literals share a plan. Zero means 10 MiB for each cache.
	PreparedBytes, PlanBytes int64
	// Access checks permissions; nil disables authorization.
	Access *access.Manager
	// Guardrails limits the statements of roles that are not superusers; nil disables them.
	Guardrails *guardrail.Rails
	// Trace starts a trace; nil disables tracing.
	Trace func(TraceStart) Trace
	// SlowQuery is the threshold for logging a slow SELECT to Options.Log. The value 0 turns this logging off.
	SlowQuery time.Duration
	Log       *slog.Logger
	// Known, unless nil, asks all nodes for the statements that clients have run lately in a keyspace.
	Known func(ctx context.Context, keyspace string, patience time.Duration) impact.Known
	// RoleDropped, unless nil, is called after DROP ROLE.
	RoleDropped func(ctx context.Context, name string)
	// Interceptor lets a test watch and disturb the statements. It is nil on an ordinary node.
	Interceptor *intercept.Interceptor
	// BlockFor returns how many replicas of a keyspace a level needs. Only a handler with an Interceptor calls it.
	BlockFor func(keyspace string, level cql.Consistency) int
}

// TraceStart describes the request to be traced. Client is an address without a port.
type TraceStart struct {
	Client     string
	Request    string
	Parameters map[string]string
}

// Trace records one request. End writes the trace with the request's duration.
type Trace interface {
	ID() [16]byte
	// Context returns a context for the request's reads and writes, which adds them to the trace.
	Context(ctx context.Context) context.Context
	Event(activity string)
	End()
}

// Handler creates the sessions of a server. It is safe for concurrent use.
type Handler struct {
	o         Options
	env       planner.PrepareEnv
	recording atomic.Pointer[Recording]
	modifier  *exec.Modifier
	// node holds the fields of Env that are the same for every execution.
	node     planner.Env
	prepared *cache[[16]byte]
	plans    *cache[string]
	// histories tells which prepared statements have had other types.
	histories typeHistories
	// followed is the schema that the last call of SchemaChanged has handled.
	followed  atomic.Pointer[schema.Snapshot]
	manyCores bool
	counters  counters
	slow      slowLog
	// overflow limits the warnings about a full cache of prepared statements.
	overflow rate.Sometimes

	statistics *statements.Table
}

const defaultCacheBytes = 10 << 20

// New returns a Handler.
func New(o Options) *Handler {
	for _, n := range []*int64{&o.PreparedBytes, &o.PlanBytes} {
		*n = cmp.Or(*n, defaultCacheBytes)
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Scheduler == nil {
		o.Scheduler = fair.New(fair.Options{})
	}
	if o.Access == nil {
		o.Access = access.New(access.Options{Backend: o.Backend, Partitioner: o.Partitioner})
	}
	h := &Handler{
		o: o, modifier: exec.NewModifier(o.Backend, o.BatchLimits, o.Overflow),
		env:      planner.PrepareEnv{Partitioner: o.Partitioner, UserFunctions: o.UserFunctions.Enabled, Masking: planner.MaskingOf(o.Masking, o.MaskingGiven), Dialect: o.Dialect},
		prepared: newCache[[16]byte](o.PreparedBytes), plans: newCache[string](o.PlanBytes), manyCores: runtime.GOMAXPROCS(0) > 1,
		overflow: rate.Sometimes{Interval: time.Minute},
		node:     planner.Env{Partitioner: o.Partitioner, Functions: exec.FunctionEnv(o.Backend)},
	}
	if o.Interceptor != nil {
		followClock(h.node.Functions, &o.Interceptor.Clock)
	}
	h.statistics = statements.NewTable()
	h.slow.lines = rate.NewLimiter(slowPerSecond, slowBurst)
	h.SetRecording(Recording{})
	return h
}

// NewConn implements server.Handler.
func (h *Handler) NewConn(c *server.Conn) server.ConnHandler {
	// A request gets its shares when it arrives, so they must be known before the first one. That request reports any error.
	level, _ := h.o.Access.Admit(c.Context(), c.User(), netip.Addr{})
	c.Meter().SetShares(level.Shares)
	session := &conn{h: h, c: c, user: c.User(), role: statements.Hash([]byte(c.User())), bit: 1 << (c.Meter().Party().Conn % 64)}
	if h.o.Interceptor != nil {
		return interceptedConn{session}
	}
	return session
}

// SchemaChanged removes the prepared statements that a schema change has invalidated. Source:
// QueryProcessor.StatementInvalidatingListener.
func (h *Handler) SchemaChanged(snap *schema.Snapshot) {
	old := h.followed.Swap(snap)
	if old == snap { // one schema change causes a call for each of its events
		return
	}
	if old == nil || altersTables(old, snap) {
		h.prepared.retain(func(st *statement) bool {
			stale := st.stale(snap)
			if stale {
				h.histories.keep(st.id, st.history)
			}
			return !stale
		})
	}
	h.plans.retain(func(st *statement) bool { return false })
}

// altersTables reports whether the schema "next" changes or drops any table of the schema "old".
func altersTables(old, next *schema.Snapshot) bool {
	for was := range next.ByID.Diff(old.ByID) {
		if was != nil {
			return true
		}
	}
	return false
}

// stale reports whether the client must prepare s again after a schema change. For a transaction it checks every table, because the result
// columns may come from any of them.
func (s *statement) stale(snap *schema.Snapshot) bool {
	if p, ok := s.plan.Body.(*planner.TransactionPlan); ok {
		return slices.ContainsFunc(p.Tables, func(t *schema.Table) bool { return stale(t, snap) })
	}
	return stale(s.plan.Table, snap)
}

// stale reports whether statements on t must be prepared again: the table was dropped or recreated, or its columns or
// indexes changed. A change of its options does not matter.
func stale(t *schema.Table, snap *schema.Snapshot) bool {
	if t == nil {
		return false
	}
	now := snap.Table(t.Keyspace, t.Name)
	return !t.Virtual && now == nil || now != nil && now != t && !sameShape(now, t)
}

// sameShape reports whether two versions of a table have the same columns and indexes.
func sameShape(a, b *schema.Table) bool {
	if a.ID != b.ID || a.Compact != b.Compact || len(a.ByName) != len(b.ByName) || len(a.Indexes) != len(b.Indexes) {
		return false
	}
	for name, c := range a.ByName {
		d := b.ByName[name]
		if d == nil || c.ID != d.ID || c.Kind != d.Kind || c.DroppedAt != d.DroppedAt || !c.Type.Equal(d.Type) {
			return false
		}
	}
	return slices.EqualFunc(a.Indexes, b.Indexes, func(x, y *schema.Index) bool { return x.Name == y.Name })
}

// conn is the session of one client.
type conn struct {
	h    *Handler
	c    *server.Conn
	user string // "" without a login
	// role stands for the user in the statistics.
	role statements.ID
	// bit stands for the connection in a connSet.
	bit uint64
	// audited caches the client's part of audit records.
	audited atomic.Pointer[audit.Part]
	results preparedResults

	mu       sync.Mutex // guards the rest
	keyspace string
	// warned is true once the client has been warned about a prepared statement without a keyspace.
	warned bool
	// learned holds, by id, the signatures with which this connection has prepared the statements whose types have changed.
	learned map[[16]byte]signature
}

// Closed implements server.ConnHandler.
func (c *conn) Closed() {}

// current returns the keyspace in use, or "".
func (c *conn) current() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.keyspace
}

func (c *conn) use(keyspace string) {
	c.mu.Lock()
	c.keyspace = keyspace
	c.mu.Unlock()
}

// Serve implements server.ConnHandler.
func (c *conn) Serve(r *server.Request) {
	k, ok := r.Scratch.(*call)
	if !ok || k.h != c.h { // a Request can be reused by another server in the same process
		k = newCall(c.h)
		r.Scratch = k
	}
	k.begin(c, r)
	if err := k.admit(); err != nil {
		k.finish(err)
		return
	}
	k.serve()
}

// serve handles the request from its beginning.
func (k *call) serve() {
	switch k.r.Opcode {
	case wire.OpExecute:
		k.serveExecute()
	case wire.OpQuery:
		k.serveQuery()
	case wire.OpPrepare:
		k.servePrepare()
	case wire.OpBatch:
		k.serveBatch()
	default:
		k.finish(cql.Protocolf("Unexpected message %v", k.r.Opcode))
	}
}

// statementOf returns the plan for a statement's text, and stores the text's literals in k.
func (h *Handler) statementOf(keyspace, text string, k *call) (*statement, error) {
	return h.statementAt(h.o.Backend.Schema(), keyspace, text, k)
}

// statementAt returns the plan of a text for the schema snap, and stores the text's literals in k. It first looks for a cached plan of the
// same shape, that is, of a text that differs only in its literals.
func (h *Handler) statementAt(snap *schema.Snapshot, keyspace, text string, k *call) (*statement, error) {
	k.key = append(append(k.key[:0], keyspace...), 0)
	shape, lits, shapeErr := parser.Shape(text, k.key, k.lits[:0], &k.tab)
	var st *statement
	var key string
	if shapeErr == nil {
		k.key, k.lits = shape, lits
		if st := getBytes(h.plans, shape); st != nil && st.plan.SchemaEpoch == snap.Epoch {
			k.literals(lits)
			return st, nil
		}
		key = string(shape)
		st = h.joinedBatch(snap, keyspace, text, k)
	} else if e, _ := wire.AsError(shapeErr); e.Code == cql.CodeOverloaded {
		return nil, shapeErr
	}
	if st == nil {
		var p *parser.Parsed
		var err error
		if st, p, err = h.compile(snap, keyspace, text, &k.tab); err != nil {
			return nil, err
		}
		k.literals(p.Literals)
		st.shared = shapeErr == nil && p.Shaped && st.plan.ShapeSafe
	}
	// The weight includes the length of the statement's text, because the plan's literals keep that text in memory.
	if weight := st.weigh(len(text), len(k.env.Literals)); st.shared && int64(weight) < h.o.PlanBytes {
		h.plans.put(key, st, weight)
	}
	return st, nil
}

// compile parses and plans a text.
func (h *Handler) compile(snap *schema.Snapshot, keyspace, text string, tab *ram.Tab) (*statement, *parser.Parsed, error) {
	if err := chargeText(tab, text); err != nil {
		return nil, nil, err
	}
	p, err := parser.ParseIn(h.o.Dialect, text)
	if err != nil {
		return nil, nil, h.withDialectAdvice(err, text)
	}
	env := h.env
	env.Memory = tab
	plan, err := planner.Prepare(snap, keyspace, p.Statement, p.Markers, env)
	if err != nil {
		return nil, nil, err
	}
	specs, err := chargeSpecs(tab, slices.Concat(plan.Result, plan.Markers))
	if err != nil {
		return nil, nil, err
	}
	st := newStatement(plan)
	st.specBytes, st.event, st.qualified = specs, eventOf(p.Statement, plan, keyspace), isQualified(p.Statement)
	st.selectsAll = selectsAll(p.Statement)
	return st, p, nil
}

// withDialectAdvice adds the advice to set cql_dialect to 6.0 to a syntax error, if the text is valid in that dialect.
func (h *Handler) withDialectAdvice(err error, text string) error {
	if e, _ := wire.AsError(err); h.o.Dialect != cql.Dialect6 && e.Code == cql.CodeSyntax {
		if _, again := parser.ParseIn(cql.Dialect6, text); again == nil {
			return cql.Syntaxf("%s. This statement needs cql_dialect: 6.0", e.Message)
		}
	}
	return err
}

// prepare creates the plan of a prepared statement, which keeps its literals.
func (h *Handler) prepare(snap *schema.Snapshot, keyspace, text string, tab *ram.Tab) (*statement, error) {
	st, p, err := h.compile(snap, keyspace, text, tab)
	if err != nil {
		return nil, err
	}
	st.text = text
	if !st.qualified {
		st.keyspace = keyspace
	}
	st.id = preparedID(keyspace, text, st.qualified)
	h.noteTypes(st)
	st.literals = sliceutil.Append(st.literals, p.Literals, func(l parser.Literal) string { return l.Text })
	return st, nil
}

// known returns the cached statement that Handler.prepare would create again, or nil.
func (h *Handler) known(snap *schema.Snapshot, keyspace, text string) *statement {
	// Only parsing tells whether the text names its keyspace, so both ids are tried.
	st := h.prepared.get(preparedID(keyspace, text, true))
	if keyspace != "" && (st == nil || !st.qualified) {
		st = h.prepared.get(preparedID(keyspace, text, false))
	}
	if st == nil || st.text != text || st.plan.SchemaEpoch != snap.Epoch || (!st.qualified && st.keyspace != keyspace) {
		return nil
	}
	if _, once := st.plan.Body.(*planner.SchemaPlan); once {
		return nil
	}
	return st
}

// This type remembers the prepared statement that a value of the type call has executed last. The statement can be used again without a
// cache lookup, as long as the cache has not removed or replaced any entry.
type recent struct {
	id    [16]byte
	st    *statement
	epoch uint64 // the cache's epoch, read before st was looked up
	uses  uint32
}

// byID returns a prepared statement. It creates a new plan if the schema has changed without invalidating the
// statement. The error is Unprepared if the client may know the statement with other types than it has now.
func (k *call) byID(id []byte) (*statement, error) {
	h := k.h
	if len(id) != 16 {
		return nil, cql.UnpreparedError(id)
	}
	key, last := [16]byte(id), &k.recent
	epoch := h.prepared.epoch.Load()
	st := last.st
	if st == nil || last.epoch != epoch || last.id != key {
		if st = h.prepared.get(key); st == nil {
			return nil, cql.UnpreparedError(id)
		}
	}
	// A DDL statement is planned again for every execution. A DDL plan computes values while it runs, and charges their memory to the
	// request that created the plan. So a later request cannot reuse the plan.
	_, once := st.plan.Body.(*planner.SchemaPlan)
	if snap := h.o.Backend.Schema(); once || st.plan.SchemaEpoch != snap.Epoch {
		h.histories.keep(key, st.history)
		if st.stale(snap) {
			h.prepared.remove(key)
			return nil, cql.UnpreparedError(id)
		}
		again, err := h.prepare(snap, st.keyspace, st.text, &k.tab)
		if err != nil && k.r.Account().Refused() {
			return nil, err
		} else if err != nil {
			h.prepared.remove(key)
			return nil, cql.UnpreparedError(id)
		}
		again.id = st.id
		st = again
		h.prepared.put(key, st, st.weigh(len(st.text), len(st.literals)))
	}
	if st.retyped() && !k.c.knowsTypes(st) {
		return nil, cql.UnpreparedError(id)
	}
	last.id, last.st, last.epoch = key, st, epoch
	if last.uses++; last.uses%touchEvery == 0 {
		h.prepared.used(key)
	}
	return st, nil
}
