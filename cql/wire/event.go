package wire

import (
	"net/netip"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// EventType is a kind of event that clients can register for, or a set of several kinds as bits.
type EventType uint8

// The kinds of events. Cassandra also defines TRACE_COMPLETE, but never sends it.
const (
	TopologyChange EventType = 1 << iota
	StatusChange
	SchemaChange
	TraceComplete
)

var eventNames = map[EventType]string{
	TopologyChange: "TOPOLOGY_CHANGE", StatusChange: "STATUS_CHANGE", SchemaChange: "SCHEMA_CHANGE", TraceComplete: "TRACE_COMPLETE",
}

// String returns the protocol's name of a single kind.
func (t EventType) String() string { return eventNames[t] }

// The values of Event.Change and Event.Target.
const (
	NewNode     = "NEW_NODE"
	RemovedNode = "REMOVED_NODE"
	MovedNode   = "MOVED_NODE"
	NodeUp      = "UP"
	NodeDown    = "DOWN"

	Created = "CREATED"
	Updated = "UPDATED"
	Dropped = "DROPPED"

	TargetKeyspace  = "KEYSPACE"
	TargetTable     = "TABLE"
	TargetType      = "TYPE"
	TargetFunction  = "FUNCTION"
	TargetAggregate = "AGGREGATE"
)

// Event is an EVENT message. An Event of the type SchemaChange also serves as the result of a DDL statement.
type Event struct {
	Type   EventType
	Change string
	// Address is the node's address and port for clients, in a TopologyChange or StatusChange.
	Address netip.AddrPort
	// Target, Keyspace, Name and ArgTypes are set in a SchemaChange. Name is empty if the target is a KEYSPACE. ArgTypes holds the CQL
	// argument types of a FUNCTION or AGGREGATE.
	Target, Keyspace, Name string
	ArgTypes               []string
}

// AppendEvent appends the body of an EVENT.
func AppendEvent(dst []byte, v cql.Version, e *Event) []byte {
	dst = AppendString(dst, e.Type.String())
	if e.Type == SchemaChange {
		return appendSchemaChange(dst, v, e)
	}
	return AppendInet(AppendString(dst, e.Change), e.Address)
}

// appendSchemaChange appends the description of a schema change, which is the same in an EVENT and in a RESULT. v3 does not know
// functions. So for a change of a function, v3 clients get an update of the keyspace, followed by an empty name. Source:
// Event.SchemaChange.serializeEvent.
func appendSchemaChange(dst []byte, v cql.Version, e *Event) []byte {
	function := e.Target == TargetFunction || e.Target == TargetAggregate
	if function && v < cql.V4 {
		return AppendString(AppendString(AppendString(AppendString(dst, Updated), TargetKeyspace), e.Keyspace), "")
	}
	dst = AppendString(AppendString(AppendString(dst, e.Change), e.Target), e.Keyspace)
	if e.Target != TargetKeyspace {
		dst = AppendString(dst, e.Name)
	}
	if function {
		dst = AppendStringList(dst, e.ArgTypes)
	}
	return dst
}

func readSchemaChange(r *Reader, e *Event) {
	e.Change, e.Target, e.Keyspace = r.String(), r.String(), r.String()
	if e.Target != TargetKeyspace {
		e.Name = r.String()
	}
	if e.Target == TargetFunction || e.Target == TargetAggregate {
		e.ArgTypes = r.StringList()
	}
}

func readEventType(r *Reader) EventType {
	name := r.StringBytes()
	for t, n := range eventNames {
		if strings.EqualFold(n, string(name)) {
			return t
		}
	}
	r.Fail(cql.Protocolf("Invalid value '%s' for Type", name))
	return 0
}

// DecodeRegister decodes the body of a REGISTER and returns the set of event kinds.
func DecodeRegister(body []byte) (EventType, error) {
	r := NewReader(body)
	var set EventType
	for range r.count(2, shortStringText) {
		set |= readEventType(&r)
		if r.err != nil {
			return 0, r.Err()
		}
	}
	return set, r.Err()
}
