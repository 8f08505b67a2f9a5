package java

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// kind classifies a Java type. The numeric kinds are ordered by width.
type kind uint8

const (
	kVoid kind = iota
	kBoolean
	kByte
	kShort
	kChar
	kInt
	kLong
	kFloat
	kDouble
	kNull
	kClass
	kArray
	kVariable // only in the library's signatures
	kWildcard // only as a type argument
	// This kind marks a type argument that could not be inferred from the arguments of a call. It fits any target type.
	kOpen
)

func (k kind) isPrimitive() bool { return k >= kBoolean && k <= kDouble }
func (k kind) isNumeric() bool   { return k >= kByte && k <= kDouble }
func (k kind) isIntegral() bool  { return k >= kByte && k <= kLong }

// widens reports whether a primitive converts to another without a cast.
func (k kind) widens(to kind) bool {
	return k == to || k.isNumeric() && to.isNumeric() && k < to && to != kChar
}

// typ is a static type. It is immutable.
type typ struct {
	kind kind
	// name is the name of a primitive type or of a type variable.
	name  string
	class *class
	args  []*typ // nil for a raw type
	// elem is the element type of an array, or the bound of a wildcard.
	elem *typ
	// super is true if a wildcard has a lower bound, as in "? super T".
	super bool
	// size is the number of types that are nested in this type.
	size int
}

// maxTypeSize limits how many types may be nested in one type. Without a limit, type inference could double that number with each method
// call.
const maxTypeSize = 255

var (
	primitives = [...]*typ{
		{kind: kVoid, name: "void"}, {kind: kBoolean, name: "boolean"}, {kind: kByte, name: "byte"}, {kind: kShort, name: "short"},
		{kind: kChar, name: "char"}, {kind: kInt, name: "int"}, {kind: kLong, name: "long"}, {kind: kFloat, name: "float"},
		{kind: kDouble, name: "double"}, {kind: kNull, name: "null"},
	}
	tBoolean, tInt, tNull = primitives[kBoolean], primitives[kInt], primitives[kNull]
	tObject, tString      = cObject.raw, cString.raw
	tOpen                 = &typ{kind: kOpen, name: "Object"}
)

func (c *class) of(args ...*typ) *typ {
	if len(args) == 0 {
		return c.raw
	}
	return &typ{kind: kClass, class: c, args: args, size: sliceutil.Sum(args, func(a *typ) int { return a.size + 1 })}
}

func arrayOf(elem *typ) *typ { return &typ{kind: kArray, elem: elem, size: elem.size + 1} }

func failAt(at syntax.Node, format string, args ...any) {
	panic(&syntax.Error{Line: at.Line(), Message: fmt.Sprintf(format, args...)})
}

// missingAt reports a compile error for code that may be valid Java, but that Helenus does not support.
func missingAt(at syntax.Node, format string, args ...any) {
	panic(&syntax.Error{Line: at.Line(), Message: fmt.Sprintf(format, args...), Unsupported: true})
}

// resolveType converts a type from the syntax tree to a static type. The callback "lookup" finds a type by its name, and returns nil for
// an unknown name.
func resolveType(w *syntax.Type, lookup func(name string) *typ) *typ {
	if w.Name == "?" {
		t := &typ{kind: kWildcard, elem: tObject, super: w.Super}
		if w.Bound != nil {
			t.elem = typeArgument(w.Bound, lookup)
		}
		t.size = t.elem.size
		return t
	}
	var t *typ
	if i := slices.IndexFunc(primitives[:], func(p *typ) bool { return p.name == w.Name }); i >= 0 {
		t = primitives[i]
	} else if t = lookup(w.Name); t == nil {
		missingAt(w, "%s cannot be resolved to a type", w.Name)
	}
	if w.Args != nil || w.Diamond {
		switch {
		case len(t.class.params) == 0:
			failAt(w, "The type %s is not generic; it cannot be parameterized with arguments", t)
		case len(w.Args) != len(t.class.params):
			failAt(w, "Incorrect number of arguments for type %s", t.class.generic())
		}
		args := sliceutil.Map(w.Args, func(a *syntax.Type) *typ { return typeArgument(a, lookup) })
		t = t.class.of(args...)
	}
	for range w.Dims {
		t = arrayOf(t)
	}
	return t.bounded(w)
}

func typeArgument(w *syntax.Type, lookup func(name string) *typ) *typ {
	t := resolveType(w, lookup)
	if t.kind.isPrimitive() {
		failAt(w, `Syntax error, insert "Dimensions" to complete ReferenceType`)
	}
	return t
}

func (t *typ) bounded(at syntax.Node) *typ {
	if t.size > maxTypeSize {
		missingAt(at, "A type has more than %d types inside", maxTypeSize)
	}
	return t
}

// String prints the type as the compiler's messages do.
func (t *typ) String() string {
	switch {
	case t.kind == kArray:
		return t.elem.String() + "[]"
	case t.kind == kWildcard && t.super:
		return "? super " + t.elem.String()
	case t.kind == kWildcard && t.elem == tObject:
		return "?"
	case t.kind == kWildcard:
		return "? extends " + t.elem.String()
	case t.kind != kClass:
		return t.name
	case t.args == nil:
		return t.class.simple
	}
	return t.class.simple + "<" + typeList(t.args, ",") + ">"
}

func typeList(list []*typ, separator string) string {
	return strings.Join(sliceutil.Map(list, (*typ).String), separator)
}

func (t *typ) isReference() bool { return t.kind >= kNull }

// This method returns the primitive kind of t, if t is a primitive type or a class that boxes one. It returns kVoid for any other type.
func (t *typ) unboxed() kind {
	switch {
	case t.kind.isPrimitive():
		return t.kind
	case t.kind == kClass:
		return t.class.primitive
	}
	return kVoid
}

func (t *typ) boxed() *typ {
	if t.kind.isPrimitive() {
		return boxClasses[t.kind].raw
	}
	return t
}

func (t *typ) erased() *typ {
	switch t.kind {
	case kClass:
		return t.class.raw
	case kArray:
		return arrayOf(t.elem.erased())
	case kVariable, kWildcard, kOpen:
		return tObject
	}
	return t
}

// upper returns the upper bound of the type argument t. For example, the upper bound of "? extends Number" is Number. A type that is
// neither a wildcard nor undetermined is returned unchanged.
func (t *typ) upper() *typ {
	switch {
	case t.kind == kOpen || t.kind == kWildcard && t.super:
		return tObject
	case t.kind == kWildcard:
		return t.elem.upper()
	}
	return t
}

// bindings maps type variables to types. A variable without an entry is undetermined, and fits any type.
type bindings map[string]*typ

func (t *typ) bindings() bindings {
	b := bindings{}
	for i, a := range t.args {
		b[t.class.params[i]] = a
	}
	return b
}

func (t *typ) substitute(b bindings) *typ {
	switch t.kind {
	case kVariable:
		if bound := b[t.name]; bound != nil {
			return bound
		}
		return tOpen
	case kArray:
		return arrayOf(t.elem.substitute(b).upper())
	case kWildcard:
		elem := t.elem.substitute(b)
		if elem.kind == kOpen || elem.kind == kWildcard {
			return elem
		}
		return &typ{kind: kWildcard, elem: elem, super: t.super, size: elem.size}
	case kClass:
		args := sliceutil.Map(t.args, func(a *typ) *typ { return a.substitute(b) })
		return t.class.of(args...)
	}
	return t
}

// This method returns the supertype of t that has class c, or nil.
func (t *typ) as(c *class) *typ {
	switch {
	case t.kind != kClass || !t.class.extends(c):
		return nil
	case t.class == c:
		return t
	case c == cObject || t.args == nil && t.class.params != nil:
		return c.raw
	}
	for _, s := range t.class.supers {
		if s.class.extends(c) {
			return s.substitute(t.bindings()).as(c)
		}
	}
	return nil
}

func sameType(a, b *typ) bool {
	return a == b || a.kind == kOpen || b.kind == kOpen || a.kind == b.kind && a.class == b.class && a.name == b.name && a.super == b.super &&
		(a.elem == nil || sameType(a.elem, b.elem)) && slices.EqualFunc(a.args, b.args, sameType)
}

// This function reports whether a reference of type s can be assigned to t. The parameter "loose" is true if the type arguments of s were
// inferred, and so may be widened to fit t.
func subtype(s, t *typ, loose bool) bool {
	s = s.upper()
	switch {
	case !s.isReference() || !t.isReference():
		return false
	case s.kind == kNull || t == tObject || t.kind == kOpen:
		return true
	case t.kind == kWildcard:
		return t.super && subtype(s, t.elem, loose)
	case t.kind == kArray:
		return s.kind == kArray && (s.elem == t.elem || subtype(s.elem, t.elem, false))
	case t.kind != kClass:
		return false
	}
	if s = s.as(t.class); s == nil {
		return false
	}
	return s.args == nil || t.args == nil || slices.EqualFunc(s.args, t.args, func(a, b *typ) bool { return contains(b, a, loose) })
}

// contains reports whether the type argument t admits the type argument s.
func contains(t, s *typ, loose bool) bool {
	switch {
	case sameType(t, s):
		return true
	case t.kind != kWildcard:
		return loose && subtype(s, t, true)
	case t.super:
		return subtype(t.elem, s, false) || loose && subtype(s, t.elem, true)
	}
	return subtype(s, t.elem, loose)
}

// castable reports whether Java allows a cast from the reference type s to the type t.
func castable(s, t *typ) bool {
	switch {
	case subtype(s, t, false) || subtype(t, s, false):
		return true
	case s.kind == kArray && t.kind == kArray:
		return s.elem.isReference() && t.elem.isReference() && castable(s.elem, t.elem)
	case s.kind != kClass || t.kind != kClass:
		return false
	case s.class.extends(t.class):
		return overlap(s.as(t.class), t)
	case t.class.extends(s.class):
		return overlap(t.as(s.class), s)
	}
	return s.class.isInterface && !t.class.final || t.class.isInterface && !s.class.final
}

// overlap reports whether two types of one class may have the same type arguments.
func overlap(a, b *typ) bool {
	return a.args == nil || b.args == nil || slices.EqualFunc(a.args, b.args, func(x, y *typ) bool {
		return sameType(x, y) || (x.kind == kWildcard || y.kind == kWildcard) && castable(x.upper(), y.upper())
	})
}

// commonType returns the nearest supertype of two reference types.
func commonType(a, b *typ) *typ {
	if subtype(a, b, false) && (b.kind != kClass || !slices.Contains(b.args, tOpen) || a.kind == kNull) {
		return b
	}
	for queue := []*typ{a}; len(queue) > 0; queue = queue[1:] {
		if subtype(b, queue[0], true) {
			return queue[0]
		}
		if t := queue[0]; t.kind == kClass {
			queue = sliceutil.Append(queue, t.class.supers, func(s *typ) *typ { return t.as(s.class) })
		}
	}
	return tObject
}
