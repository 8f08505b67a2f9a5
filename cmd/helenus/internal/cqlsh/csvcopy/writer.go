package csvcopy

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// writer converts chunks and sends them over its own connection.
type writer struct {
	*plan
	*statement
	out      tableio.Writer
	prepared wire.Prepared
	hash     maphash.Hash

	// These buffers belong to the chunk that is being written, and are reused for the next chunk.
	rows   []tableio.Write
	values []wire.Value
	bytes  []byte
}

// dropBuffers frees the buffers after a large row. Otherwise each writer would come to hold such a row.
func (w *writer) dropBuffers() {
	w.rows, w.values, w.bytes = nil, nil, nil
	w.out.DropBuffers()
}

// write sends the rows of the chunk c, and records in c which rows were written and which were rejected.
func (w *writer) write(ctx context.Context, c *chunk) {
	prepared, attempts, err := w.out.Prepare(ctx, w.Text)
	if v := prepared.Variables; err == nil && (v == nil || len(v.Columns) != len(w.markers)) {
		err = errors.New("the prepared statement has other markers than columns")
	}
	if err != nil {
		for i := 0; i < len(c.records) && ctx.Err() == nil; i++ {
			c.bad = append(c.bad, badRow{&c.records[i], err, attempts})
		}
		return
	}
	w.prepared = prepared
	w.out.Send(ctx, w.convert(c), c.timestamp, func(rows []tableio.Write, err error, attempts int) {
		if err == nil {
			c.written += len(rows)
		} else {
			c.bad = sliceutil.Append(c.bad, rows, func(r tableio.Write) badRow { return badRow{&c.records[r.Index], err, attempts} })
		}
	})
}

// convert returns the rows of a chunk that can be read, and rejects the others.
func (w *writer) convert(c *chunk) []tableio.Write {
	fieldOf := sliceutil.Map(w.markers, func(m remote.Column) int { return slices.Index(c.source.order, m.Name) })
	w.rows, w.values, w.bytes = w.rows[:0], w.values[:0], slices.Grow(w.bytes[:0], 1)
	for i := range c.records {
		rec, values := &c.records[i], len(w.values)
		err := rec.Problem
		w.hash.Reset()
		var partition uint64
		for m := 0; m < len(fieldOf) && err == nil; m++ {
			quoted := rec.Quoted != nil && rec.Quoted[fieldOf[m]]
			if err = w.addValue(m, rec.Fields[fieldOf[m]], quoted); w.markers[m].Kind == remote.PartitionKey {
				partition = w.hash.Sum64()
			}
		}
		if err != nil {
			c.bad = append(c.bad, badRow{Record: rec, err: err})
			continue
		}
		w.rows = append(w.rows, tableio.Write{Statement: &w.Statement, Index: i, Values: w.values[values:], Partition: partition, Key: w.hash.Sum64()})
	}
	return w.rows
}

// addValue converts a CSV field to the value for the bind marker with the given index, and appends the value to w.values.
func (w *writer) addValue(marker int, field string, quoted bool) error {
	column, t, from := &w.markers[marker], w.prepared.Variables.Columns[marker].Type, len(w.bytes)
	isEmptyText := quoted && field == "" && t.IsString()
	if field == w.format.Null && !isEmptyText || !t.IsString() && strings.TrimSpace(field) == "" {
		switch {
		case column.IsKey() && w.format.Null == "":
			return fmt.Errorf("Cannot insert null value for primary key column '%s'. If you want to insert empty strings, "+
				"consider using the WITH NULL=<marker> option for COPY.", column.Name)
		case column.IsKey():
			return fmt.Errorf("Cannot insert null value for primary key column '%s'.", column.Name)
		case t.Kind != types.Counter:
			w.values = append(w.values, wire.Value{})
			return nil
		}
		field = "0"
	}
	bytes, err := valuetext.Parser{Format: &w.format, Zones: w.zones}.Append(w.bytes, t, field)
	if err != nil {
		shown := display.Default()
		return errors.New(shown.Text("", fmt.Sprintf("Failed to parse %.100s : %.300v, in column %s", field, err, column.Name)))
	}
	w.bytes, w.values = bytes, append(w.values, wire.Value{Bytes: bytes[from:]})
	if column.IsKey() {
		w.hash.Write(bytes[from:])
	}
	return nil
}
