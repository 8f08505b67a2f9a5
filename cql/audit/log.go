package audit

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
)

// The categories of events.
const (
	Query   = "QUERY"
	DML     = "DML"
	DDL     = "DDL"
	DCL     = "DCL"
	Other   = "OTHER"
	Auth    = "AUTH"
	Error   = "ERROR"
	Prepare = "PREPARE"
	// Transaction is the category that Cassandra 6.0 adds for transactions.
	Transaction = "TRANSACTION"
)

// Event is something that a client did. Operation must not contain a password.
type Event struct{ Type, Category, Batch, Keyspace, Scope, Operation string }

// Failed returns the event for a request that ended with the error err. The parameter "reason" is the part of the error's text that is
// safe to log.
func (e Event) Failed(err error, reason string) Event {
	e.Type, e.Category, e.Operation = "REQUEST_FAILURE", Error, e.Operation+"; "+reason
	if x, ok := errors.AsType[*cql.Error](err); ok {
		switch x.Code {
		case cql.CodeUnauthorized:
			e.Type, e.Category = "UNAUTHORIZED_ATTEMPT", Auth
		case cql.CodeCredentials:
			e.Type, e.Category = "LOGIN_ERROR", Auth
		}
	}
	return e
}

// Log is an audit log. It is safe for concurrent use.
type Log struct {
	*queue
	host                         netip.AddrPort
	json, off                    bool
	keyspaces, categories, users filter

	// These fields cache the timestamp of the latest record: "millis" as a number, and "digits" as decimal text. The queue's mutex guards
	// both.
	millis int64
	digits []byte
}

type filter struct{ included, excluded []string }

func (f *filter) passes(s string) bool {
	return !slices.Contains(f.excluded, s) && (f.included == nil || slices.Contains(f.included, s))
}

// Open starts an audit log. If the option logger is FileAuditLogger, the log has lines in Cassandra's format. If it is BinAuditLogger, the
// log has one JSON object per line.
func Open(o Options, env Env) (l *Log, err error) {
	by := func(what string) filter { return filter{split(o["included_"+what]), split(o["excluded_"+what])} }
	l = &Log{
		host: env.Host, json: o["logger"] == "BinAuditLogger", off: o["logger"] == "NoOpAuditLogger",
		keyspaces: by("keyspaces"), categories: by("categories"), users: by("users"),
	}
	f := &files{env: env, o: o, dir: o["audit_logs_dir"], prefix: auditPrefix, suffix: ".log"}
	if l.json {
		f.suffix = ".jsonl"
	}
	if f.dir == "" {
		return nil, errors.New("a node in memory needs audit_logging_options.audit_logs_dir")
	}
	if l.queue, err = f.start(); err != nil {
		return nil, err
	}
	return l, nil
}

// Covers reports whether the log's keyspace filter admits the events of the given keyspace.
func (l *Log) Covers(keyspace string) bool { return l.keyspaces.passes(keyspace) }

// Part is one half of an encoded audit record: it describes either the client or the event. A Part can be cached and used again with the
// same Log.
type Part struct {
	log  *Log
	text []byte // nil if a filter excludes it
}

// Of reports whether p was encoded by l, and so can be used with l. p may be nil.
func (p *Part) Of(l *Log) bool { return p != nil && p.log == l }

// Client encodes the user and the address of a client for audit records.
func (l *Log) Client(user string, from netip.AddrPort) *Part {
	if l.off || !l.users.passes(user) {
		return &Part{log: l}
	}
	if !from.IsValid() { // a client in this process
		from = netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
	}
	b := l.field(nil, "user", user)
	if l.json {
		return &Part{l, fmt.Appendf(nil, `{%s,"host":%q,"source":%q,"port":%d,"timestamp":`, b[1:], l.host, from.Addr(), from.Port())}
	}
	return &Part{l, fmt.Appendf(b[1:], "|host:/%s|source:/%s|port:%d|timestamp:", l.host, from.Addr(), from.Port())}
}

// Event encodes an event.
func (l *Log) Event(e Event) *Part {
	if l.off || !l.keyspaces.passes(e.Keyspace) || !l.categories.passes(e.Category) {
		return &Part{log: l}
	}
	b := make([]byte, 0, 128+len(e.Operation))
	for _, f := range [...][2]string{
		{"type", e.Type}, {"category", e.Category}, {"batch", e.Batch}, {"ks", e.Keyspace}, {"scope", e.Scope}, {"operation", e.Operation},
	} {
		if f[1] != "" {
			b = l.field(b, f[0], f[1])
		}
	}
	if l.json {
		b = append(b, '}')
	}
	return &Part{l, append(b, '\n')}
}

// field appends a separator and one named field of a record. In the text format, the separator is escaped in every field except the
// operation, which comes last.
func (l *Log) field(b []byte, name, value string) []byte {
	if !l.json {
		if name != "operation" {
			value = strings.ReplaceAll(value, "|", `\x7c`)
		}
		return append(append(append(append(b, '|'), name...), ':'), oneLine(value)...)
	}
	b = append(append(append(b, `,"`...), name...), `":`...)
	if strings.ContainsFunc(value, func(r rune) bool { return r == '"' || r == '\\' || unprintable(r) }) {
		quoted, _ := json.Marshal(value) // a string cannot fail
		return append(b, quoted...)
	}
	return append(append(append(b, '"'), value...), '"')
}

// Add records an event of a client.
func (l *Log) Add(client *Part, at time.Time, event *Part) {
	if client.text == nil || event.text == nil || !l.begin() {
		return
	}
	if ms := at.UnixMilli(); ms != l.millis {
		l.millis, l.digits = ms, strconv.AppendInt(l.digits[:0], ms, 10)
	}
	l.buf = append(append(append(l.buf, client.text...), l.digits...), event.text...)
	l.end()
}
