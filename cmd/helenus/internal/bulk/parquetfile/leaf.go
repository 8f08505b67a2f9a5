package parquetfile

import (
	"encoding/binary"
	"errors"
	"math/big"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
)

// leafType says how the values of one of Parquet's columns are read.
type leafType struct {
	of *types.Type
	// encode appends a value in the CQL encoding of the type "of", or as a text if isText is set.
	encode func(dst []byte, v parquet.Value) []byte
	isText bool
}

func leafTypeOf(c *parquet.Column) (leafType, error) {
	if old := c.Type().ConvertedType(); old != nil && *old == deprecated.Interval {
		return leafType{of: types.TDuration, encode: appendInterval}, nil
	}
	switch t := annotation(c).(type) {
	case *format.StringType, *format.EnumType, *format.JsonType, *format.NullType:
		return leafType{of: types.TText, encode: appendBytes, isText: true}, nil
	case *format.UUIDType:
		return leafType{of: types.TUUID, encode: appendBytes}, nil
	case *format.DateType:
		return leafType{of: types.TDate, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendDate(dst, v.Int32()) }}, nil
	case *format.TimeType:
		unit := int64(t.Unit.Value.Duration())
		return leafType{of: types.TTime, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendInt64(dst, signed(v)*unit) }}, nil
	case *format.TimestampType:
		unit := t.Unit.Value.Duration()
		if unit == time.Millisecond {
			return leafType{of: types.TTimestamp, encode: appendInt64}, nil
		}
		return fineTimestamp(func(v parquet.Value) time.Time { return valuetext.TimeAt(v.Int64(), unit) }), nil
	case *format.DecimalType:
		return leafType{of: types.TDecimal, encode: func(dst []byte, v parquet.Value) []byte { return appendDecimal(dst, v, t.Scale) }}, nil
	case *format.IntType:
		if !t.IsSigned {
			return unsignedType(t.BitWidth), nil
		}
	case *format.Float16Type:
		return leafType{}, errors.New("the type FLOAT16 is not supported")
	}
	return physicalType(c.Type().Kind()), nil
}

func physicalType(kind parquet.Kind) leafType {
	switch kind {
	case parquet.Boolean:
		return leafType{of: types.TBoolean, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendBool(dst, v.Boolean()) }}
	case parquet.Int32:
		return leafType{of: types.TInt, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendInt32(dst, v.Int32()) }}
	case parquet.Int64:
		return leafType{of: types.TBigint, encode: appendInt64}
	case parquet.Float:
		return leafType{of: types.TFloat, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendFloat32(dst, v.Float()) }}
	case parquet.Double:
		return leafType{of: types.TDouble, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendFloat64(dst, v.Double()) }}
	case parquet.Int96: // the timestamp of Spark and Hive: nanoseconds of the day, and a Julian day
		return fineTimestamp(func(v parquet.Value) time.Time {
			const julianEpoch = 2440588
			words := v.Int96()
			return time.Unix((int64(words[2])-julianEpoch)*24*60*60, int64(words[1])<<32|int64(words[0])).UTC()
		})
	}
	return leafType{of: types.TBlob, encode: appendBytes}
}

func unsignedType(bits int8) leafType {
	if bits < 64 {
		return leafType{of: types.TBigint, encode: func(dst []byte, v parquet.Value) []byte { return types.AppendInt64(dst, int64(v.Uint32())) }}
	}
	return leafType{of: types.TVarint, encode: func(dst []byte, v parquet.Value) []byte {
		return types.AppendVarint(dst, new(big.Int).SetUint64(v.Uint64()))
	}}
}

// fineTimestamp reads times that are finer than those of CQL. They become texts, so that their conversion notices what it cuts off.
func fineTimestamp(timeOf func(parquet.Value) time.Time) leafType {
	return leafType{of: types.TTimestamp, isText: true, encode: func(dst []byte, v parquet.Value) []byte { return timeOf(v).AppendFormat(dst, time.RFC3339Nano) }}
}

func signed(v parquet.Value) int64 {
	if v.Kind() == parquet.Int32 {
		return int64(v.Int32())
	}
	return v.Int64()
}

func appendBytes(dst []byte, v parquet.Value) []byte { return v.AppendBytes(dst) }
func appendInt64(dst []byte, v parquet.Value) []byte { return types.AppendInt64(dst, v.Int64()) }

func appendDecimal(dst []byte, v parquet.Value, scale int32) []byte {
	if dst = types.AppendInt32(dst, scale); v.Kind() == parquet.Int32 || v.Kind() == parquet.Int64 {
		return types.AppendVarint64(dst, signed(v))
	}
	return types.AppendVarint(dst, types.ParseVarintBytes(v.ByteArray()))
}

// appendInterval converts an INTERVAL, which has months, days and milliseconds.
func appendInterval(dst []byte, v parquet.Value) []byte {
	part := func(i int) uint32 { return binary.LittleEndian.Uint32(v.ByteArray()[4*i:]) }
	return types.AppendDuration(dst, types.DurationValue{Months: int32(part(0)), Days: int32(part(1)), Nanos: int64(part(2)) * 1e6})
}
