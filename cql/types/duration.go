package types

import (
	"math"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/vint"
)

// DurationValue is a value of the duration type: months, days and nanoseconds, which are separate and all have the same
// sign.
type DurationValue struct {
	Months, Days int32
	Nanos        int64
}

// AppendDuration appends the encoding of d: three signed vints.
func AppendDuration(dst []byte, d DurationValue) []byte {
	return vint.AppendSigned(vint.AppendSigned(vint.AppendSigned(dst, int64(d.Months)), int64(d.Days)), d.Nanos)
}

// ParseDurationBytes decodes a duration. Like Cassandra, it ignores further bytes. The error is an InvalidRequest.
// Source: DurationSerializer.validate.
func ParseDurationBytes(v []byte) (DurationValue, error) {
	d, _, err := cutDuration(v)
	return d, err
}

// cutDuration is ParseDurationBytes, and also returns the bytes after the duration.
func cutDuration(v []byte) (d DurationValue, rest []byte, err error) {
	if len(v) < 3 {
		return DurationValue{}, nil, cql.Invalidf("Expected at least 3 bytes for a duration (%d)", len(v))
	}
	months, v, ok1 := vint.ReadSigned(v)
	days, v, ok2 := vint.ReadSigned(v)
	nanos, rest, ok3 := vint.ReadSigned(v)
	switch {
	case !ok1 || !ok2 || !ok3:
		return DurationValue{}, nil, cql.Invalidf("Not enough bytes to read a duration")
	case months != int64(int32(months)):
		return DurationValue{}, nil, cql.Invalidf("The duration months must be a 32 bits integer but was: %d", months)
	case days != int64(int32(days)):
		return DurationValue{}, nil, cql.Invalidf("The duration days must be a 32 bits integer but was: %d", days)
	}
	d = DurationValue{int32(months), int32(days), nanos}
	if !d.oneSign() {
		return DurationValue{}, nil, cql.Invalidf("The duration months, days and nanoseconds must be all of the same sign (%d, %d, %d)",
			months, days, nanos)
	}
	return d, rest, nil
}

// oneSign reports whether all non-zero fields of d have the same sign.
func (d DurationValue) oneSign() bool {
	return d.Months >= 0 && d.Days >= 0 && d.Nanos >= 0 || d.Months <= 0 && d.Days <= 0 && d.Nanos <= 0
}

// IsNegative reports whether d is below zero.
func (d DurationValue) IsNegative() bool { return d.Months < 0 || d.Days < 0 || d.Nanos < 0 }

// Negate returns -d; ok is false if that overflows.
func (d DurationValue) Negate() (n DurationValue, ok bool) {
	if d.Months == math.MinInt32 || d.Days == math.MinInt32 || d.Nanos == math.MinInt64 {
		return DurationValue{}, false
	}
	return DurationValue{-d.Months, -d.Days, -d.Nanos}, true
}
