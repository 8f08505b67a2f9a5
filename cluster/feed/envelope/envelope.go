// Package envelope turns the rows of a change feed into the messages that consumers get. docs/feeds.md describes the messages. The package
// is pure.
package envelope

import (
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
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
	// Written is the timestamp of the newest write or deletion that the row has had, or nil if the replicas have none.
	Written *int64
}

// Message is a message for a sink.
type Message struct {
	Op    Op
	Topic string
	Seq   uint64
	// Partition is the partition key. It is nil for a message that goes to each partition of a topic.
	Partition []byte
	// Key and Value are JSON. Value is nil for a deleted row in the envelope Row.
	Key, Value []byte
	// Tombstone asks Kafka for a second record without a value, so that a compacted topic forgets the key.
	Tombstone bool
	// Ambiguous says that another message about the same row may have another key, or that another row may have this key.
	Ambiguous bool
	// Covers lists the topics for which a mark speaks.
	Covers []string
}

// Encoder makes the messages of one term of a feed, and numbers them. It is not safe for concurrent use.
type Encoder struct {
	// Stem is what the names of all topics begin with, and Cluster is the id of the cluster.
	Stem, Cluster, Envelope string
	// Columns and ExactKeys are the fields of metadata.Feed.
	Columns   map[string][]string
	ExactKeys []schema.UUID
	Term      uint64
	// Seq is the number of the last message.
	Seq uint64

	shapes map[shapeKey]*shape
	buffer []byte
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
	// needsExact is the result of NeedsExactKeys, and exact says whether the table has such keys.
	needsExact, exact bool
	// inexactValues says that the values in "before" and "after" may not identify a row, which a webhook has no key for.
	inexactValues bool
	// The schemas are set only for Debezium.
	keySchema, rangeKeySchema, valueSchema []byte
}

// HasStaticTopic reports whether a table has static columns, or has had any. After the last one is dropped, the consumer must still remove them.
func HasStaticTopic(t *schema.Table) bool {
	for _, d := range t.Dropped {
		if d.Column.Kind == schema.Static {
			return true
		}
	}
	return len(t.Static) > 0
}

// Topics returns the topics of a table. The second one, if any, is for its static columns.
func (e *Encoder) Topics(t *schema.Table) []string {
	if !HasStaticTopic(t) {
		return []string{e.shapeOf(t, false).topic}
	}
	return []string{e.shapeOf(t, false).topic, e.shapeOf(t, true).topic}
}

func (e *Encoder) shapeOf(t *schema.Table, static bool) *shape {
	at := shapeKey{t.ID, static}
	if s := e.shapes[at]; s != nil && s.table == t {
		return s
	}
	s := &shape{table: t, topic: e.Stem + "." + t.Keyspace + "." + t.Name, key: slices.Concat(t.PartitionKey, t.Clustering)}
	if s.columns = slices.Concat(s.key, t.Regular); static {
		s.topic, s.key, s.columns = s.topic+".static", t.PartitionKey, slices.Concat(t.PartitionKey, t.Static)
	}
	if chosen, limited := e.Columns[t.Keyspace+"."+t.Name]; limited {
		s.columns = sliceutil.Filter(s.columns, func(c *schema.Column) bool { return slices.Contains(s.key, c) || slices.Contains(chosen, c.Name) })
	}
	s.inexactValues = NeedsExactKeys(t, Debezium)
	s.needsExact, s.exact = NeedsExactKeys(t, e.Envelope), slices.Contains(e.ExactKeys, t.ID)
	if e.Envelope == Debezium {
		s.keySchema, s.rangeKeySchema, s.valueSchema = connectSchemas(s)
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
	m := Message{Op: c.Op, Topic: s.topic, Seq: e.Seq, Partition: c.Key, Tombstone: c.Op == Deleted && e.Envelope == Debezium}
	switch {
	case c.Row != nil:
		m.Key, m.Ambiguous = e.rowKey(c, s)
	case e.Envelope != Debezium:
		m.Key = rangeKey(c)
	case c.Op == Truncated:
		m.Key = withSchema([]byte(`{"type":"string"}`), types.AppendJSONString(nil, string(rangeKey(c))))
	default:
		// Debezium's transform takes a range for the deletion of its key. So the key has the columns of a row's key, but no values for
		// them. Its only field tells ranges apart in a compacted topic. The converter ignores that field, because the schema lacks it.
		m.Key = withSchema(s.rangeKeySchema, slices.Concat([]byte(`{"helenus.range":`), rangeKey(c), []byte("}")))
	}
	b := e.buffer[:0]
	switch {
	case e.Envelope == Debezium:
		b = append(append(append(b, `{"schema":`...), s.valueSchema...), `,"payload":`...)
		b = append(e.appendEnvelope(b, c, s, appendConnect), '}')
	case e.Envelope == JSON:
		b = e.appendEnvelope(b, c, s, appendValue)
	case c.Op == Deleted:
		return m
	default:
		b = appendRow(b, c, s.columns, appendValue)
	}
	const largestBuffer = 64 << 10
	if m.Value = b; cap(b) <= largestBuffer {
		m.Value, e.buffer = slices.Clone(b), b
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
	b = e.appendCluster(appendExpiries(b, c, s))
	if c.Written != nil {
		b = strconv.AppendInt(append(b, `,"ts_us":`...), *c.Written, 10)
	}
	if c.Row != nil && s.inexactValues {
		b = types.AppendJSONString(append(b, `,"key":`...), string(appendRow(nil, canonical(c), s.key, appendExactKey)))
	}
	return append(b, "}}"...)
}

func (e *Encoder) appendCluster(b []byte) []byte {
	return append(append(append(b, `,"cluster":"`...), e.Cluster...), '"')
}

func (e *Encoder) appendPlace(b []byte) []byte {
	b = strconv.AppendUint(append(b, `"term":`...), e.Term, 10)
	return strconv.AppendUint(append(b, `,"seq":`...), e.Seq, 10)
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

// MarkTopic returns the topic of the resolved marks.
func (e *Encoder) MarkTopic() string { return e.Stem + ".resolved" }

// Mark returns a resolved mark for the given tables. Unless "expired" is 0, all expiries up to that time have been sent.
func (e *Encoder) Mark(at time.Time, level string, expired int64, tables []*schema.Table) Message {
	e.Seq++
	m := Message{Op: Resolved, Topic: e.MarkTopic(), Seq: e.Seq, Key: []byte(`["resolved"]`)}
	b := at.UTC().AppendFormat([]byte(`{"op":"resolved","resolved":"`), "2006-01-02T15:04:05.000000Z")
	b = append(e.appendCluster(e.appendPlace(append(b, `","level":"`+level+`","source":{`...))), '}')
	if expired != 0 {
		b = strconv.AppendInt(append(b, `,"expired":`...), expired, 10)
	}
	m.Value = append(b, '}')
	for _, t := range tables {
		m.Covers = append(m.Covers, e.Topics(t)...)
	}
	return m
}
