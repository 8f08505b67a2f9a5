// Package types implements the CQL types: validating, comparing, parsing and printing values, as text and as JSON. Everywhere in the
// server, from the protocol to the disk, a value is a []byte in its wire encoding. It is decoded only to compare, compute or print it. A
// nil slice is null. A slice of length zero is Cassandra's "empty" value, if the type allows one. Source: org.apache.cassandra.db.marshal,
// org.apache.cassandra.serializers.
package types

import (
	"slices"
	"strconv"
	"strings"
)

// Kind identifies a native type or the structure of a compound one.
type Kind uint8

// The kinds. Varchar is Text: Cassandra has one type with both names and prints it as text.
const (
	Invalid Kind = iota
	Custom       // a Cassandra class without a CQL name
	Ascii
	Bigint
	Blob
	Boolean
	Counter
	Decimal
	Double
	Float
	Int
	Text
	Timestamp
	UUID
	Varint
	Timeuuid
	Inet
	Date
	Time
	Smallint
	Tinyint
	Duration
	List
	Set
	Map
	Tuple
	UDT
	Vector
	Empty // org.apache.cassandra.db.marshal.EmptyType
)

// Type is a CQL type. It is immutable and can be shared between goroutines. Compare types with Equal, never by pointer.
type Type struct {
	Kind Kind
	// Frozen says that a collection or UDT is stored as one cell. It is always true for tuples and vectors, and false
	// for native types.
	Frozen bool
	// Elems holds the element types. A list, set or vector has one. A map has two, for its keys and its values. A tuple or UDT has one for
	// each field.
	Elems []*Type
	// Dim is the number of elements of a vector.
	Dim int
	// Keyspace, Name and Fields are the names of a UDT and its fields, in declaration order.
	Keyspace, Name string
	Fields         []string
	// Class is the Java class of a Custom type.
	Class string
	// OwnOrder says that a LexicalUUIDType, CompositeType or DynamicCompositeType sorts as in Cassandra. It is false in a schema that was
	// stored before format 15, whose rows are sorted by the bytes of such values. Equal ignores it.
	OwnOrder bool
	// parts describes a composite with OwnOrder.
	parts *composite
}

// The native types, each as a shared Type.
var (
	TAscii     = &Type{Kind: Ascii}
	TBigint    = &Type{Kind: Bigint}
	TBlob      = &Type{Kind: Blob}
	TBoolean   = &Type{Kind: Boolean}
	TCounter   = &Type{Kind: Counter}
	TDecimal   = &Type{Kind: Decimal}
	TDouble    = &Type{Kind: Double}
	TFloat     = &Type{Kind: Float}
	TInt       = &Type{Kind: Int}
	TText      = &Type{Kind: Text}
	TTimestamp = &Type{Kind: Timestamp}
	TUUID      = &Type{Kind: UUID}
	TVarint    = &Type{Kind: Varint}
	TTimeuuid  = &Type{Kind: Timeuuid}
	TInet      = &Type{Kind: Inet}
	TDate      = &Type{Kind: Date}
	TTime      = &Type{Kind: Time}
	TSmallint  = &Type{Kind: Smallint}
	TTinyint   = &Type{Kind: Tinyint}
	TDuration  = &Type{Kind: Duration}
	TEmpty     = &Type{Kind: Empty}
)

// ListOf returns the type list<elem>. A frozen list is stored as one cell.
func ListOf(elem *Type, frozen bool) *Type {
	return &Type{Kind: List, Frozen: frozen, Elems: []*Type{elem}}
}

// SetOf returns set<elem>.
func SetOf(elem *Type, frozen bool) *Type {
	return &Type{Kind: Set, Frozen: frozen, Elems: []*Type{elem}}
}

// MapOf returns map<key, value>.
func MapOf(key, value *Type, frozen bool) *Type {
	return &Type{Kind: Map, Frozen: frozen, Elems: []*Type{key, value}}
}

// TupleOf returns tuple<elems...>, which is always frozen.
func TupleOf(elems ...*Type) *Type { return &Type{Kind: Tuple, Frozen: true, Elems: elems} }

// VectorOf returns vector<elem, dim>, which is always frozen.
func VectorOf(elem *Type, dim int) *Type {
	return &Type{Kind: Vector, Frozen: true, Elems: []*Type{elem}, Dim: dim}
}

var kindNames = [...]string{
	Invalid: "invalid", Custom: "custom", Ascii: "ascii", Bigint: "bigint", Blob: "blob", Boolean: "boolean", Counter: "counter",
	Decimal: "decimal", Double: "double", Float: "float", Int: "int", Text: "text", Timestamp: "timestamp", UUID: "uuid",
	Varint: "varint", Timeuuid: "timeuuid", Inet: "inet", Date: "date", Time: "time", Smallint: "smallint", Tinyint: "tinyint",
	Duration: "duration", List: "list", Set: "set", Map: "map", Tuple: "tuple", UDT: "udt", Vector: "vector", Empty: "empty",
}

// String returns the kind's CQL name.
func (k Kind) String() string { return kindNames[k] }

// IsCollection reports whether t is a list, set or map.
func (t *Type) IsCollection() bool { return t.Kind == List || t.Kind == Set || t.Kind == Map }

// IsMultiCell reports whether a column of type t has one cell for each element or field. That is the case for non-frozen collections and
// UDTs. Source: AbstractType.isMultiCell.
func (t *Type) IsMultiCell() bool { return (t.IsCollection() || t.Kind == UDT) && !t.Frozen }

// Freeze returns t with all nested types frozen, or t itself if they already are.
func (t *Type) Freeze() *Type {
	if len(t.Elems) == 0 {
		return t
	}
	c := *t
	c.Frozen = true
	c.Elems = make([]*Type, len(t.Elems))
	same := t.Frozen
	for i, e := range t.Elems {
		c.Elems[i] = e.Freeze()
		same = same && c.Elems[i] == e
	}
	if same {
		return t
	}
	return &c
}

// Equal reports whether t and b are the same type. A frozen type differs from its non-frozen form. Two UDTs are equal if they have the
// same keyspace, name, field names and field types.
func (t *Type) Equal(b *Type) bool {
	if t == b {
		return true
	}
	if t == nil || b == nil || t.Kind != b.Kind || t.Frozen != b.Frozen || t.Dim != b.Dim ||
		t.Keyspace != b.Keyspace || t.Name != b.Name || t.Class != b.Class {
		return false
	}
	return slices.Equal(t.Fields, b.Fields) && slices.EqualFunc(t.Elems, b.Elems, (*Type).Equal)
}

// String returns t in CQL syntax as system_schema shows it, such as "frozen<map<text, int>>". A UDT appears by its name, quoted if
// necessary. A vector appears without frozen<>. Types nested within a frozen type have their own frozen<>.
func (t *Type) String() string {
	var b strings.Builder
	t.print(&b)
	return b.String()
}

func (t *Type) print(b *strings.Builder) {
	wrap := t.Frozen && (t.IsCollection() || t.Kind == UDT || t.Kind == Tuple)
	if wrap {
		b.WriteString("frozen<")
	}
	switch t.Kind {
	case List, Set, Map, Tuple, Vector:
		b.WriteString(t.Kind.String())
		b.WriteByte('<')
		for i, e := range t.Elems {
			if i > 0 {
				b.WriteString(", ")
			}
			e.print(b)
		}
		if t.Kind == Vector {
			b.WriteString(", ")
			b.WriteString(strconv.Itoa(t.Dim))
		}
		b.WriteByte('>')
	case UDT:
		b.WriteString(QuoteIdent(t.Name))
	case Custom:
		b.WriteByte('\'')
		b.WriteString(t.Class)
		b.WriteByte('\'')
	default:
		b.WriteString(t.Kind.String())
	}
	if wrap {
		b.WriteByte('>')
	}
}
