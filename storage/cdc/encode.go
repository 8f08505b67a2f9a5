package cdc

import (
	"encoding/binary"
	"encoding/json"
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Captured reports whether a table has cdc = true. t may be nil.
func Captured(t *schema.Table) bool { return t != nil && t.Options.CDC != nil && *t.Options.CDC }

// event is the change of a partition, a range or a row. docs/cdc.md describes the fields.
type event struct {
	Keyspace string           `json:"keyspace"`
	Table    string           `json:"table"`
	Kind     string           `json:"kind"`
	Key      values           `json:"key"`
	Start    *bound           `json:"start,omitempty"`
	End      *bound           `json:"end,omitempty"`
	Deleted  *int64           `json:"deleted,omitempty"`
	Inserted *stamp           `json:"inserted,omitempty"`
	Cleared  map[string]int64 `json:"cleared,omitempty"`
	Cells    []cell           `json:"cells,omitempty"`
}

type values map[string]json.RawMessage

type bound struct {
	Key       values `json:"key"`
	Inclusive bool   `json:"inclusive"`
}

type stamp struct {
	Timestamp int64 `json:"timestamp"`
	TTL       int32 `json:"ttl,omitempty"`
	Expires   int64 `json:"expires,omitempty"`
}

type cell struct {
	Column  string          `json:"column"`
	Element json.RawMessage `json:"element,omitempty"`
	Value   json.RawMessage `json:"value,omitempty"`
	Shards  []shard         `json:"shards,omitempty"`
	Deleted bool            `json:"deleted,omitempty"`
	stamp
}

type shard struct {
	Host  schema.UUID `json:"host"`
	Clock int64       `json:"clock"`
	Count int64       `json:"count"`
}

// Encode returns the changes that the mutations make to tables with cdc = true, as a JSON array on one line. It returns nil if there are
// no such changes.
func Encode(ms []request.Mutation) ([]byte, error) {
	var events []event
	for i := range ms {
		if !Captured(ms[i].Table) {
			continue
		}
		c := ms[i].Changes()
		for c.Next() {
			events = append(events, eventOf(&ms[i], &c.Change))
		}
		if err := c.Err(); err != nil {
			return nil, err
		}
	}
	if events == nil {
		return nil, nil
	}
	return json.Marshal(events)
}

// value formats a value as SELECT JSON does. If the result is not valid JSON, it returns the value's bytes in hexadecimal instead. NaN and
// infinities become strings, because null would lose them.
func value(t *types.Type, v []byte) json.RawMessage {
	b := t.AppendJSON(nil, v)
	switch {
	case len(v) > 0 && string(b) == "null":
		return types.AppendJSONString(nil, string(t.AppendText(nil, v)))
	case !json.Valid(b):
		return fmt.Appendf(nil, `"0x%x"`, v)
	}
	return b
}

func (v values) with(columns []*schema.Column, of [][]byte) values {
	for i, x := range of {
		v[columns[i].Name] = value(columns[i].Type, x)
	}
	return v
}

func stampOf(at int64, ttl int32, expires int64) stamp {
	if ttl == 0 {
		expires = 0
	}
	return stamp{at, ttl, expires}
}

func eventOf(m *request.Mutation, c *request.Change) event {
	t := m.Table
	e := event{Keyspace: t.Keyspace, Table: t.Name, Kind: "partition", Key: values{}}
	for i, column := range t.PartitionKey {
		e.Key[column.Name] = value(column.Type, request.KeyComponent(t, m.Key, i))
	}
	r, encoded := row.Row{Liveness: row.NoLiveness, Deletion: c.Deletion}, row.Reader{B: c.Encoded}
	switch {
	case c.Range:
		e.Kind = "range"
		e.Start = &bound{values{}.with(t.Clustering, c.Slice.Start.Values), c.Slice.Start.Inclusive}
		e.End = &bound{values{}.with(t.Clustering, c.Slice.End.Values), c.Slice.End.Inclusive}
	case c.Static:
		e.Kind = "static"
		encoded.Body(&r)
	case c.Row:
		e.Kind = "row"
		e.Key.with(t.Clustering, encoded.Values(nil, len(t.Clustering)))
		encoded.Body(&r)
	}
	if !r.Deletion.IsLive() {
		e.Deleted = new(r.Deletion.Timestamp)
	}
	if l := r.Liveness; l.Timestamp != row.NoTimestamp {
		e.Inserted = new(stampOf(l.Timestamp, l.TTL, l.Expiry))
	}
	e.Cleared = map[string]int64{}
	for _, d := range r.Complex {
		if column := t.ByID[d.Column]; column != nil {
			e.Cleared[column.Name] = d.Timestamp
		}
	}
	for i := range r.Cells {
		if column := t.ByID[r.Cells[i].Column]; column != nil {
			e.Cells = append(e.Cells, cellOf(column, &r.Cells[i]))
		}
	}
	return e
}

func cellOf(column *schema.Column, c *row.Cell) cell {
	out, t := cell{Column: column.Name, Deleted: c.IsTombstone(), stamp: stampOf(c.Timestamp, c.TTL, c.Local)}, column.Type
	switch {
	case c.Path == nil:
	case t.Kind == types.Set:
		out.Element = value(t.Elems[0], c.Path)
		return out
	case t.Kind == types.Map:
		out.Element, t = value(t.Elems[0], c.Path), t.Elems[1]
	case t.Kind == types.List:
		out.Element, t = value(types.TUUID, c.Path), t.Elems[0]
	case len(c.Path) == 2 && int(binary.BigEndian.Uint16(c.Path)) < len(t.Fields):
		field := binary.BigEndian.Uint16(c.Path)
		out.Element, t = types.AppendJSONString(nil, t.Fields[field]), t.Elems[field]
	default:
		out.Element, t = value(types.TBlob, c.Path), types.TBlob
	}
	switch {
	case out.Deleted:
	case t.Kind == types.Counter:
		row.EachShard(c.Value, func(host schema.UUID, clock, count int64) { out.Shards = append(out.Shards, shard{host, clock, count}) })
	default:
		out.Value = value(t, c.Value)
	}
	return out
}
