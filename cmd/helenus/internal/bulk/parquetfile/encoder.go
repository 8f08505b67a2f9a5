package parquetfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// Layout describes the files that are written.
type Layout struct {
	Columns []wire.ColumnSpec
	// Compression is none, gzip or zstd, or "" for Snappy.
	Compression string
	// Scale is the number of digits after the point of a DECIMAL. If it is negative, decimal and varint become strings.
	Scale int
	// Scales, unless nil, replaces Scale by one number for each column.
	Scales []int
	// Uniform, unless nil, says for each column that all its decimals have the column's scale. The others get a column of scales.
	Uniform []bool
	// PlainTypes writes uuid, timeuuid and time as strings, because Spark refuses a file that has Parquet's types for them.
	PlainTypes bool
}

// ofColumn returns a copy of the layout whose Scale applies to the column with the given position.
func (l Layout) ofColumn(i int) Layout {
	if l.Scales != nil {
		l.Scale = l.Scales[i]
	}
	return l
}

// Encoder turns rows into segments. A segment is a Parquet file with one row group, and a Joiner makes one file of many. A segment
// has zeros for its final magic bytes, so that a file which is cut off after it does not look complete.
type Encoder struct {
	Layout
	out    bytes.Buffer
	writer *parquet.GenericWriter[any]
	leaves [][]parquet.Value
	// scaled lists the columns that have a column of scales. Those follow all other columns.
	scaled []int
	// keepsScale says that the column which is being encoded has none, so its decimals must have the scale of the DECIMAL.
	keepsScale bool
}

// NewEncoder returns an encoder without rows.
func NewEncoder(l Layout) *Encoder {
	all, named := &types.Type{Kind: types.UDT}, map[string]string{}
	group := orderedGroup{Group: parquet.Group{}}
	for i, c := range l.Columns {
		all.Elems, named[c.Name] = append(all.Elems, c.Type), c.Type.String()
		group.add(c.Name, l.ofColumn(i).nodeOf(c.Type))
	}
	var scaled []int
	for i, c := range l.Columns {
		if l.needsScales(i) {
			scales := scalesColumn(c)
			scaled, all.Elems = append(scaled, i), append(all.Elems, scales.Type)
			group.add(scales.Name, l.nodeOf(scales.Type))
		}
	}
	described, _ := json.Marshal(named) // strings always can be encoded
	codec := map[string]compress.Codec{"": &parquet.Snappy, "none": &parquet.Uncompressed, "gzip": &parquet.Gzip, "zstd": &parquet.Zstd}[l.Compression]
	root := parquet.NewSchema("row", group)
	// Every tool reads pages of version 1 in the plain encoding.
	options := []parquet.WriterOption{
		root, parquet.Compression(codec), parquet.DataPageVersion(1), parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain),
		parquet.PageBufferSize(max(min(256<<10, (2<<20)/leavesOf(all)), 4<<10)), parquet.DataPageStatistics(false), parquet.KeyValueMetadata(typesKey, string(described)),
	}
	for _, names := range root.Columns() {
		// The bounds of a column would bring its largest values into the footer.
		if leaf, _ := root.Lookup(names...); leaf.Node.Type().Kind() == parquet.ByteArray {
			options = append(options, parquet.SkipPageBounds(names...))
		}
	}
	e := &Encoder{Layout: l, scaled: scaled, leaves: make([][]parquet.Value, leavesOf(all))}
	e.writer = parquet.NewGenericWriter[any](&e.out, options...)
	return e
}

// Add adds rows of valid values to the segment.
func (e *Encoder) Add(rows [][][]byte) error {
	const atOnce = 128 // keeps the values in the processor's cache
	for some := range slices.Chunk(rows, atOnce) {
		leaf := 0
		for i, c := range e.Columns {
			e.Layout, e.keepsScale = e.ofColumn(i), !slices.Contains(e.scaled, i)
			for _, values := range some {
				if err := e.optional(c.Type, values[i], place{leaf: leaf}); err != nil {
					return fmt.Errorf("column %s: %w", c.Name, err)
				}
			}
			leaf += leavesOf(c.Type)
		}
		for _, i := range e.scaled {
			of := scalesColumn(e.Columns[i]).Type
			for _, values := range some {
				if err := e.optional(of, scalesOf(e.Columns[i].Type, values[i]), place{leaf: leaf}); err != nil {
					return err
				}
			}
			leaf++
		}
		for i, w := range e.writer.ColumnWriters() {
			if _, err := w.WriteRowValues(e.leaves[i]); err != nil {
				return err
			}
			clear(e.leaves[i])
			e.leaves[i] = e.leaves[i][:0]
		}
	}
	return nil
}

// Take returns the segment, which is valid until the next call of a method, and begins another.
func (e *Encoder) Take() ([]byte, error) {
	err := e.writer.Close()
	segment := e.out.Bytes()
	clear(segment[max(len(segment)-len(magic), 0):])
	e.out.Reset()
	e.writer.Reset(&e.out)
	return segment, err
}

// place is the position of a value in a row: its first column, its levels, and the number of collections around it.
type place struct{ leaf, repetition, definition, depth int }

// absent stores that nothing exists below the given place.
func (e *Encoder) absent(t *types.Type, at place) {
	for leaf, end := at.leaf, at.leaf+leavesOf(t); leaf < end; leaf++ {
		e.leaves[leaf] = append(e.leaves[leaf], parquet.NullValue().Level(at.repetition, at.definition, leaf))
	}
}

func (e *Encoder) optional(t *types.Type, v []byte, at place) error {
	if valuetext.IsNull(t, v) {
		e.absent(t, at)
		return nil
	}
	at.definition++
	return e.present(t, v, at)
}

func (e *Encoder) present(t *types.Type, v []byte, at place) error {
	switch t.Kind {
	case types.Duration:
		d, _ := types.ParseDurationBytes(v)
		return e.fields(valuetext.DurationFields, [][]byte{types.AppendInt32(nil, d.Months), types.AppendInt32(nil, d.Days), types.AppendInt64(nil, d.Nanos)}, at)
	case types.Tuple, types.UDT:
		return e.fields(t, valuetext.Parts(t, v), at)
	case types.List, types.Set, types.Map, types.Vector:
		parts := valuetext.Parts(t, v)
		if len(parts) == 0 {
			e.absent(t, at)
		}
		at.definition, at.depth = at.definition+1, at.depth+1
		for element := range slices.Chunk(parts, len(t.Elems)) {
			if err := e.fields(t, element, at); err != nil {
				return err
			}
			at.repetition = at.depth
		}
		return nil
	}
	value, err := e.leafValue(t, v)
	e.leaves[at.leaf] = append(e.leaves[at.leaf], value.Level(at.repetition, at.definition, at.leaf))
	return err
}

// fields stores one value for each of t.Elems.
func (e *Encoder) fields(t *types.Type, values [][]byte, at place) (err error) {
	for i := 0; i < len(values) && err == nil; i++ {
		switch of := t.Elems[i]; {
		case t.Kind != types.Map || i > 0:
			err = e.optional(of, values[i], at)
		case valuetext.IsNull(of, values[i]):
			err = errors.New("a map has a key of zero bytes, which Parquet cannot store")
		default:
			err = e.present(of, values[i], at)
		}
		at.leaf += leavesOf(t.Elems[i])
	}
	return err
}

func (e *Encoder) leafValue(t *types.Type, v []byte) (parquet.Value, error) {
	if e.PlainTypes && isRare(t) {
		return parquet.ByteArrayValue(valuetext.AppendField(nil, t, v)), nil
	}
	switch t.Kind {
	case types.Boolean:
		return parquet.BooleanValue(types.Bool(v)), nil
	case types.Tinyint:
		return parquet.Int32Value(int32(types.Int8(v))), nil
	case types.Smallint:
		return parquet.Int32Value(int32(types.Int16(v))), nil
	case types.Int:
		return parquet.Int32Value(types.Int32(v)), nil
	case types.Date:
		return parquet.Int32Value(types.Days(v)), nil
	case types.Bigint, types.Counter, types.Timestamp, types.Time:
		return parquet.Int64Value(types.Int64(v)), nil
	case types.Float:
		return parquet.FloatValue(types.Float32(v)), nil
	case types.Double:
		return parquet.DoubleValue(types.Float64(v)), nil
	case types.UUID, types.Timeuuid:
		return parquet.FixedLenByteArrayValue(v), nil
	case types.Text, types.Ascii, types.Blob, types.Custom:
		return parquet.ByteArrayValue(v), nil
	case types.Decimal, types.Varint:
		if e.Scale >= 0 && e.keepsScale && t.Kind == types.Decimal && int(types.Int32(v[:4])) != e.Scale {
			return parquet.Value{}, errors.New("a decimal with another scale was written during the unload: begin anew with --overwrite, " +
				"and perhaps with --decimal-scale")
		}
		if e.Scale >= 0 {
			return fixedDecimal(t, v, scaleOf(t, e.Scale))
		}
	}
	return parquet.ByteArrayValue(valuetext.AppendField(nil, t, v)), nil
}

// fixedDecimal converts a decimal or a varint to a DECIMAL of 16 bytes. It never rounds.
func fixedDecimal(t *types.Type, v []byte, scale int) (parquet.Value, error) {
	d := decimalOf(t, v)
	// An exponent beyond this limit would take long to compute, and no such number fits.
	limit := int64(MaxDigits + d.Unscaled.BitLen())
	power := func(n int64) *big.Int {
		return new(big.Int).Exp(big.NewInt(10), big.NewInt(min(max(n, 0), limit)), nil)
	}
	shift := int64(scale) - int64(d.Scale)
	n, rest := new(big.Int).Mul(d.Unscaled, power(shift)), new(big.Int)
	if n.QuoRem(n, power(-shift), rest); rest.Sign() != 0 || n.CmpAbs(power(MaxDigits)) >= 0 {
		return parquet.Value{}, fmt.Errorf("%.60s does not fit DECIMAL(%d, %d): begin anew with --overwrite, and with another --decimal-scale or none", d.AppendText(nil), MaxDigits, scale)
	}
	twosComplement := n.Mod(n, new(big.Int).Lsh(big.NewInt(1), 128))
	return parquet.FixedLenByteArrayValue(twosComplement.FillBytes(make([]byte, 16))), nil
}
