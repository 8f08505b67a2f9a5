package wire

import (
	"strconv"

	"github.com/helenusdb/helenus/cql"
)

// ResultKind is the kind of a RESULT.
type ResultKind int32

// The kinds of results.
const (
	KindVoid ResultKind = iota + 1
	KindRows
	KindSetKeyspace
	KindPrepared
	KindSchemaChange
)

// AppendVoid appends the body of a VOID result.
func AppendVoid(dst []byte) []byte { return AppendInt(dst, int32(KindVoid)) }

// AppendSetKeyspace appends the body of a SET_KEYSPACE result.
func AppendSetKeyspace(dst []byte, keyspace string) []byte {
	return AppendString(AppendInt(dst, int32(KindSetKeyspace)), keyspace)
}

// AppendSchemaChange appends the body of a SCHEMA_CHANGE result. e must be a SchemaChange.
func AppendSchemaChange(dst []byte, v cql.Version, e *Event) []byte {
	return appendSchemaChange(AppendInt(dst, int32(KindSchemaChange)), v, e)
}

// Prepared is a PREPARED result.
type Prepared struct {
	ID []byte
	// ResultMetadataID is sent in v5; see MetadataID.
	ResultMetadataID [16]byte
	// Variables describes the bind markers. For each column of the partition key, PartitionKey holds the index of the marker that binds
	// the column. PartitionKey is empty if one of these columns has no marker. It is always empty in protocol versions before v4.
	Variables    *Metadata
	PartitionKey []uint16
	// Result describes the columns of the rows. It is nil if the statement returns no rows, or if the columns are known only after
	// execution.
	Result *Metadata
}

// AppendPrepared appends the body of a PREPARED result.
func AppendPrepared(dst []byte, v cql.Version, p *Prepared) []byte {
	dst = AppendShortBytes(AppendInt(dst, int32(KindPrepared)), p.ID)
	if v >= cql.V5 {
		dst = AppendShortBytes(dst, p.ResultMetadataID[:])
	}
	var flags int32
	if p.Variables.global() {
		flags = rowsGlobalSpec
	}
	dst = AppendInt(AppendInt(dst, flags), int32(len(p.Variables.Columns)))
	if v >= cql.V4 {
		dst = AppendInt(dst, int32(len(p.PartitionKey)))
		for _, i := range p.PartitionKey {
			dst = AppendShort(dst, i)
		}
	}
	dst = append(dst, p.Variables.columns(v)...)
	if p.Result == nil {
		return AppendInt(AppendInt(dst, rowsNoMetadata), 0)
	}
	return AppendRowsMetadata(dst, v, p.Result, RowsOptions{})
}

// Result is a RESULT as decoded by a client. Byte slices share the memory of the body.
type Result struct {
	Kind ResultKind
	// Keyspace is set for a SET_KEYSPACE result. Change is set for a SCHEMA_CHANGE result, and Prepared is set for a PREPARED result.
	Keyspace string
	Change   Event
	Prepared Prepared
	// Metadata, RowsOptions, Columns and RowCount are set for ROWS. Metadata is nil if the columns were omitted.
	Metadata *Metadata
	RowsOptions
	Columns, RowCount int

	cells Reader
	left  int
}

// DecodeResult decodes the body of a RESULT. Rows are decoded later by NextRow.
func DecodeResult(body []byte, v cql.Version) (Result, error) {
	r := NewReader(body)
	res := Result{Kind: ResultKind(r.Int())}
	switch res.Kind {
	case KindVoid:
	case KindRows:
		res.Metadata, res.RowsOptions, res.Columns = readMetadata(&r)
		res.RowCount = int(r.Int())
		if n := res.RowCount; n < 0 || n*max(res.Columns, 1)*4 > r.Len() && n*res.Columns > 0 {
			r.Fail(cql.Protocolf("Invalid row count %d", n))
		}
		res.left = res.RowCount
		res.cells = r
	case KindSetKeyspace:
		res.Keyspace = r.String()
	case KindPrepared:
		readPrepared(&r, v, &res.Prepared)
	case KindSchemaChange:
		res.Change.Type = SchemaChange
		readSchemaChange(&r, &res.Change)
	default:
		r.Fail(cql.Protocolf("Unknown result kind %s", strconv.Itoa(int(res.Kind))))
	}
	return res, r.Err()
}

func readPrepared(r *Reader, v cql.Version, p *Prepared) {
	p.ID = r.ShortBytes()
	if v >= cql.V5 {
		copy(p.ResultMetadataID[:], r.ShortBytes())
	}
	flags := r.Int()
	count := int(r.Int())
	if count < 0 {
		r.Fail(cql.Protocolf("Invalid marker count %d", count))
	}
	if v >= cql.V4 {
		n := int(r.Int())
		if n < 0 || n*2 > r.Len() {
			r.Fail(cql.Protocolf("Invalid partition key count %d", n))
			return
		}
		for range n {
			p.PartitionKey = append(p.PartitionKey, r.Short())
		}
	}
	p.Variables = readColumns(r, flags, max(count, 0))
	p.Result, _, _ = readMetadata(r)
}

// NextRow returns the cells of the next row, and reuses the given slice to hold them. The cells share the memory of the body, and a nil
// cell means null. The result ok is false after the last row. It is also false if the body ends within a row, and the method Err then
// returns an error.
func (r *Result) NextRow(row [][]byte) (cells [][]byte, ok bool) {
	if r.left == 0 {
		return row[:0], false
	}
	r.left--
	row = row[:0]
	for range r.Columns {
		row = append(row, r.cells.Bytes())
		if r.cells.err != nil {
			return row[:0], false
		}
	}
	return row, true
}

// Err returns the error that ended NextRow early, or nil.
func (r *Result) Err() error { return r.cells.Err() }

// DecodePrefix removes tracing id, warnings and custom payload from the body of a response and returns them.
func DecodePrefix(e *Envelope) (p Prefix, payload map[string][]byte, err error) {
	r := NewReader(e.Body)
	if e.Flags&FlagTracing != 0 {
		p.Tracing, p.TracingID = true, r.UUID()
	}
	if e.Flags&FlagWarning != 0 {
		p.Warnings = r.StringList()
	}
	if e.Flags&FlagCustomPayload != 0 {
		payload = r.BytesMap()
	}
	if err = r.Err(); err == nil {
		e.Body = r.Rest()
	}
	return p, payload, err
}
