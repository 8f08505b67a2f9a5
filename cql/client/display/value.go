// Package display prints values and tables as cqlsh 6.2.2 does. Source: cqlshlib/formatting.py, and cqlsh's output.
package display

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/itchyny/timefmt-go"

	"github.com/helenusdb/helenus/cql/types"
)

// DefaultTimeFormat is cqlsh's format of timestamps.
const DefaultTimeFormat = "%Y-%m-%d %H:%M:%S.%f%z"

// Format says how values are printed. All string fields except ThousandsSep and Null must be set.
type Format struct {
	Color bool
	// Data selects the format for a file that a program will read, such as a CSV file. Text is then not escaped, and timestamps have
	// milliseconds.
	Data                            bool
	FloatPrecision, DoublePrecision int
	// ExactFloats and ExactDoubles add digits to a number that would otherwise be read back as another one.
	ExactFloats, ExactDoubles bool
	TimeFormat                string // as for strftime
	Zone                      *time.Location
	Null, True, False         string
	DecimalSep, ThousandsSep  string
}

// Default returns the format of cqlsh's tables.
func Default() Format {
	return Format{FloatPrecision: 5, DoublePrecision: 5, TimeFormat: DefaultTimeFormat, Zone: time.UTC, Null: "null", True: "True", False: "False", DecimalSep: "."}
}

// Append appends the value of a column. An invalid one is appended as a blob.
func (f *Format) Append(dst []byte, t *types.Type, v []byte) []byte {
	if v == nil || f.Data && isEmpty(t, v) {
		return f.paint(dst, Red, f.Null)
	}
	if t.Validate(v) != nil {
		t = types.TBlob
	}
	p := precision{f.FloatPrecision, f.ExactFloats} // cqlsh uses this precision even for the doubles in a collection
	if t.Kind == types.Double {
		p = precision{f.DoublePrecision, f.ExactDoubles}
	}
	return f.value(dst, t, v, p, false)
}

// isEmpty reports whether v is Cassandra's special "empty" value. That value has zero bytes but is not null. Texts and blobs are excluded,
// because zero bytes are an ordinary value of those types.
func isEmpty(t *types.Type, v []byte) bool {
	return len(v) == 0 && !t.IsString() && t.Kind != types.Blob
}

// This method appends the valid value v. The parameter "inside" is true if v is part of another value, such as a collection. Texts,
// timestamps and addresses are then quoted.
func (f *Format) value(dst []byte, t *types.Type, v []byte, precision precision, inside bool) []byte {
	if isEmpty(t, v) {
		return dst
	}
	switch t.Kind {
	case types.Text, types.Ascii:
		return f.text(dst, v, Yellow, inside)
	case types.List, types.Set, types.Map, types.Vector, types.Tuple, types.UDT:
		return f.compound(dst, t, v, precision)
	case types.Blob, types.Custom:
		return f.reset(hex.AppendEncode(append(f.begin(dst, darkMagenta), "0x"...), v))
	}
	dst = f.begin(dst, green)
	if inside && (t.Kind == types.Timestamp || t.Kind == types.Inet) {
		return f.reset(append(f.scalar(append(dst, '\''), t, v, precision), '\''))
	}
	return f.reset(f.scalar(dst, t, v, precision))
}

func (f *Format) scalar(dst []byte, t *types.Type, v []byte, precision precision) []byte {
	switch t.Kind {
	case types.Boolean:
		if types.Bool(v) {
			return append(dst, f.True...)
		}
		return append(dst, f.False...)
	case types.Float:
		return f.float(dst, float64(types.Float32(v)), 32, precision)
	case types.Double:
		return f.float(dst, types.Float64(v), 64, precision)
	case types.Int, types.Bigint, types.Smallint, types.Tinyint, types.Varint, types.Counter, types.Decimal:
		if t.Kind == types.Counter {
			t = types.TBigint
		}
		return f.separate(t.AppendText(dst, v), len(dst))
	case types.Timestamp:
		return f.timestamp(dst, types.Int64(v))
	case types.Date:
		days := int64(types.Days(v))
		if day := time.Unix(days*24*60*60, 0).UTC(); printable(day) {
			return day.AppendFormat(dst, time.DateOnly)
		}
		return fmt.Append(dst, days)
	case types.Inet:
		address, _ := netip.AddrFromSlice(v)
		return address.AppendTo(dst)
	case types.Duration:
		if f.Data && t.IsZeroDuration(v) { // cqlsh writes nothing, which is read back as null
			return append(dst, "0s"...)
		}
	}
	return t.AppendText(dst, v)
}

// printable reports whether t is within the range of Python's dates. cqlsh prints a time outside that range as a number.
func printable(t time.Time) bool {
	year := t.Year()
	return year >= 1 && year <= 9999
}

func (f *Format) timestamp(dst []byte, ms int64) []byte {
	t, from := time.UnixMilli(ms).In(f.Zone), len(dst)
	if !printable(t) {
		return fmt.Append(dst, ms)
	}
	dst = timefmt.AppendFormat(dst, t, f.TimeFormat)
	if point := from + bytes.LastIndexByte(dst[from:], '.'); f.Data && point >= from && isMicroseconds(dst[point+1:]) {
		return slices.Delete(dst, point+4, point+7)
	}
	return dst
}

func isMicroseconds(b []byte) bool {
	return len(b)-len(bytes.TrimLeft(b, "0123456789")) == 6 && string(b[3:6]) == "000"
}

func (f *Format) compound(dst []byte, t *types.Type, v []byte, precision precision) []byte {
	brackets := "{}"
	switch t.Kind {
	case types.List, types.Vector:
		brackets = "[]"
	case types.Tuple:
		brackets = "()"
	}
	dst = f.paint(dst, Blue, brackets[:1])
	for i, p := range parts(t, v) {
		if i > 0 {
			dst = f.paint(dst, Blue, ", ")
		}
		if t.Kind == types.UDT {
			dst = f.paint(f.text(dst, []byte(t.Fields[i]), Yellow, false), Blue, ": ")
		}
		switch {
		case p.value != nil:
			dst = f.value(dst, p.of, p.value, precision, true)
		case t.Kind == types.UDT:
			dst = f.paint(dst, Red, f.Null)
		default:
			dst = f.paint(dst, green, "None")
		}
		if t.Kind == types.Map {
			dst = f.value(f.paint(dst, Blue, ": "), t.Elems[1], p.mapped, precision, true)
		}
	}
	return f.paint(dst, Blue, brackets[1:])
}

// part is one element of a collection, one field of a tuple or UDT, or one entry of a map.
type part struct {
	of            *types.Type
	value, mapped []byte
}

// parts splits a valid collection, vector, tuple or UDT into its elements.
func parts(t *types.Type, v []byte) (list []part) {
	switch t.Kind {
	case types.Tuple, types.UDT:
		for _, of := range t.Elems {
			p := part{of: of}
			p.value, v, _, _ = types.NextField(v)
			list = append(list, p)
		}
		return list
	case types.Vector:
		for range t.Dim {
			p := part{of: t.Elems[0]}
			p.value, v, _ = t.NextItem(v)
			list = append(list, p)
		}
		return list
	}
	n, v, _ := types.Elements(v)
	for range n {
		p := part{of: t.Elems[0]}
		if p.value, v, _ = types.NextElement(v); t.Kind == types.Map {
			p.mapped, v, _ = types.NextElement(v)
		}
		list = append(list, p)
	}
	// cqlsh sorts sets and maps again on the client, and Python orders UUIDs and addresses by their text.
	if k := t.Elems[0].Kind; t.Kind != types.List && (k == types.UUID || k == types.Timeuuid || k == types.Inet) {
		plain := Default()
		slices.SortFunc(list, func(a, b part) int {
			return bytes.Compare(plain.Append(nil, a.of, a.value), plain.Append(nil, b.of, b.value))
		})
	}
	return list
}
