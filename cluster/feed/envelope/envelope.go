// Package envelope turns the rows of a change feed into the messages that consumers get. docs/feeds.md describes the messages. The package
// is pure.
package envelope

import (
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// These are the values of a feed's option "envelope".
const (
	JSON     = "json"
	Debezium = "debezium"
	Row      = "row"
)

// Op says what a message tells.
type Op string

// These are the kinds of messages.
const (
	Scanned   Op = "r"
	Updated   Op = "u"
	Deleted   Op = "d"
	Range     Op = "m"
	Truncated Op = "t"
	Resolved  Op = "resolved"
)

// Change is what a message is made of.
type Change struct {
	Op    Op
	Table *schema.Table
	// Key is the partition key. It is nil for a truncation.
	Key []byte
	// Static is true if the change concerns the static columns.
	Static bool
	// Row has the clustering, and the live cells unless the row is deleted. It is nil for a range and for a truncation.
	Row   *row.Row
	Slice row.Slice
}

// Message is a message for a sink.
type Message struct {
	Op    Op
	Topic string
	// Partition is the partition key. It is nil for a message that goes to each partition of a topic.
	Partition []byte
	// Key and Value are JSON. Value is nil for a deleted row in the envelope Row.
	Key, Value []byte
	// Tombstone asks Kafka for a second record without a value, so that a compacted topic forgets the key.
	Tombstone bool
	// Covers lists the topics for which a mark speaks.
	Covers []string
}

// Encoder makes the messages of one term of a feed, and numbers them. It is not safe for concurrent use.
type Encoder struct {
	Feed, Envelope string
	Term           uint64
	// Seq is the number of the last message.
	Seq uint64

	shapes map[shapeKey]*shape
}

type shapeKey struct {
	table  schema.UUID
	static bool
}

// shape holds what all messages of one topic have in common.
type shape struct {
	table        *schema.Table
	topic        string
	key, columns []*schema.Column
	// keySchema and valueSchema are set only for Debezium.
	keySchema, valueSchema []byte
}

// Topics returns the topics of a table: that of its rows, and that of its static columns if it has any.
func (e *Encoder) Topics(t *schema.Table) []string {
	if len(t.Static) == 0 {
		return []string{e.shapeOf(t, false).topic}
	}
	return []string{e.shapeOf(t, false).topic, e.shapeOf(t, true).topic}
}

func (e *Encoder) shapeOf(t *schema.Table, static bool) *shape {
	at := shapeKey{t.ID, static}
	if s := e.shapes[at]; s != nil && s.table == t {
		return s
	}
	s := &shape{table: t, topic: e.Feed + "." + t.Keyspace + "." + t.Name, key: slices.Concat(t.PartitionKey, t.Clustering)}
	if s.columns = slices.Concat(s.key, t.Regular); static {
		s.topic, s.key, s.columns = s.topic+".static", t.PartitionKey, slices.Concat(t.PartitionKey, t.Static)
	}
	if e.Envelope == Debezium {
		s.keySchema, s.valueSchema = connectSchemas(s)
	}
	if e.shapes == nil {
		e.shapes = map[shapeKey]*shape{}
	}
	e.shapes[at] = s
	return s
}

// Encode returns the message of a change. The envelope Row has no message for a range or a truncation.
func (e *Encoder) Encode(c *Change) Message {
	s := e.shapeOf(c.Table, c.Static)
	e.Seq++
	m := Message{Op: c.Op, Topic: s.topic, Partition: c.Key, Tombstone: c.Op == Deleted && e.Envelope == Debezium}
	if c.Row == nil {
		m.Key = rangeKey(c)
	} else if e.Envelope == Debezium {
		m.Key = withSchema(s.keySchema, appendRow(nil, c, s.key, appendConnect))
	} else {
		m.Key = appendRow(nil, c, s.key, appendKey)
	}
	switch {
	case e.Envelope == Debezium:
		m.Value = withSchema(s.valueSchema, e.appendEnvelope(nil, c, s, appendConnect))
		if c.Row == nil {
			m.Key = withSchema([]byte(`{"type":"string"}`), types.AppendJSONString(nil, string(m.Key)))
		}
	case e.Envelope == JSON:
		m.Value = e.appendEnvelope(nil, c, s, appendValue)
	case c.Op != Deleted:
		m.Value = appendRow(nil, c, s.columns, appendValue)
	}
	return m
}

// rangeKey returns the key of a range or a truncation. It differs from the keys of all rows, so that a compacted topic keeps those.
func rangeKey(c *Change) []byte {
	b := append([]byte(`["`), c.Op[0], '"')
	if c.Op == Range {
		b = appendRow(append(b, ','), c, c.Table.PartitionKey, appendKey)
		b = appendRange(append(b, ','), c, appendKey)
	}
	return append(b, ']')
}

func (e *Encoder) appendEnvelope(b []byte, c *Change, s *shape, value valueFormat) []byte {
	b = append(append(append(b, `{"op":"`...), c.Op...), `","before":`...)
	switch c.Op {
	case Deleted:
		b = append(appendRow(b, c, s.key, value), `,"after":null`...)
	case Range:
		b = append(appendRow(b, c, c.Table.PartitionKey, value), `,"after":null,"range":`...)
		if e.Envelope == Debezium { // a schema would need a type for each length of a bound
			b = types.AppendJSONString(b, string(appendRange(nil, c, appendKey)))
		} else {
			b = appendRange(b, c, value)
		}
	case Truncated:
		b = append(b, `null,"after":null`...)
	default:
		b = appendRow(append(b, `null,"after":`...), c, s.columns, value)
	}
	b = types.AppendJSONString(append(b, `,"source":{"keyspace":`...), c.Table.Keyspace)
	b = e.appendPlace(append(types.AppendJSONString(append(b, `,"table":`...), c.Table.Name), ','))
	if c.Static {
		b = append(b, `,"static":true`...)
	}
	if at := firstExpiry(c); at != row.NoLocal {
		b = strconv.AppendInt(append(b, `,"expires":`...), at, 10)
	}
	return append(b, "}}"...)
}

func (e *Encoder) appendPlace(b []byte) []byte {
	b = strconv.AppendUint(append(b, `"term":`...), e.Term, 10)
	return strconv.AppendUint(append(b, `,"seq":`...), e.Seq, 10)
}

// firstExpiry returns when the first part of a live row expires, in Unix seconds, or row.NoLocal.
func firstExpiry(c *Change) int64 {
	at := row.NoLocal
	if c.Op != Updated && c.Op != Scanned {
		return at
	}
	if c.Row.Liveness.TTL > 0 {
		at = c.Row.Liveness.Expiry
	}
	for i := range c.Row.Cells {
		at = min(at, c.Row.Cells[i].Local)
	}
	return at
}

// appendRow appends an object with the given columns of a change.
func appendRow(b []byte, c *Change, columns []*schema.Column, value valueFormat) []byte {
	b = append(b, '{')
	for i, column := range columns {
		if i > 0 {
			b = append(b, ',')
		}
		var v []byte
		switch column.Kind {
		case schema.PartitionKey:
			v = request.KeyComponent(c.Table, c.Key, column.Position)
		case schema.Clustering:
			v = c.Row.Clustering[column.Position]
		default:
			v = valueOf(column, c.Row)
		}
		b = value(append(types.AppendJSONString(b, column.Name), ':'), column.Type, v)
	}
	return append(b, '}')
}

// appendRange appends the bounds of a range. Each has the first clustering columns, in the order in which the table stores its rows.
func appendRange(b []byte, c *Change, value valueFormat) []byte {
	for i, bound := range []row.Bound{c.Slice.Start, c.Slice.End} {
		b = append(b, []string{`{"start":{"key":`, `,"end":{"key":`}[i]...)
		b = appendRow(b, &Change{Row: &row.Row{Clustering: bound.Values}}, c.Table.Clustering[:len(bound.Values)], value)
		b = append(strconv.AppendBool(append(b, `,"inclusive":`...), bound.Inclusive || len(bound.Values) == 0), '}')
	}
	return append(b, '}')
}

// Mark returns a resolved mark for the given tables.
func (e *Encoder) Mark(at time.Time, level string, tables []*schema.Table) Message {
	e.Seq++
	m := Message{Op: Resolved, Topic: e.Feed + ".resolved", Key: []byte(`["resolved"]`)}
	m.Value = at.UTC().AppendFormat([]byte(`{"op":"resolved","resolved":"`), "2006-01-02T15:04:05.000000Z")
	m.Value = append(e.appendPlace(append(m.Value, `","level":"`+level+`","source":{`...)), "}}"...)
	for _, t := range tables {
		m.Covers = append(m.Covers, e.Topics(t)...)
	}
	return m
}
