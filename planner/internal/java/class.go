package java

import (
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// driver is the Java package of the classes that represent CQL values, such as UDTValue.
const driver = "org.apache.cassandra.cql3.functions.types."

// class is a class or interface of the built-in Java library. Until loadLibrary has run, only its name may be used.
type class struct {
	name, simple       string
	header             string
	final, isInterface bool
	params             []string
	supers             []*typ
	// ancestors holds all supertypes, and the class itself.
	ancestors map[*class]bool
	raw       *typ
	// primitive is the primitive type that the class boxes, or kVoid.
	primitive kind
	methods   map[string][]*method
	fields    map[string]*expr
}

// method is a method or, with the name "new", a constructor.
type method struct {
	owner           *class
	name            string
	static, varargs bool
	params          []*typ
	result          *typ
	// This field is the checked exception that the method declares, or nil.
	throws *class
	run    builtin
	// This callback, if not nil, checks a pattern at compile time. It is called with the Java call's first String argument, if that
	// argument is a constant.
	vet func(m *machine, pattern *str)
}

// builtin is the Go implementation of a Java library method. The receiver of an instance method is a[0], and is never null. Variable
// arguments arrive as one array.
type builtin func(m *machine, a args) value

var (
	classes []*class
	// This map finds a class by its full name. A class that needs no import is also listed under its simple name.
	named = map[string]*class{}
)

// declare adds a class to the library. The header is "[final|interface] name[<params>] [: supertype; ...]". Type
// variables are single letters.
func declare(header string) *class {
	c := &class{header: header}
	header, c.final = strings.CutPrefix(header, "final ")
	header, c.isInterface = strings.CutPrefix(header, "interface ")
	c.name = header[:strings.IndexAny(header+" ", "< ")]
	c.simple = c.name[strings.IndexFunc(c.name, func(r rune) bool { return r >= 'A' && r <= 'Z' }):]
	c.raw = &typ{kind: kClass, class: c}
	classes = append(classes, c)
	return c
}

// This method reports whether a user function can refer to the class by its simple name. Source: JavaSourceUDF.txt.
func (c *class) imported() bool {
	in := strings.TrimSuffix(c.name, c.simple)
	return in == "java.lang." || in == "java.util." || slices.Contains([]*class{cByteBuffer, cTuple, cUDT, cContext}, c)
}

// loadLibrary builds the Java library from its declarations. It runs when the first user function is compiled, so that it does not slow
// the start of a node.
var loadLibrary = sync.OnceFunc(func() {
	for _, c := range classes {
		if named[c.name] = c; c.imported() {
			named[c.simple] = c
		}
		c.methods, c.fields = map[string][]*method{}, map[string]*expr{}
		own, _, _ := strings.Cut(c.header, " : ")
		if _, params, ok := strings.Cut(own, "<"); ok {
			c.params = strings.Split(strings.TrimSuffix(params, ">"), ",")
		}
	}
	for _, c := range classes {
		_, supers, _ := strings.Cut(c.header, " : ")
		for s := range strings.FieldsSeq(strings.ReplaceAll(supers, ";", " ")) {
			c.supers = append(c.supers, libraryType(s))
		}
	}
	for _, c := range classes {
		c.ancestors = map[*class]bool{cObject: true}
		c.inherit(c)
	}
	for k, c := range boxClasses {
		if c != nil {
			c.primitive = kind(k)
		}
	}
	for _, define := range []func(){
		defineObject, defineThrowables, defineBoxes, defineCharacter, defineMath, defineString, defineBuilders, defineRegex, defineFormat,
		defineCollections, defineLists, defineMaps, defineCollectionHelpers, defineArrays, defineBigInteger, defineBigDecimal, defineBuffer,
		defineDates, defineCalendar, defineDateFormat, defineZones, defineTimeFields, defineCyclics, defineMoments, defineSpan, definePeriod,
		defineFormatter, defineNumberFormat, defineOptional, defineUtilities, defineRecords, defineContext,
	} {
		define()
	}
})

func (c *class) inherit(from *class) {
	c.ancestors[from] = true
	for _, s := range from.supers {
		c.inherit(s.class)
	}
}

func (c *class) extends(other *class) bool { return c.ancestors[other] }

// libraryType parses a type in a declaration. A simple name that is not imported must belong to exactly one class.
func libraryType(text string) *typ {
	if text == "void" {
		return primitives[kVoid]
	}
	t, err := syntax.ParseType(text)
	if err != nil {
		panic("library type " + text + ": " + err.Error())
	}
	return resolveType(t, func(name string) *typ {
		if len(name) == 1 {
			return &typ{kind: kVariable, name: name}
		}
		if c := named[name]; c != nil {
			return c.raw
		}
		return classes[slices.IndexFunc(classes, func(c *class) bool { return c.simple == name })].raw
	})
}

// def adds methods that share an implementation. Their signatures are separated by "; ", and each is
// "[static] result name(type, ...) [throws class]" or "new(type, ...)".
func (c *class) def(signatures string, run builtin) (added methods) {
	for s := range strings.SplitSeq(signatures, "; ") {
		f := &method{owner: c, run: run}
		s, f.static = strings.CutPrefix(s, "static ")
		head, rest, _ := strings.Cut(s, "(")
		params, throws, _ := strings.Cut(rest, ")")
		if result, name, ok := strings.Cut(head, " "); ok {
			f.name, f.result = name, libraryType(result)
		} else {
			f.name, f.static, f.result = head, true, c.generic()
		}
		if params, f.varargs = strings.CutSuffix(params, "..."); f.varargs {
			params += "[]"
		}
		if params != "" {
			for p := range strings.SplitSeq(params, ", ") {
				f.params = append(f.params, libraryType(p))
			}
		}
		if name, ok := strings.CutPrefix(throws, " throws "); ok {
			f.throws = libraryType(name).class
		}
		c.methods[f.name], added = append(c.methods[f.name], f), append(added, f)
	}
	return added
}

type methods []*method

func (all methods) vetted(vet func(m *machine, pattern *str)) {
	for _, f := range all {
		f.vet = vet
	}
}

// This method returns the type of the class with its own type variables as arguments, such as List<E>.
func (c *class) generic() *typ {
	args := sliceutil.Append(nil, c.params, func(p string) *typ { return &typ{kind: kVariable, name: p} })
	return c.of(args...)
}

// constant adds a static field. Its value must be immutable.
func (c *class) constant(name string, t *typ, v value) {
	c.fields[name] = &expr{t: t, eval: func(*machine) value { return v }, constant: t.kind.isPrimitive(), value: v}
}

// lookup returns the methods of c with the given name, including inherited ones. An overriding method comes before the method that it
// overrides.
func (c *class) lookup(name string) (found []*method) {
	if name == "new" {
		return c.methods[name]
	}
	for queue := []*class{c}; len(queue) > 0; queue = queue[1:] {
		for _, f := range queue[0].methods[name] {
			if queue[0] == c || !f.static || !queue[0].isInterface {
				found = append(found, f)
			}
		}
		queue = sliceutil.Append(queue, queue[0].supers, func(s *typ) *class { return s.class })
	}
	return append(found, cObject.methods[name]...)
}
