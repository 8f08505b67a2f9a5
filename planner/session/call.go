package session

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// call handles one request. The server keeps it in the Request's Scratch and reuses it for later messages. Only one goroutine may use it
// at a time.
type call struct {
	h *Handler
	c *conn
	r *server.Request

	query   wire.Query
	execute wire.Execute
	batch   wire.Batch
	env     planner.Env
	opts    exec.Options
	values  []planner.Value
	items   []exec.BatchItem
	// envs[i] is the environment of items[i].
	envs []planner.Env
	lits []parser.Literal
	// texts holds the text of each literal in k.lits. This slice never shares memory with the literals of a prepared statement, because
	// other requests use those literals too.
	texts []string
	// This buffer holds the key for the plan cache: the keyspace, a zero byte, and the statement's text without its literals.
	key      []byte
	queried  string // the text of a QUERY or PREPARE
	recent   recent
	out      sink
	brief    brief
	trace    Trace
	guard    guardrail.Guard
	traced   bool
	discreet bool // the trace must not show values
	// deadline is the time at which the statement's USING TIMEOUT expires, or zero if there is no such timeout.
	deadline time.Time
	// running is the plan of the statement or batch that is being executed.
	running *planner.Plan
	// tab tracks the memory that is charged for the request's body, its plan and its computed values.
	tab ram.Tab
	// This flag is true once the request has left the connection's goroutine; see call.move.
	moved bool

	// unsynced is what a plain write still has to wait for when it has been applied.
	unsynced unsynced.Write

	counting counting
	// dice is the state of the random numbers that choose the sampled calls.
	dice uint32

	// These fields are for the logs. st is the statement, once it is known. The field "parts" holds the statements of a BATCH, and the
	// field "space" is the keyspace in use.
	st    *statement
	parts []*statement
	space string

	// interception is nil unless the handler has an Interceptor.
	interception *interception
}

func newCall(h *Handler) *call {
	k := &call{h: h, dice: rand.Uint32(), brief: brief{Context: context.Background()}}
	k.env = h.node
	k.env.Memory, k.env.Overdue = &k.tab, k.overdue
	return k
}

func (k *call) begin(c *conn, r *server.Request) {
	k.c, k.r, k.trace, k.moved, k.counting.entry = c, r, nil, false, nil
	k.unsynced.Sync = nil
	k.discreet, k.deadline, k.env.Unmask = false, time.Time{}, false
	k.beginGuard()
	k.traced = r.Tracing() || k.h.sampled()
	k.out.reset(k)
}

// finish sends err, if there is one, and resets k.
func (k *call) finish(err error) {
	if err != nil {
		if !k.r.Effect.Possible() && k.retry(err) {
			return
		}
		err = planner.GuardAdvice(k.env.Guard, err)
		k.sendViolations()
		if k.traced {
			k.event("Request failed: " + k.tracedError(err))
		}
		k.endTrace()
		if l := k.h.recording.Load().Audit; l != nil {
			k.auditFailure(l, err)
		}
		if k.interception == nil || !k.answeredByTest(err) {
			k.r.ErrorOf(k.countFailedCall(err), err)
		}
	}
	k.endTrace()
	k.drop()
}

// maxKept bounds the buffers that an idle call keeps, in bytes.
const maxKept = 256 << 10

// drop releases everything that k holds for its request, so that an idle call does not keep a connection's memory.
func (k *call) drop() {
	k.c, k.r, k.trace, k.opts.Task, k.opts.Effect = nil, nil, nil, nil, nil
	k.query.Text, k.execute.ID, k.execute.ResultMetadataID = nil, nil, nil
	for _, p := range []*wire.QueryParams{&k.query.QueryParams, &k.execute.QueryParams} {
		clear(p.Values)
		p.PagingState = nil
	}
	clear(k.values)
	clear(k.batch.Items)
	clear(k.items)
	clear(k.envs)
	k.items, k.envs = k.items[:0], k.envs[:0]
	clear(k.texts)
	clear(k.lits)
	clear(k.parts)
	k.queried, k.st, k.running, k.parts = "", nil, nil, k.parts[:0]
	k.env.Values, k.env.Literals, k.opts.PagingState, k.opts.Cores, k.env.Calls = nil, nil, nil, nil, nil
	k.env.Unmasked, k.env.Referenced, k.env.Cost = nil, nil, nil
	k.out = sink{}
	if cap(k.key) > maxKept || cap(k.lits)+cap(k.values)+2*cap(k.batch.Items) > maxKept/boundBytes {
		k.key, k.lits, k.texts, k.values, k.parts, k.batch = nil, nil, nil, nil, nil, wire.Batch{}
		k.items, k.envs = nil, nil
	}
}

// endTrace writes the request's trace, if there is one. Call it before the answer is sent, because the client looks up the trace as soon
// as it has the answer.
func (k *call) endTrace() {
	if k.trace != nil {
		k.trace.End()
		k.trace = nil
	}
}

// run executes the statement st. A statement that may block runs in another goroutine, and any other statement runs directly.
func (k *call) run(st *statement, prepared bool, p *wire.QueryParams) {
	e := st.entry.Load()
	if !e.Serves(k.c.role) {
		e = k.findEntry(st)
	}
	k.countAs(e, prepared)
	if st.plan.Timeout != nil {
		timeout, err := st.plan.TimeoutOf(&k.env)
		if err != nil {
			k.finish(err)
			return
		}
		if timeout > 0 {
			k.deadline = k.r.Arrived.Add(timeout)
		}
	}
	k.takeTimestamp(st)
	switch {
	case k.r.Abandoned() && st.onlyReads():
		k.finish(context.Canceled)
	case k.interception != nil && k.intercepted(st):
	case k.triesSearch(st, p.Consistency) && k.answeredSearch(st, prepared, p):
	case k.h.heavy(st) || st.large.has(k.c):
		k.move(k.watch(st, p.Consistency), func() { k.finish(k.answerLarge(st, prepared, p)) })
	case k.h.waits(st) || k.h.cold(st) || st.updatesViews() || k.h.o.SyncsWrites && st.readsSynced(p.Consistency):
		k.move(k.watch(st, p.Consistency), func() {
			err := k.answerSmall(st, prepared, p)
			if errors.Is(err, errTooLong) {
				err = k.answerLarge(st, prepared, p)
			}
			k.finish(err)
		})
	default:
		if st.readsData() {
			k.r.MayStall()
		}
		err := k.answerSmall(st, prepared, p)
		if errors.Is(err, errTooLong) {
			k.move(k.watch(st, p.Consistency), func() { k.finish(k.answerLarge(st, prepared, p)) })
			return
		}
		k.finish(err)
	}
}

// literals copies a statement's literals for the execution.
func (k *call) literals(lits []parser.Literal) {
	k.texts = k.texts[:0]
	for _, l := range lits {
		k.texts = append(k.texts, l.Text)
	}
	k.env.Literals = k.texts
}

// bind arranges a request's bound values in the order of the statement's bind markers. Source: QueryOptions.OptionsWithNames.
func (k *call) bind(st *statement, p *wire.QueryParams, wrongCount func(markers, values int) *cql.Error) error {
	markers := st.plan.Markers
	k.values = k.values[:0]
	if len(p.Names) > 0 {
		for _, m := range markers {
			for i, name := range p.Names {
				if name == m.Name {
					k.values = append(k.values, planner.Value{Bytes: p.Values[i].Bytes, Unset: p.Values[i].Unset})
					break
				}
			}
		}
	} else {
		k.values = appendValues(k.values, p.Values)
	}
	if len(k.values) != len(markers) {
		return wrongCount(len(markers), len(k.values))
	}
	k.env.Values = k.values
	return nil
}

func appendValues(dst []planner.Value, src []wire.Value) []planner.Value {
	for _, v := range src {
		dst = append(dst, planner.Value{Bytes: v.Bytes, Unset: v.Unset})
	}
	return dst
}

// errNodeLocal is the error for every statement with NODE_LOCAL. Source: QueryProcessor, ConsistencyLevel.NODE_LOCAL.
var errNodeLocal = cql.Invalidf("NODE_LOCAL consistency level is highly dangerous and should be used only for debugging purposes")

// allowed returns an error if the client's role lacks a permission, or if the operation is forbidden for everyone.
func (k *call) allowed(ctx context.Context, plan *planner.Plan) error {
	level, err := k.h.o.Access.Admit(ctx, k.c.user, k.c.c.RemoteAddr().Addr())
	if err != nil {
		return err
	}
	k.applyLevel(level, plan)
	if err := k.h.o.Access.Check(ctx, k.c.c.User(), plan); err != nil {
		return err
	}
	if m := plan.Masks; m != nil {
		if k.env.Unmask, err = k.h.o.Access.Unmask(ctx, k.c.c.User(), m.Table, m.Tested); err != nil {
			return err
		}
	}
	if _, reads := plan.Body.(*planner.SelectPlan); reads && k.h.env.Masking != planner.MaskingOff {
		if err := k.h.o.Access.CheckMaskedRead(ctx, k.c.user, plan.Table); err != nil {
			return err
		}
	}
	if k.opts.Consistency == cql.NodeLocal {
		return errNodeLocal
	}
	k.guardAnonymous(plan)
	return plan.Guard(k.env.Guard)
}

// options sets the execution options from a request's parameters.
func (k *call) options(p *wire.QueryParams) {
	now := k.r.Arrived
	if clock := k.h.o.Clock; clock != nil {
		now, k.env.DeletedAt = clock(now)
	}
	k.env.Now, k.env.NowMillis, k.env.Version = now.Unix(), now.UnixMilli(), k.r.Version
	if p.Has(wire.FlagNow) {
		k.env.Now, k.env.DeletedAt = int64(p.NowInSeconds), 0
	}
	k.opts = exec.Options{
		Consistency: p.Consistency, Serial: p.SerialConsistency, PageSize: int(p.PageSize), PagingState: p.PagingState,
		Timestamp: p.Timestamp, HasTimestamp: p.Has(wire.FlagTimestamp), Now: now.UnixMicro(), FixedNow: p.Has(wire.FlagNow), ReadLimits: k.h.o.ReadLimits,
		Deadline: k, Effect: &k.r.Effect, Unsynced: &k.unsynced,
	}
}

// keyspace returns the keyspace for unqualified names in a request.
func (k *call) keyspace(p *wire.QueryParams) (string, error) {
	if p.Keyspace == "" {
		k.space = k.c.current()
		return k.space, nil
	}
	if k.h.o.Backend.Schema().Keyspaces.At(p.Keyspace) == nil {
		return "", cql.Invalidf("Keyspace '%s' does not exist", p.Keyspace)
	}
	k.space = p.Keyspace
	return k.space, nil
}

// begun starts a trace if the request is traced.
func (k *call) begun(request string, p *wire.QueryParams, parameters map[string]string) {
	if !k.traced || k.h.o.Trace == nil || k.trace != nil { // a request that starts again keeps its trace
		return
	}
	if p != nil {
		parameters["consistency_level"] = p.Consistency.String()
		parameters["serial_consistency_level"] = p.SerialConsistency.String()
		if p.PageSize > 0 {
			parameters["page_size"] = strconv.Itoa(int(p.PageSize))
		}
	}
	k.trace = k.h.o.Trace(TraceStart{Client: k.c.c.RemoteAddr().Addr().String(), Request: request, Parameters: parameters})
	if k.r.Tracing() {
		k.r.SetTracingID(k.trace.ID())
	}
}

// event adds a line to the trace, if there is one.
func (k *call) event(activity string) {
	if k.trace != nil {
		k.trace.Event(activity)
	}
}

// serveQuery handles QUERY. Every serve function ends with a call of finish, either directly or later by another
// goroutine.
func (k *call) serveQuery() {
	p := &k.query.QueryParams
	if err := k.query.Decode(k.r.Body, k.r.Version); err != nil {
		k.finish(err)
		return
	}
	text := string(k.query.Text)
	k.queried = text
	if k.traced {
		shown := k.tracedText(text)
		k.begun("Execute CQL3 query", p, map[string]string{"query": shown})
		k.event("Parsing " + shown)
	}
	st, err := k.plan(p, text)
	if k.st = st; err == nil {
		err = k.bind(st, p, func(int, int) *cql.Error { return cql.Invalidf("Invalid amount of bind variables") })
	}
	if err != nil {
		k.finish(err)
		return
	}
	k.options(p)
	k.h.counters.regular.Add(1)
	k.run(st, false, p)
}

func (k *call) plan(p *wire.QueryParams, text string) (*statement, error) {
	ks, err := k.keyspace(p)
	if err != nil {
		return nil, err
	}
	k.event("Preparing statement")
	return k.h.statementOf(ks, text, k)
}

// serveExecute handles EXECUTE.
func (k *call) serveExecute() {
	p := &k.execute.QueryParams
	if err := k.execute.Decode(k.r.Body, k.r.Version); err != nil {
		k.finish(err)
		return
	}
	st, err := k.byID(k.execute.ID)
	if k.st = st; err == nil {
		err = k.bind(st, p, func(markers, values int) *cql.Error {
			return cql.Invalidf("there were %d markers(?) in CQL but %d bound variables", markers, values)
		})
	}
	if err != nil {
		k.finish(err)
		return
	}
	k.options(p)
	if k.traced {
		k.begun("Execute CQL3 prepared query", p, k.traceBound(st))
	}
	if st.ambiguous() {
		if used := k.c.current(); p.Keyspace == "" && used != st.keyspace {
			k.c.warnUse(k.r, used, st, false)
		}
	}
	if k.r.Version < cql.V5 && !k.c.knowsResult(st) {
		p.Flags &^= wire.FlagSkipMetadata
	}
	k.h.counters.executed.Add(1)
	k.env.Literals = st.literals
	k.run(st, true, p)
}

// traceBound returns a prepared statement's parameters as shown in a trace.
func (k *call) traceBound(st *statement) map[string]string {
	m := map[string]string{"query": k.tracedText(st.text)}
	for i, v := range k.values {
		text := "null"
		if v.Unset {
			text = "unset"
		} else if k.discreet || v.Bytes != nil && k.tab.Take(2*st.plan.Markers[i].Type.Measure(v.Bytes).JSON) != nil {
			text = "..."
		} else if v.Bytes != nil {
			text = string(st.plan.Markers[i].Type.AppendCQL(nil, v.Bytes))
		}
		m["bound_var_"+strconv.Itoa(i)+"_"+st.plan.Markers[i].Name] = text
	}
	return m
}

// servePrepare handles PREPARE.
func (k *call) servePrepare() {
	var p wire.Prepare
	if err := p.Decode(k.r.Body, k.r.Version); err != nil {
		k.finish(err)
		return
	}
	text := string(p.Text)
	k.queried = text
	if k.traced {
		k.begun("Preparing CQL3 query", nil, map[string]string{"query": k.tracedText(text)})
	}
	ks, err := k.keyspace(&wire.QueryParams{Keyspace: p.Keyspace})
	if err != nil {
		k.finish(err)
		return
	}
	snap := k.h.o.Backend.Schema()
	st := k.h.known(snap, ks, text)
	known := st != nil
	if !known {
		st, err = k.h.prepare(snap, ks, text, &k.tab)
	}
	if k.st = st; err == nil {
		err = st.plan.Guard(k.env.Guard)
	}
	if err != nil {
		k.finish(err)
		return
	}
	if known {
		k.h.prepared.used(st.id)
		k.h.histories.keep(st.id, st.history)
	} else {
		k.remember(st, ks, p.Keyspace != "")
	}
	k.c.learnTypes(st)
	answer := wire.Prepared{
		ID: st.id[:], ResultMetadataID: st.resultID, Variables: st.variables, PartitionKey: st.plan.PKIndexes, Result: st.result,
	}
	k.reply(wire.AppendPrepared(k.r.Begin(), k.r.Version, &answer))
	k.finish(nil)
}

// remember caches a statement that was just prepared. The other parameters are those of conn.warnUse.
func (k *call) remember(st *statement, used string, own bool) {
	if st.ambiguous() && k.h.prepared.get(st.id) == nil {
		k.c.warnUse(k.r, used, st, own)
	}
	if k.h.prepared.put(st.id, st, st.weigh(len(st.text), len(st.literals))) {
		k.h.overflow.Do(func() {
			k.h.o.Log.Warn("The cache of prepared statements is full, so clients have to prepare statements again. Bind values instead of "+
				"writing them into statements, or raise prepared_statements_cache_size", slog.Int64("cache_mib", k.h.o.PreparedBytes>>20))
		})
	}
}

// warnUse warns the client that a prepared statement depends on USE, because the statement names a table without its keyspace. Each
// connection gets this warning once. The parameter "own" is true if the request itself names a keyspace. Such a request always gets the
// warning, because Cassandra handles the request as if it came from a new connection. Source: ClientState.cloneWithKeyspaceIfSet.
func (c *conn) warnUse(r *server.Request, used string, st *statement, own bool) {
	c.mu.Lock()
	warn := own || !c.warned
	c.warned = c.warned || !own
	c.mu.Unlock()
	if warn {
		r.AddWarning(useWarning(used, st))
	}
}
