package client

import (
	"errors"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Result is an answer.
type Result struct {
	Warnings []string
	// TraceID is nil unless the request was traced.
	TraceID []byte
	// Columns holds the names of the columns, and Metadata holds their tables and types. Both are nil unless the answer is a result set.
	Columns  []string
	Metadata *wire.Metadata
	// Rows holds the encoded values, nil for null.
	Rows [][][]byte
	// PagingState is nil after the last page.
	PagingState []byte
	// Prepared is the id that a PREPARE returned, and Statement holds the server's other information about the prepared statement.
	Prepared  []byte
	Statement wire.Prepared
	// Keyspace is set after USE.
	Keyspace      string
	SchemaChanged bool

	op wire.Opcode
}

func decode(e wire.Envelope) (Result, error) {
	prefix, _, err := wire.DecodePrefix(&e)
	res := Result{op: e.Opcode, Warnings: prefix.Warnings}
	if prefix.Tracing {
		res.TraceID = prefix.TracingID[:]
	}
	var refusal error
	switch {
	case err != nil:
	case e.Opcode == wire.OpError:
		refusal, err = wire.DecodeError(e.Body, e.Version)
	case e.Opcode == wire.OpResult:
		err = res.read(e)
	}
	if err != nil {
		return Result{}, errors.New("malformed answer: " + err.Error())
	}
	return res, refusal
}

func (res *Result) read(e wire.Envelope) error {
	r, err := wire.DecodeResult(e.Body, e.Version)
	if err != nil {
		return err
	}
	res.Keyspace, res.SchemaChanged = r.Keyspace, r.Kind == wire.KindSchemaChange
	res.Prepared, res.Statement = r.Prepared.ID, r.Prepared
	res.Metadata, res.PagingState = r.Metadata, r.PagingState
	if r.Metadata != nil {
		res.Columns = sliceutil.Append(res.Columns, r.Metadata.Columns, func(c wire.ColumnSpec) string { return c.Name })
	}
	if r.Columns <= 0 || r.RowCount == 0 {
		return nil
	}
	if r.RowCount > len(e.Body)/4/r.Columns {
		return errors.New("more cells than bytes")
	}
	cells := make([][]byte, r.RowCount*r.Columns)
	res.Rows = make([][][]byte, r.RowCount)
	for i := range res.Rows {
		res.Rows[i], _ = r.NextRow(cells[:0:r.Columns])
		cells = cells[r.Columns:]
	}
	return r.Err()
}
