package sstable

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"path"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/internal/columnar"
	"github.com/helenusdb/helenus/storage/vfs"
)

// This file connects ColumnCompressor to the writer. If an SSTable has a primer, Data.db holds one copy of it before the first chunk, and
// another as an additional chunk after the last one. A copy is the primer's length as a big-endian uint32, and then its stored form.

const (
	// columnClass is the name of the compressor, without its package.
	columnClass    = schema.ColumnCompressor
	maxColumnChunk = schema.MaxColumnChunkKiB << 10
)

// ByColumn reports whether the SSTable was written with ColumnCompressor. Neither Cassandra nor a Helenus before format 13 can read it.
func (r *Reader) ByColumn() bool { return r.data.columns != nil }

// IsByColumn is like Reader.ByColumn for an SSTable that is not open. It reads only the beginning of CompressionInfo.db.
func IsByColumn(fsys vfs.FS, dir string, d Descriptor) (bool, error) {
	f, err := fsys.Open(path.Join(dir, d.File(CompCompression)))
	if isMissing(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer func() { _ = f.Close() }() // only read
	want := appendUTF(nil, columnClass)
	head := make([]byte, len(want))
	if err := readFull(f, d.File(CompCompression), head, 0); err != nil && !errors.Is(err, ErrCorrupt) { // opening the SSTable reports damage
		return false, err
	}
	return bytes.Equal(head, want), nil
}

// ColumnCounts counts the chunks that writers have given to ColumnCompressor. It is safe for concurrent use.
type ColumnCounts struct {
	// ByFields counts the chunks that were stored by field. The others were stored with plain Zstd: Larger counts those that would have been
	// no smaller by field, and Different those that did not come back as they were, which shows a fault of the codec.
	ByFields, Larger, Different atomic.Int64
}

// columnKinds says how ColumnCompressor treats the values of a type. All other types are just bytes.
var columnKinds = map[types.Kind]columnar.Kind{
	types.Boolean: columnar.Integer, types.Tinyint: columnar.Integer, types.Smallint: columnar.Integer, types.Int: columnar.Integer,
	types.Bigint: columnar.Integer, types.Varint: columnar.Integer, types.Time: columnar.Integer, types.Inet: columnar.Integer,
	types.Timestamp: columnar.Millis, types.Date: columnar.Days, types.Float: columnar.Float, types.Double: columnar.Float,
	types.Decimal: columnar.Decimal, types.UUID: columnar.UUID, types.Timeuuid: columnar.UUID, types.Counter: columnar.Counter,
}

func fieldOf(t *types.Type) columnar.Field {
	return columnar.Field{Kind: columnKinds[t.Kind], Length: valueTypeOf(t).fixed}
}

func columnOf(h HeaderColumn) columnar.Column {
	c := columnar.Column{Value: fieldOf(h.typ), MultiCell: h.typ.IsMultiCell()}
	switch elems := h.typ.Elems; {
	case !c.MultiCell:
	case h.typ.Kind == types.List:
		c.Path, c.Value.Kind = columnar.UUID, columnKinds[elems[0].Kind]
	case h.typ.Kind == types.Set:
		c.Path = columnKinds[elems[0].Kind]
	case h.typ.Kind == types.Map:
		c.Path, c.Value.Kind, c.Keyed = columnKinds[elems[0].Kind], columnKinds[elems[1].Kind], true
	default: // the path is the number of a user type's field
		c.Path, c.Keyed = columnar.Integer, true
	}
	return c
}

// columnEncoder returns an encoder for the rows of an SSTable with this header.
func (h *Header) columnEncoder(v Version) (*columnar.Encoder, error) {
	key, err := parseColumnType(h.KeyType)
	if err != nil {
		return nil, err
	}
	if key.parts == nil {
		key.parts = []*types.Type{key.typ}
	}
	l := &columnar.Layout{
		Key:    sliceutil.Map(key.parts, func(t *types.Type) columnar.Kind { return columnKinds[t.Kind] }),
		Static: sliceutil.Map(h.Static, columnOf), Regular: sliceutil.Map(h.Regular, columnOf),
		ShortDeletions: v.modern(), MinTimestamp: h.MinTimestamp,
	}
	for _, name := range h.ClusteringTypes {
		t, err := parseColumnType(name)
		if err != nil {
			return nil, err
		}
		l.Clustering = append(l.Clustering, fieldOf(t.typ))
	}
	return columnar.NewEncoder(l)
}

// rowStarts remembers where the first partition, row or marker of each chunk begins.
type rowStarts struct {
	chunk int64
	// The list holds the starts in those chunks that have not been cut yet. Starts before the position "next" are of no interest.
	list []rowStart
	next int64
}

type rowStart struct {
	at        int64
	partition bool
}

// noStarts is for a compressor that needs none.
var noStarts = rowStarts{next: math.MaxInt64}

// note is told the position of each partition, row and marker, in ascending order.
func (s *rowStarts) note(at int64, partition bool) {
	if at >= s.next {
		s.list, s.next = append(s.list, rowStart{at, partition}), (at/s.chunk+1)*s.chunk
	}
}

// cut returns the next chunk, whose bytes begin at the given position.
func (s *rowStarts) cut(data []byte, at int64) columnar.Chunk {
	c := columnar.Chunk{Data: data, First: len(data)}
	if len(s.list) > 0 && s.list[0].at < at+int64(len(data)) {
		c.First, c.Partition, s.list = int(s.list[0].at-at), s.list[0].partition, s.list[1:]
	}
	return c
}

// cutAll cuts the first bytes of the data into chunks.
func (s *rowStarts) cutAll(data []byte) (chunks []columnar.Chunk) {
	for at, end := int64(0), int64(len(data)); at < end; at += s.chunk {
		chunks = append(chunks, s.cut(data[at:min(at+s.chunk, end)], at))
	}
	return chunks
}

// columnCompressor implements ColumnCompressor. The dataWriter holds the first chunks back until it can pass them to begin together.
type columnCompressor struct {
	enc    *columnar.Encoder
	starts *rowStarts
	at     int64 // position of the next chunk
	// ready holds the payloads that begin has made, and compress has not returned yet.
	ready [][]byte
	// primer is a copy of the primer as Data.db holds it, or nil.
	primer []byte
}

// begin compresses the first chunks, and chooses the primer.
func (c *columnCompressor) begin(data []byte) {
	var stored []byte
	if stored, c.ready = c.enc.Begin(c.starts.cutAll(data)); stored != nil {
		c.primer = append(binary.BigEndian.AppendUint32(nil, uint32(len(stored))), stored...)
	}
}

func (c *columnCompressor) compress(dst, chunk []byte) ([]byte, error) {
	if len(c.ready) > 0 {
		dst, c.ready[0], c.ready = append(dst, c.ready[0]...), nil, c.ready[1:]
	} else {
		dst = c.enc.Append(dst, c.starts.cut(chunk, c.at))
	}
	c.at += int64(len(chunk))
	return dst, nil
}

// report adds the chunks to the counts, which may be nil.
func (c *columnCompressor) report(to *ColumnCounts) {
	if n := c.enc.Counts; to != nil {
		to.ByFields.Add(n.ByFields)
		to.Larger.Add(n.Larger)
		to.Different.Add(n.Different)
	}
}
