package java

var cOptional = declare("final java.util.Optional<T>")

// maybe is an Optional. It is empty if its content is nil.
type maybe struct{ content object }

var emptyOptional = &maybe{}

func (*maybe) class() *class                 { return cOptional }
func (x *maybe) hash(m *machine) int32       { return m.hashOf(x.content) }
func (x *maybe) held(visit func(object)) int { visit(x.content); return 0 }

func (x *maybe) equals(m *machine, o object) bool {
	other, ok := o.(*maybe)
	return ok && m.equal(x.content, other.content)
}

func (x *maybe) text(m *machine) units {
	if x.content == nil {
		return ascii("Optional.empty")
	}
	return m.concat(ascii("Optional["), m.toText(x.content), units{']'})
}

func defineOptional() {
	c := cOptional
	content := func(a args) object { return a[0].o.(*maybe).content }
	of := func(m *machine, a args) value {
		if len(a) == 0 || a[0].o == nil {
			return ref(emptyOptional)
		}
		m.alloc(objectBytes)
		return ref(&maybe{a[0].o})
	}
	c.def("static Optional<T> empty(); static Optional<T> ofNullable(T)", of)
	c.def("static Optional<T> of(T)", func(m *machine, a args) value { as[object](a[0].o); return of(m, a) })
	c.def("boolean isPresent()", func(_ *machine, a args) value { return boolean(content(a) != nil) })
	c.def("boolean isEmpty()", func(_ *machine, a args) value { return boolean(content(a) == nil) })
	c.def("T get(); T orElseThrow(); T orElse(T)", func(_ *machine, a args) value {
		if content(a) != nil {
			return ref(content(a))
		}
		if len(a) == 1 {
			throw(cNoSuchElement, "No value present")
		}
		return a[1]
	})
}
