package wire

import (
	"crypto/md5"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// ColumnSpec describes a result column or a bind marker. Its Keyspace and Table are used only if the Metadata has no keyspace and table
// for all columns.
type ColumnSpec struct {
	Keyspace, Table, Name string
	Type                  *types.Type
	// Reversed says that the column is a clustering column in descending order. It only affects the metadata id.
	Reversed bool
}

// Metadata describes the columns of rows, or the bind markers of a prepared statement. It is immutable and can be
// shared between connections. It caches its encoding for each version. Create it with NewMetadata.
type Metadata struct {
	// Keyspace and Table apply to all columns. If both are empty, each column has its own.
	Keyspace, Table string
	Columns         []ColumnSpec

	encoded [cql.V6 + 1]atomic.Pointer[[]byte] // encoded table and columns, by version
	id      atomic.Pointer[[16]byte]
}

// NewMetadata returns the Metadata for the given columns. It does not copy the slice. If all columns belong to one table, the table's name
// is sent only once.
func NewMetadata(columns []ColumnSpec) *Metadata {
	md := &Metadata{Columns: columns}
	if len(columns) == 0 {
		return md
	}
	md.Keyspace, md.Table = columns[0].Keyspace, columns[0].Table
	for _, c := range columns[1:] {
		if c.Keyspace != md.Keyspace || c.Table != md.Table {
			md.Keyspace, md.Table = "", ""
			break
		}
	}
	return md
}

// This method reports whether all columns have a common keyspace and table.
func (md *Metadata) global() bool {
	return len(md.Columns) > 0 && (md.Keyspace != "" || md.Table != "")
}

// The flags of rows metadata. Source: native_protocol_v5.spec 4.2.5.2.
const (
	rowsGlobalSpec      = 0x01
	rowsHasMorePages    = 0x02
	rowsNoMetadata      = 0x04
	rowsMetadataChanged = 0x08
)

// RowsOptions holds the parts of a ROWS result's metadata other than the column descriptions.
type RowsOptions struct {
	// SkipMetadata omits the descriptions of the columns. In v5 it is ignored if NewMetadataID is set.
	SkipMetadata bool
	// PagingState is the start of the next page, or nil if there is none.
	PagingState []byte
	// NewMetadataID tells a v5 client that its column metadata are outdated. It is nil if they are up to date.
	NewMetadataID []byte
}

// AppendRowsMetadata appends the metadata of a ROWS result.
func AppendRowsMetadata(dst []byte, v cql.Version, md *Metadata, o RowsOptions) []byte {
	var flags int32
	if md.global() {
		flags |= rowsGlobalSpec
	}
	if o.PagingState != nil {
		flags |= rowsHasMorePages
	}
	changed := o.NewMetadataID != nil && v >= cql.V5
	switch {
	case changed:
		flags |= rowsMetadataChanged
	case o.SkipMetadata:
		flags |= rowsNoMetadata
	}
	dst = AppendInt(AppendInt(dst, flags), int32(len(md.Columns)))
	if o.PagingState != nil {
		dst = AppendBytes(dst, o.PagingState)
	}
	if changed {
		dst = AppendShortBytes(dst, o.NewMetadataID)
	}
	if flags&rowsNoMetadata != 0 {
		return dst
	}
	return append(dst, md.columns(v)...)
}

// This method returns the column descriptions, encoded for protocol version v. If all columns belong to one table, the names of the
// keyspace and the table come first.
func (md *Metadata) columns(v cql.Version) []byte {
	if b := md.encoded[v].Load(); b != nil {
		return *b
	}
	var b []byte
	global := md.global()
	if global {
		b = AppendString(AppendString(b, md.Keyspace), md.Table)
	}
	for _, c := range md.Columns {
		if !global {
			b = AppendString(AppendString(b, c.Keyspace), c.Table)
		}
		b = appendType(AppendString(b, c.Name), v, c.Type)
	}
	md.encoded[v].Store(&b)
	return b
}

// MetadataID returns the id of a result with these columns, which is an MD5 hash. Each column adds its name, a zero byte, the Java class
// of its type, and two zero bytes to the hash. If md is nil, as for a statement without rows, the id is the MD5 of an empty text. Source:
// ResultSet.ResultMetadata.computeResultMetadataId.
func MetadataID(md *Metadata) [16]byte {
	if md == nil {
		return md5.Sum(nil)
	}
	if id := md.id.Load(); id != nil {
		return *id
	}
	var b []byte
	for _, c := range md.Columns {
		class := c.Type.JavaName()
		if c.Reversed {
			class = "org.apache.cassandra.db.marshal.ReversedType(" + class + ")"
		}
		b = append(append(append(append(b, c.Name...), 0), class...), 0, 0)
	}
	id := md5.Sum(b)
	md.id.Store(&id)
	return id
}

// readMetadata decodes the metadata of a ROWS result. The result md is nil if the column descriptions were omitted. The number of columns
// is returned in either case.
func readMetadata(r *Reader) (md *Metadata, o RowsOptions, count int) {
	flags := r.Int()
	count = int(r.Int())
	if count < 0 {
		r.Fail(cql.Protocolf("Invalid column count %d", count))
	}
	if flags&rowsHasMorePages != 0 {
		o.PagingState = r.Bytes()
	}
	if flags&rowsMetadataChanged != 0 {
		o.NewMetadataID = r.ShortBytes()
	}
	if flags&rowsNoMetadata != 0 {
		o.SkipMetadata = true
		return nil, o, count
	}
	return readColumns(r, flags, count), o, count
}

// readColumns decodes the given number of column descriptions. Each description takes at least 4 bytes.
func readColumns(r *Reader, flags int32, count int) *Metadata {
	md := &Metadata{}
	if flags&rowsGlobalSpec != 0 {
		md.Keyspace, md.Table = r.String(), r.String()
	}
	if count*4 > r.Len() {
		r.Fail(cql.Protocolf("Not enough bytes to read %d columns", count))
		return md
	}
	for range count {
		c := ColumnSpec{Keyspace: md.Keyspace, Table: md.Table}
		if flags&rowsGlobalSpec == 0 {
			c.Keyspace, c.Table = r.String(), r.String()
		}
		c.Name = r.String()
		c.Type = readType(r, 0)
		if r.err != nil {
			return md
		}
		md.Columns = append(md.Columns, c)
	}
	return md
}
