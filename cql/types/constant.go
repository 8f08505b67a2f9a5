package types

import (
	"encoding/hex"

	"github.com/helenusdb/helenus/cql"
)

// ConstKind is the kind of a constant in CQL, in the order of ast.LiteralKind. Source:
// org.apache.cassandra.cql3.Constants.Type.
type ConstKind uint8

// The kinds. NaN and Infinity are ConstFloat.
const (
	ConstString ConstKind = iota
	ConstInteger
	ConstUUID
	ConstFloat
	ConstBoolean
	ConstHex
	ConstDuration
	ConstNull
)

// constNames holds Cassandra's names of the kinds in error messages.
var constNames = [...]string{"STRING", "INTEGER", "UUID", "FLOAT", "BOOLEAN", "HEX", "DURATION", "NULL"}

// String returns Cassandra's name of the kind in error messages.
func (k ConstKind) String() string { return constNames[k] }

// Assignability says how well a value fits the type of the column or parameter that it is assigned to. It is used to choose between
// overloaded functions. Source: org.apache.cassandra.cql3.AssignmentTestable.TestResult.
type Assignability uint8

// These are the values of Assignability, from the worst fit to the best.
const (
	NotAssignable Assignability = iota
	WeaklyAssignable
	ExactMatch
)

// preferredTypes holds the default type of each kind of constant. A constant is an exact match only for its default type. As in Cassandra,
// the default type of a hex constant is tinyint, although blob would be right.
var preferredTypes = [...]Kind{
	ConstString: Ascii, ConstInteger: Int, ConstUUID: UUID, ConstFloat: Double, ConstBoolean: Boolean, ConstHex: Tinyint,
	ConstDuration: Duration, ConstNull: Invalid,
}

// AcceptsConstant reports whether a constant of the given kind can be assigned to t, without looking at its text.
// Source: Constants.Literal.testAssignment and Constants.NullLiteral.testAssignment.
func (t *Type) AcceptsConstant(kind ConstKind) Assignability {
	switch {
	case kind == ConstNull:
		if t.Kind == Counter {
			return NotAssignable
		}
		return WeaklyAssignable
	case t.Kind == Custom || t.Kind == Tuple:
		return WeaklyAssignable
	case t.Kind == preferredTypes[kind]:
		return ExactMatch
	}
	accepted := false
	switch t.Kind {
	case Text, Inet:
		accepted = kind == ConstString
	case Timestamp, Date, Time:
		accepted = kind == ConstString || kind == ConstInteger
	case Tinyint, Smallint, Bigint, Counter, Varint, Duration:
		accepted = kind == ConstInteger
	case Decimal, Float:
		accepted = kind == ConstInteger || kind == ConstFloat
	case Double:
		accepted = kind == ConstInteger
	case Timeuuid:
		accepted = kind == ConstUUID
	case Blob:
		accepted = kind == ConstHex
	}
	if accepted {
		return WeaklyAssignable
	}
	return NotAssignable
}

// FromConstant converts a constant to a value of type t, and returns nil for null. The constant's text must come without quotes, and
// without the 0x of a hex constant. The caller must check AcceptsConstant first, because FromConstant reports only errors in the text.
// Source: Constants.Literal.parsedValue.
func (t *Type) FromConstant(kind ConstKind, text string) ([]byte, error) {
	switch {
	case kind == ConstNull:
		return nil, nil
	case kind == ConstHex:
		v, err := hex.DecodeString(text)
		if err != nil {
			return nil, cql.Invalidf("cannot parse '%s' as hex bytes", text)
		}
		if t.Kind == Custom { // as in Cassandra, such a constant is checked only if it is written
			return v, nil
		}
		return v, t.Validate(v)
	case t.Kind == Counter:
		return TBigint.FromString(text)
	}
	return t.FromString(text)
}
