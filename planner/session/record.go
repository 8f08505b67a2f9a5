package session

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/parser"
)

// Recording says how requests are recorded. The zero value records nothing.
type Recording struct {
	Audit   *audit.Log
	Queries *audit.QueryLog
	// TraceProbability is the share of requests that are traced although their clients have not asked for it.
	TraceProbability float64

	// wantsResults is true if a log or an interceptor must learn of each result.
	wantsResults bool
}

// Recording returns how requests are recorded.
func (h *Handler) Recording() Recording { return *h.recording.Load() }

// SetRecording changes how requests are recorded.
func (h *Handler) SetRecording(r Recording) {
	r.wantsResults = r.Audit != nil || r.Queries != nil || h.o.Interceptor != nil
	h.recording.Store(&r)
}

// AuditLogin records a login, which has failed unless err is nil.
func (h *Handler) AuditLogin(c *server.Conn, user string, err error) {
	l := h.recording.Load().Audit
	if l == nil {
		return
	}
	e := audit.Event{Type: "LOGIN_SUCCESS", Category: audit.Auth, Operation: "LOGIN SUCCESSFUL"}
	if err != nil {
		user, e = "null", audit.Event{Operation: "LOGIN FAILURE"}.Failed(err, cutAtPassword(err.Error()))
	}
	l.Add(l.Client(user, c.RemoteAddr()), time.Now(), l.Event(e))
}

// sampled decides at random, with the configured TraceProbability, whether to trace a request.
func (h *Handler) sampled() bool {
	p := h.recording.Load().TraceProbability
	return p > 0 && rand.Float64() < p
}

// reply sends a result. It records the request first, so that the logs have a client's requests in order.
func (k *call) reply(body []byte) {
	if k.counting.entry != nil {
		k.count(false)
	}
	if k.h.recording.Load().wantsResults && k.recordResult() {
		return
	}
	k.r.Reply(wire.OpResult, body)
}

// acknowledge is reply for a write whose answer the server holds back until k.unsynced is synced.
func (k *call) acknowledge() {
	entry, limit := k.counting.entry, k.h.timeouts().Write
	if entry != nil {
		k.count(false)
	}
	if k.h.recording.Load().wantsResults && k.recordResult() {
		return
	}
	if !k.deadline.IsZero() {
		limit = k.deadline.Sub(k.r.Arrived)
	} else if k.unsynced.Kind == cql.WriteCounter {
		limit = k.h.timeouts().Counter
	}
	k.r.Acknowledge(&k.unsynced, limit, entry)
}

// recordResult records a request that has succeeded. It returns true if a test has replaced the result with an error.
func (k *call) recordResult() (answered bool) {
	r := k.h.recording.Load()
	if r.Audit != nil {
		k.auditSuccess(r.Audit)
	}
	if r.Queries != nil && k.r.Opcode != wire.OpPrepare {
		k.logQuery(r.Queries)
	}
	return k.interception != nil && k.answeredByTest(nil)
}

func (k *call) void() { k.reply(wire.AppendVoid(k.r.Begin())) }

// shownText returns the text of k.st without passwords.
func (k *call) shownText() string {
	text := cmp.Or(k.queried, k.st.text)
	if k.st.event.Category == audit.DCL {
		return parser.HidePasswords(text)
	}
	return text
}

func (k *call) addEvent(l *audit.Log, event *audit.Part) {
	who := k.c.audited.Load()
	if !who.Of(l) {
		who = l.Client(cmp.Or(k.c.user, "anonymous"), k.c.c.RemoteAddr())
		k.c.audited.Store(who)
	}
	l.Add(who, k.r.Arrived, event)
}

// auditSuccess records a request that has succeeded. Source: org.apache.cassandra.audit.AuditLogManager.
func (k *call) auditSuccess(l *audit.Log) {
	if k.r.Opcode == wire.OpBatch {
		k.auditBatch(l)
		return
	}
	executed := k.r.Opcode == wire.OpExecute
	part := k.st.audited.Load()
	if !executed || !part.Of(l) {
		e := k.st.event
		e.Operation = k.shownText()
		if k.r.Opcode == wire.OpPrepare {
			e.Type, e.Category = "PREPARE_STATEMENT", audit.Prepare
		}
		// Log the event under an audited keyspace if there is one, so that an excluded keyspace cannot hide statements on other keyspaces.
		for _, t := range k.st.plan.InnerTables() {
			if e.Keyspace = t.Keyspace; l.Covers(e.Keyspace) {
				break
			}
		}
		if part = l.Event(k.inKeyspace(l, e)); executed && e.Keyspace != "" {
			k.st.audited.Store(part)
		}
	}
	k.addEvent(l, part)
}

// inKeyspace sets the keyspace of an audit event to the connection's current keyspace, if the event has none. It does so only if the audit
// log's filter includes that keyspace. Without this condition, a client could hide the event by first running USE on an excluded keyspace,
// as is possible in Cassandra.
func (k *call) inKeyspace(l *audit.Log, e audit.Event) audit.Event {
	if e.Keyspace == "" {
		if used := k.c.current(); l.Covers(used) {
			e.Keyspace = used
		}
	}
	return e
}

func (k *call) auditBatch(l *audit.Log) {
	id := k.h.o.Backend.TimeUUID().String()
	text := fmt.Sprintf("BatchId:[%s] - BATCH of [%d] statements", id, len(k.parts))
	k.addEvent(l, l.Event(k.inKeyspace(l, audit.Event{Type: "BATCH", Category: audit.DML, Batch: id, Operation: text})))
	for i, st := range k.parts {
		e := st.event
		e.Batch, e.Operation = id, cmp.Or(st.text, string(k.batch.Items[i].Text))
		k.addEvent(l, l.Event(e))
	}
}

// auditFailure records a request that has failed.
func (k *call) auditFailure(l *audit.Log, err error) {
	var e audit.Event
	switch {
	case k.r.Opcode == wire.OpBatch:
		e.Operation = fmt.Sprintf("BATCH of %d statements at consistency %s", len(k.batch.Items), k.batch.Consistency)
	case k.st == nil:
		e.Operation = cmp.Or(cutAtPassword(k.queried), "null")
	case k.r.Opcode == wire.OpExecute:
		e = k.st.event
		fallthrough
	default:
		e.Operation = k.shownText()
	}
	reason := cutAtPassword(err.Error())
	if x, _ := wire.AsError(err); x.Code == cql.CodeSyntax && (k.r.Opcode == wire.OpBatch || e.Operation != k.queried) {
		// A syntax error may quote the statement, including a password.
		reason = obscured
	}
	k.addEvent(l, l.Event(k.inKeyspace(l, e.Failed(err, reason))))
}

// logQuery adds a request that has succeeded to the full query log.
func (k *call) logQuery(l *audit.QueryLog) {
	r := audit.Request{At: k.r.Arrived, Version: k.r.Version, Opcode: k.r.Opcode, Category: audit.DML, Keyspace: k.space, Body: k.r.Body}
	if k.st != nil {
		r.Category = k.st.event.Category
	}
	switch {
	case r.Category == audit.DCL:
		q := wire.Query{Text: []byte(k.shownText()), QueryParams: wire.QueryParams{Consistency: k.opts.Consistency}}
		r.Opcode, r.Body = wire.OpQuery, q.Append(nil, r.Version)
	case r.Opcode == wire.OpExecute:
		r.Keyspace, r.Prepared = k.st.keyspace, []string{k.st.text}
	}
	for _, st := range k.parts {
		if st.text != "" {
			r.Keyspace, r.Prepared = cmp.Or(st.keyspace, r.Keyspace), append(r.Prepared, st.text)
		}
	}
	l.Add(&r)
}
