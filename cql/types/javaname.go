package types

import (
	"encoding/hex"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// marshalPackage is the package of Cassandra's type classes, and the default for class names without a package.
const marshalPackage = "org.apache.cassandra.db.marshal."

// nativeClasses holds the class of each native type.
var nativeClasses = [...]string{
	Ascii: "AsciiType", Bigint: "LongType", Blob: "BytesType", Boolean: "BooleanType", Counter: "CounterColumnType",
	Decimal: "DecimalType", Double: "DoubleType", Float: "FloatType", Int: "Int32Type", Text: "UTF8Type",
	Timestamp: "TimestampType", UUID: "UUIDType", Varint: "IntegerType", Timeuuid: "TimeUUIDType", Inet: "InetAddressType",
	Date: "SimpleDateType", Time: "TimeType", Smallint: "ShortType", Tinyint: "ByteType", Duration: "DurationType",
	List: "ListType", Set: "SetType", Map: "MapType", Tuple: "TupleType", UDT: "UserType", Vector: "VectorType", Empty: "EmptyType",
}

// classTypes maps class names to native types, including classes that only older versions wrote.
var classTypes = map[string]*Type{
	"AsciiType": TAscii, "LongType": TBigint, "BytesType": TBlob, "BooleanType": TBoolean, "CounterColumnType": TCounter,
	"DecimalType": TDecimal, "DoubleType": TDouble, "FloatType": TFloat, "Int32Type": TInt, "UTF8Type": TText,
	"TimestampType": TTimestamp, "DateType": TTimestamp, "UUIDType": TUUID, "IntegerType": TVarint, "TimeUUIDType": TTimeuuid,
	"LegacyTimeUUIDType": TTimeuuid, "InetAddressType": TInet, "SimpleDateType": TDate, "TimeType": TTime, "ShortType": TSmallint,
	"ByteType": TTinyint, "DurationType": TDuration, "EmptyType": TEmpty,
}

// opaqueClasses lists Cassandra's type classes that have no CQL name. The map's value is true if the class takes parameters.
var opaqueClasses = map[string]bool{
	"CompositeType": true, "DynamicCompositeType": true, "ColumnToCollectionType": true,
	"LexicalUUIDType": false, "PartitionerDefinedOrder": true,
}

// JavaName returns the Java class name of t, as used in custom type options, SSTable headers and metadata ids, for
// example "org.apache.cassandra.db.marshal.FrozenType(org.apache.cassandra.db.marshal.ListType(...))". Source: the
// toString methods of org.apache.cassandra.db.marshal.
func (t *Type) JavaName() string {
	var b strings.Builder
	t.printJava(&b, false)
	return b.String()
}

// printJava prints t as a Java class name. Only the outermost frozen type is wrapped in FrozenType, so the wrapper is left out if the
// parameter inFrozen is true.
func (t *Type) printJava(b *strings.Builder, inFrozen bool) {
	if t.Kind == Custom {
		b.WriteString(t.Class)
		return
	}
	wrap := t.Frozen && !inFrozen && (t.IsCollection() || t.Kind == UDT)
	if wrap {
		b.WriteString(marshalPackage + "FrozenType(")
	}
	b.WriteString(marshalPackage)
	b.WriteString(nativeClasses[t.Kind])
	if len(t.Elems) > 0 || t.Kind == Tuple || t.Kind == UDT {
		b.WriteByte('(')
		// A vector is always frozen. Its own name is not wrapped in FrozenType, but the name of its element type can be.
		t.printJavaParameters(b, inFrozen || t.Frozen && t.Kind != Vector)
		b.WriteByte(')')
	}
	if wrap {
		b.WriteByte(')')
	}
}

// printJavaParameters prints the parameters of a class.
func (t *Type) printJavaParameters(b *strings.Builder, inFrozen bool) {
	if t.Kind == Vector {
		t.Elems[0].printJava(b, inFrozen)
		b.WriteString(" , ")
		b.WriteString(strconv.Itoa(t.Dim))
		return
	}
	if t.Kind == UDT {
		b.WriteString(t.Keyspace)
		b.WriteByte(',')
		b.WriteString(hex.EncodeToString([]byte(t.Name)))
	}
	for i, e := range t.Elems {
		if i > 0 || t.Kind == UDT {
			b.WriteByte(',')
		}
		if t.Kind == UDT {
			b.WriteString(hex.EncodeToString([]byte(t.Fields[i])))
			b.WriteByte(':')
		}
		e.printJava(b, inFrozen)
	}
}

// IsReversedName reports whether a class name is a ReversedType, which means a column in descending order.
func IsReversedName(s string) bool {
	rest, ok := strings.CutPrefix(strings.TrimPrefix(strings.TrimSpace(s), marshalPackage), "ReversedType")
	return ok && strings.HasPrefix(strings.TrimSpace(rest), "(")
}

// ParseJavaName parses a Java class name, with or without packages. It drops a ReversedType wrapper, because the sort order is a property
// of the column (see IsReversedName). A Cassandra class without a CQL name gives a Custom type. Any other unknown class causes a
// ConfigurationException. Invalid syntax causes a SyntaxException. Source: org.apache.cassandra.db.marshal.TypeParser.
func ParseJavaName(s string) (*Type, error) {
	p := &nameParser{s: s}
	t, err := p.javaType(0)
	if err != nil {
		return nil, err
	}
	if p.skip(); p.i < len(s) {
		return nil, p.javaSyntax("unexpected character '" + s[p.i:p.i+1] + "'")
	}
	return t, nil
}

const (
	// maxTypeDepth is the maximum nesting depth of parsed types, because later code processes them recursively.
	maxTypeDepth = 64
	// maxJavaDepth limits the nesting of types that are written as Java class names. The limit is high, because the parser must be able to
	// read every type that a schema has ever accepted from an SSTable header. A type nests more deeply in such a header than in CQL. The
	// header spells out user types, and adds wrappers such as FrozenType.
	maxJavaDepth = 2048
)

// nameParser parses Java class names and CQL names of types.
type nameParser struct {
	s string
	i int
	// This field counts how many classes without a CQL name enclose the current position.
	opaque int
}

// skip skips blanks.
func (p *nameParser) skip() {
	for p.i < len(p.s) && (p.s[p.i] == ' ' || p.s[p.i] == '\t' || p.s[p.i] == '\n' || p.s[p.i] == '\r') {
		p.i++
	}
}

// take skips blanks, and then consumes the next character if it is c. It reports whether it consumed c.
func (p *nameParser) take(c byte) bool {
	p.skip()
	if p.i < len(p.s) && p.s[p.i] == c {
		p.i++
		return true
	}
	return false
}

// This method consumes and returns the next word. A word consists of letters, digits, underscores and the characters in the string
// "others".
func (p *nameParser) word(others string) string {
	p.skip()
	start := p.i
	for p.i < len(p.s) {
		c := p.s[p.i]
		if c != '_' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && strings.IndexByte(others, c) < 0 {
			break
		}
		p.i++
	}
	return p.s[start:p.i]
}

// javaSyntax returns the error for invalid syntax at the current position.
func (p *nameParser) javaSyntax(what string) *cql.Error {
	return cql.Syntaxf("Syntax error parsing '%s' at char %d: %s", p.s, p.i, what)
}

// javaType parses a class with its parameters.
func (p *nameParser) javaType(depth int) (*Type, error) {
	if depth > maxJavaDepth {
		return nil, p.javaSyntax("types are nested too deeply")
	}
	class := p.javaClass()
	if t := classTypes[class]; t != nil {
		return t, nil
	}
	switch class {
	case "FrozenType", "ReversedType", "ListType", "SetType", "MapType", "TupleType":
		args, err := p.javaArguments(depth)
		if err != nil {
			return nil, err
		}
		return p.javaCompound(class, args)
	case "VectorType":
		return p.javaVector(depth)
	case "UserType":
		return p.javaUserType(depth)
	}
	if _, ok := opaqueClasses[class]; ok {
		return p.javaOpaque(class, depth)
	}
	if !strings.Contains(class, ".") {
		class = marshalPackage + class
	}
	return nil, cql.Configf("Unable to find abstract-type class '%s'", class)
}

// javaArguments parses a list of types in parentheses.
func (p *nameParser) javaArguments(depth int) ([]*Type, error) {
	if !p.take('(') {
		return nil, p.javaSyntax("expecting '('")
	}
	var args []*Type
	for !p.take(')') {
		if len(args) > 0 && !p.take(',') {
			return nil, p.javaSyntax("expecting ',' or ')'")
		}
		t, err := p.javaType(depth + 1)
		if err != nil {
			return nil, err
		}
		args = append(args, t)
	}
	return args, nil
}

// javaCompound creates a type from its arguments.
func (p *nameParser) javaCompound(class string, args []*Type) (*Type, error) {
	want := 1
	if class == "MapType" {
		want = 2
	}
	if class == "TupleType" {
		want = max(len(args), 1)
	}
	if len(args) != want {
		return nil, cql.Configf("%s takes exactly %d type parameters", class, want)
	}
	switch class {
	case "FrozenType":
		return args[0].Freeze(), nil
	case "ReversedType":
		return args[0], nil
	case "ListType":
		return ListOf(args[0], false), nil
	case "SetType":
		return SetOf(args[0], false), nil
	case "MapType":
		return MapOf(args[0], args[1], false), nil
	}
	return TupleOf(args...).Freeze(), nil
}

// javaVector parses the parameters of a VectorType, which have the form (element, dimension).
func (p *nameParser) javaVector(depth int) (*Type, error) {
	if !p.take('(') {
		return nil, p.javaSyntax("expecting '('")
	}
	elem, err := p.javaType(depth + 1)
	if err != nil {
		return nil, err
	}
	if !p.take(',') {
		return nil, p.javaSyntax("expecting ','")
	}
	dim, err := strconv.ParseInt(p.word("-"), 10, 32)
	if err != nil || dim <= 0 {
		return nil, cql.Invalidf("vectors may only have positive dimensions; given %d", dim)
	}
	if !p.take(')') {
		return nil, p.javaSyntax("expecting ')'")
	}
	return VectorOf(elem, int(dim)).Freeze(), nil
}

// javaUserType parses the parameters of a UserType, which have the form (keyspace,name,field:type,...). The names of the type and of its
// fields are in hexadecimal.
func (p *nameParser) javaUserType(depth int) (*Type, error) {
	t := &Type{Kind: UDT}
	if !p.take('(') {
		return nil, p.javaSyntax("expecting '('")
	}
	t.Keyspace = p.word("")
	if !p.take(',') {
		return nil, p.javaSyntax("expecting ','")
	}
	name, err := hex.DecodeString(p.word(""))
	if err != nil {
		return nil, p.javaSyntax(err.Error())
	}
	t.Name = string(name)
	for !p.take(')') {
		if !p.take(',') {
			return nil, p.javaSyntax("expecting ',' or ')'")
		}
		field, err := hex.DecodeString(p.word(""))
		if err != nil {
			return nil, p.javaSyntax(err.Error())
		}
		if !p.take(':') {
			return nil, p.javaSyntax("expecting ':'")
		}
		elem, err := p.javaType(depth + 1)
		if err != nil {
			return nil, err
		}
		t.Fields, t.Elems = append(t.Fields, string(field)), append(t.Elems, elem)
	}
	return t, nil
}
