package java

import (
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// driver is the package of the classes that stand for CQL's types.
const driver = "org.apache.cassandra.cql3.functions.types."

// class is a class or interface of the library. Only name is valid before loadLibrary.
type class struct {
	name, simple       string
	header             string
	final, isInterface bool
	params             []string
	supers             []*typ
	ancestors          map[*class]bool // with the class itself
	raw                *typ
	primitive          kind // that a box holds
	methods            map[string][]*method
	fields             map[string]*expr
}

// method is a method or, with the name "new", a constructor.
type method struct {
	owner           *class
	name            string
	static, varargs bool
	params          []*typ
	result          *typ
	throws          *class // a checked exception, or nil
	run             builtin
	// vet, if set, is called at compile time with the first argument, if that is a constant text.
	vet func(m *machine, pattern *str)
}

// builtin implements a method. The receiver, which is never null, is the first of args. Variable arguments are in an
// array.
type builtin func(m *machine, a args) value

var (
	classes []*class
	// named has the classes by their full names, and those that need no import by their simple names too.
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

// imported reports whether a body can use the simple name. Source: JavaSourceUDF.txt.
func (c *class) imported() bool {
	in := strings.TrimSuffix(c.name, c.simple)
	return in == "java.lang." || in == "java.util." || slices.Contains([]*class{cByteBuffer, cTuple, cUDT, cContext}, c)
}

// loadLibrary reads the declarations when the first body is compiled, so that they do not slow the start of a node.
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

// generic returns the class with its own variables as type arguments.
func (c *class) generic() *typ {
	args := lists.Append(nil, c.params, func(p string) *typ { return &typ{kind: kVariable, name: p} })
	return c.of(args...)
}

// constant adds a static field. Its value must be immutable.
func (c *class) constant(name string, t *typ, v value) {
	c.fields[name] = &expr{t: t, eval: func(*machine) value { return v }, constant: t.kind.isPrimitive(), value: v}
}

// lookup returns the methods with a name. Those of a class come before those that they override.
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
		queue = lists.Append(queue, queue[0].supers, func(s *typ) *class { return s.class })
	}
	return append(found, cObject.methods[name]...)
}
