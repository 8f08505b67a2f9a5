package java

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

var (
	cTuple     = declare(driver + "TupleValue")
	cUDT       = declare(driver + "UDTValue")
	cTupleType = declare(driver + "TupleType")
	cUserType  = declare(driver + "UserType")
	cContext   = declare("interface org.apache.cassandra.cql3.functions.UDFContext")
)

// record is a TupleValue or a UDTValue. Its fields are encoded, as in Cassandra, so a getter returns a copy.
type record struct {
	t      *types.Type
	fields [][]byte
	// typeBytes is the memory that t takes, if the user function itself created that type.
	typeBytes int
}

func (m *machine) decodeRecord(t *types.Type, v []byte) *record {
	m.alloc(objectBytes + 24*len(t.Elems) + len(v))
	r, v := &record{t: t, fields: make([][]byte, len(t.Elems))}, slices.Clone(v)
	for i := range r.fields {
		var err error
		if r.fields[i], v, _, err = types.NextField(v); err != nil {
			invalidValue(t)
		}
	}
	return r
}

// appendFields encodes r as a value of type t, which must have the same fields.
func (r *record) appendFields(m *machine, dst []byte, t *types.Type) []byte {
	if r.t != t && !slices.EqualFunc(r.t.Elems, t.Elems, func(a, b *types.Type) bool { return a.Freeze().Equal(b.Freeze()) }) {
		invalidValue(t)
	}
	for _, f := range r.fields {
		dst = types.AppendField(grow(m, dst, 4+len(f), 1), f)
	}
	return dst
}

func (r *record) class() *class { return javaClass(r.t) }

func (r *record) held(func(object)) (n int) {
	for _, f := range r.fields {
		n += 24 + cap(f)
	}
	return n + r.typeBytes
}

func (r *record) objects(m *machine) []object {
	all := make([]object, len(r.fields))
	for i := range all {
		all[i] = r.get(m, i).o
	}
	return all
}

// get returns field i as a Java value. A null collection is returned as an empty collection.
func (r *record) get(m *machine, i int) value {
	if t := r.t.Elems[i]; t.IsCollection() && r.fields[i] == nil {
		return ref(m.decodeCollection(t, nil))
	}
	return ref(m.decode(r.t.Elems[i], r.fields[i]))
}

func (r *record) hash(m *machine) (h int32) {
	h = 31
	for _, o := range r.objects(m) {
		h += m.hashOf(o) + int32(boolean(o == nil).n)
	}
	return h
}

func (r *record) equals(m *machine, o object) bool {
	other, ok := o.(*record)
	return ok && r.t.Freeze().Equal(other.t.Freeze()) && slices.EqualFunc(r.objects(m), other.objects(m), m.equal)
}

func (r *record) text(m *machine) units { return m.appendLiteral(nil, r.t, r) }

// appendLiteral prints a value as the driver does. Source: TypeCodec.format.
func (m *machine) appendLiteral(out units, t *types.Type, o object) units {
	var parts []object
	brackets := "{}"
	switch x := o.(type) {
	case nil:
		return m.add(out, ascii("NULL"))
	case *record:
		if parts = x.objects(m); t.Kind == types.Tuple {
			brackets = "()"
		}
	case *mapping:
		for e := range x.t.all(m) {
			parts = append(parts, e.key, e.value)
		}
	case collection:
		if parts = m.snapshot(x); t.Kind != types.Set {
			brackets = "[]"
		}
	case *date:
		return m.add(out, primitiveText(kLong, x.millis))
	case *day:
		return m.add(out, units{'\''}, x.text(m), units{'\''})
	case *inet:
		return m.add(out, units{'\''}, x.host(), units{'\''})
	default:
		v := m.encode(t, o)
		m.alloc(2 * len(v))
		return m.add(out, m.text(string(t.AppendCQL(nil, v))).o.(*str).u)
	}
	out = m.add(out, ascii(brackets[:1]))
	for i, part := range parts {
		if t.Kind == types.Map && i%2 == 1 {
			out = m.add(out, units{':'})
		} else if i > 0 {
			out = m.add(out, units{','})
		}
		if t.Kind == types.UDT {
			out = m.add(out, encodeUnits(types.QuoteIdent(t.Fields[i])+":"))
		}
		out = m.appendLiteral(out, t.Elems[i%len(t.Elems)], part)
	}
	return m.add(out, ascii(brackets[1:]))
}

// This method returns the Java call's receiver, which is a tuple or UDT value, and the index of the field that a[1] selects. a[1] is the
// field's name if the parameter "named" is true, and otherwise the field's position.
func (a args) field(m *machine, named bool) (*record, int) {
	r := a[0].o.(*record)
	if !named {
		return r, checkIndex(cArrayIndex, a.int(1), len(r.fields))
	}
	given := m.goText(a.units(1))
	name := strings.ToLower(given)
	if inner, ok := strings.CutPrefix(given, `"`); ok && strings.HasSuffix(inner, `"`) {
		name = strings.ReplaceAll(inner[:len(inner)-1], `""`, `"`)
	} else if strings.ContainsFunc(name, func(r rune) bool { return r != '_' && digit(r, 36) < 0 }) {
		name = given
	}
	i := slices.Index(r.t.Fields, name)
	if m.step(len(r.fields)); i < 0 {
		throw(cIllegalArgument, given+" is not a field defined in this UDT")
	}
	return r, i
}

// checkCodec throws CodecNotFoundException unless values of the CQL type t have the Java class c. For a collection, elems holds the
// expected classes of the elements.
func checkCodec(t *types.Type, c *class, elems args) {
	ok := javaClass(t) == c || c == cObject
	for i, e := range elems {
		ok = ok && subtype(javaClass(t.Elems[i]).raw, as[*classObject](e.o).t.boxed(), false)
	}
	if !ok {
		throwf(cCodecNotFound, "Codec not found for requested operation: [%s <-> %s]", t, c.name)
	}
}

// accessors lists the getters and setters of tuples and UDT values. For example, the entry Bool:boolean stands for getBool and setBool,
// which use the Java type boolean.
const accessors = "Bool:boolean Byte:byte Short:short Int:int Long:long Time:long Float:float Double:double String:String Bytes:ByteBuffer " +
	"Varint:BigInteger Decimal:BigDecimal Timestamp:Date UUID:UUID Inet:InetAddress TupleValue:TupleValue UDTValue:UDTValue " +
	"Date:" + driver + "LocalDate List:List<T> Vector:List<T> Set:Set<T> Map:Map<K,V>"

// recordType is a TupleType or a UserType.
type recordType struct {
	of   *class
	like *record
}

func (t *recordType) class() *class               { return t.of }
func (t *recordType) held(visit func(object)) int { visit(t.like); return 0 }

func (t *recordType) newValue(m *machine, values []object) value {
	r := m.decodeRecord(t.like.t, nil)
	if r.typeBytes = t.like.typeBytes; values != nil && len(values) != len(r.fields) {
		throwf(cIllegalArgument, "Invalid number of values. Expecting %d but got %d", len(r.fields), len(values))
	}
	for i, o := range values {
		if o != nil && !isInstance(o, javaClass(r.t.Elems[i]).raw) {
			checkCodec(r.t.Elems[i], o.class(), nil)
		}
		r.fields[i] = m.encode(r.t.Elems[i], o)
	}
	return ref(r)
}

func defineRecords() {
	for c, of := range map[*class]*class{cTuple: cTupleType, cUDT: cUserType} {
		c.def(of.simple+" getType()", func(m *machine, a args) value { m.alloc(objectBytes); return ref(&recordType{of, a[0].o.(*record)}) })
		of.def(c.simple+" newValue()", func(m *machine, a args) value { return a[0].o.(*recordType).newValue(m, nil) })
	}
	cTupleType.def("TupleValue newValue(Object...)", func(m *machine, a args) value { return a[0].o.(*recordType).newValue(m, a.array(1).refs) })
	defineAccessors(cTuple, "int")
	defineAccessors(cUDT, "int")
	defineAccessors(cUDT, "String")
}

// defineAccessors adds the getters and setters to the class of tuples or UDT values. key is the Java type of their first parameter, which
// selects a field by name or by position.
func defineAccessors(c *class, key string) {
	named := key == "String"
	def := func(signatures string, run func(m *machine, r *record, i int, a args) value) {
		c.def(strings.NewReplacer("Self", c.simple, "$", key).Replace(signatures), func(m *machine, a args) value {
			r, i := a.field(m, named)
			return run(m, r, i, a)
		})
	}
	set := func(m *machine, r *record, i int, o object) value {
		r.fields[i] = m.encode(r.t.Elems[i], o)
		return ref(r)
	}
	def("boolean isNull($)", func(_ *machine, r *record, i int, _ args) value { return boolean(r.fields[i] == nil) })
	def("Self setToNull($)", func(m *machine, r *record, i int, _ args) value { return set(m, r, i, nil) })
	def("Object getObject($)", func(m *machine, r *record, i int, _ args) value { return r.get(m, i) })
	checkClass := func(t *types.Type, literal object) {
		if c := as[*classObject](literal).t.boxed(); !subtype(javaClass(t).raw, c, false) && !subtype(c, javaClass(t).raw, false) {
			checkCodec(t, cClass, nil)
		}
	}
	def("T get($, Class<T>)", func(m *machine, r *record, i int, a args) value {
		checkClass(r.t.Elems[i], a[2].o)
		return r.get(m, i)
	})
	def("Self set($, T, Class<T>)", func(m *machine, r *record, i int, a args) value {
		checkClass(r.t.Elems[i], a[3].o)
		return set(m, r, i, a[2].o)
	})
	for accessor := range strings.FieldsSeq(accessors) {
		name, written, _ := strings.Cut(accessor, ":")
		t, literals := libraryType(written), ""
		for _, v := range t.args {
			literals += ", Class<" + v.name + ">"
		}
		k, class := t.kind, t.boxed().class
		def(written+" get"+name+"($"+literals+")", func(m *machine, r *record, i int, a args) value {
			if checkCodec(r.t.Elems[i], class, a[2:]); k.isPrimitive() {
				return value{n: m.decodePrimitive(r.t.Elems[i], r.fields[i])}
			}
			return r.get(m, i)
		})
		setter := "Self set" + name + "($, " + written + ")"
		if literals != "" && name != "Vector" {
			setter += "; " + strings.TrimSuffix(setter, ")") + literals + ")"
		}
		def(setter, func(m *machine, r *record, i int, a args) value {
			// A collection setter that is given no element classes encodes the value by the field's own type.
			if literals != "" && len(a) == 3 {
				if c, ok := a[2].o.(collection); ok && r.t.Elems[i].IsCollection() && r.t.Elems[i].Kind != types.Map {
					r.fields[i] = m.appendCollection(nil, r.t.Elems[i], c)
					return a[0]
				}
				if own := javaClass(r.t.Elems[i]).raw; a[2].o != nil && !isInstance(a[2].o, own) {
					badCast(a[2].o, own)
				}
				return set(m, r, i, a[2].o)
			}
			if checkCodec(r.t.Elems[i], class, a[3:]); k.isPrimitive() {
				return set(m, r, i, &box{k, a[2].n})
			}
			return set(m, r, i, a[2].o)
		})
	}
}

// udfContext makes tuples and values of user types. Source: org.apache.cassandra.cql3.functions.UDFContextImpl.
type udfContext struct{}

func (udfContext) class() *class { return cContext }

func defineContext() {
	for c, what := range map[*class]string{cTuple: "tuple type", cUDT: "UDT"} {
		def := func(signature string, typeOf func(m *machine, p *Program, a args) *types.Type) {
			cContext.def(c.simple+" "+strings.Replace(signature, "(", c.simple+"(", 1), func(m *machine, a args) value {
				before := m.used
				t := typeOf(m, m.program, a)
				typeBytes := m.used - before
				if javaClass(t) != c {
					throwf(cIllegalState, "Function argument is not a %s but a %s", what, t.Kind)
				}
				r := m.decodeRecord(t, nil)
				r.typeBytes = typeBytes
				return ref(r)
			})
		}
		def("newReturn()", func(_ *machine, p *Program, _ args) *types.Type { return p.Returns })
		def("newArg(int)", func(_ *machine, p *Program, a args) *types.Type {
			if a.int(1) < 0 || a.int(1) >= len(p.Args) {
				throwf(cIllegalArgument, "Function does not declare an argument with index %d", a.int(1))
			}
			return p.Args[a.int(1)]
		})
		def("newArg(String)", func(m *machine, p *Program, a args) *types.Type {
			i := slices.Index(p.Names, m.goText(a.units(1)))
			if i < 0 {
				throwf(cIllegalArgument, "Function does not declare an argument named '%s'", a.units(1))
			}
			return p.Args[i]
		})
		def("new(String)", func(m *machine, p *Program, a args) *types.Type {
			return m.namedType(p, m.goText(a.units(1)), c == cUDT)
		})
	}
}

// namedType returns the type that a text describes. If the parameter "user" is true, the text is the name of a user type. Otherwise the
// text is parsed as a CQL type.
func (m *machine) namedType(p *Program, text string, user bool) *types.Type {
	if user {
		if p.Types[text] == nil {
			throwf(cIllegalArgument, "No UDT named %s in keyspace %s", text, p.Keyspace)
		}
		return p.Types[text]
	}
	m.alloc(64 * len(text))
	t, err := types.Parse(text, func(_, name string) *types.Type { return p.Types[name] })
	if err != nil {
		throw(cIllegalArgument, err.Error())
	}
	return t
}
