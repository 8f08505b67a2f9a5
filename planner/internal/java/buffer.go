package java

import (
	"slices"
	"strings"
)

var (
	cByteBuffer = declare("java.nio.ByteBuffer : Comparable<ByteBuffer>")
	// A user function cannot name these two exceptions, because Cassandra's sandbox allows ByteBuffer but not its exceptions.
	cUnderflow = declare("java.nio.BufferUnderflowException : RuntimeException")
	cOverflow  = declare("java.nio.BufferOverflowException : RuntimeException")
)

// This type is a big-endian ByteBuffer. It covers a part of the backing array "whole". The field "bytes" is the covered part, so its
// length is the buffer's capacity. The field "offset" says where that part begins in the array.
type buffer struct {
	whole                   *array
	bytes                   []byte
	offset, position, limit int
}

func (m *machine) wrap(a *array) *buffer {
	m.alloc(2 * objectBytes)
	return &buffer{whole: a, bytes: a.bytes, limit: len(a.bytes)}
}

// newBuffer returns a buffer with a copy of b.
func (m *machine) newBuffer(b []byte) *buffer { return m.wrap(m.byteArray(b).o.(*array)) }

func (*buffer) class() *class                 { return cByteBuffer }
func (b *buffer) held(visit func(object)) int { visit(b.whole); return objectBytes }
func (b *buffer) remaining() []byte           { return b.bytes[b.position:b.limit] }

func (b *buffer) text(m *machine) units {
	return m.sprintf("java.nio.HeapByteBuffer[pos=%d lim=%d cap=%d]", b.position, b.limit, len(b.bytes)).o.(*str).u
}

func (b *buffer) equals(m *machine, o object) bool {
	_, ok := o.(*buffer)
	return ok && b.compare(m, o) == 0
}

func (b *buffer) hash(m *machine) int32 {
	h := int32(1)
	m.step(len(b.remaining()) / 4)
	for _, x := range slices.Backward(b.remaining()) {
		h = 31*h + int32(int8(x))
	}
	return h
}

func (b *buffer) compare(m *machine, o object) int {
	x, y := b.remaining(), as[*buffer](o).remaining()
	m.step(len(x) / 8)
	for i := range min(len(x), len(y)) {
		if x[i] != y[i] {
			return int(int8(x[i])) - int(int8(y[i]))
		}
	}
	return len(x) - len(y)
}

// take returns the next n bytes, and moves past them.
func (b *buffer) take(n int, short *class) []byte {
	if n > b.limit-b.position {
		throw(short, "")
	}
	b.position += n
	return b.bytes[b.position-n : b.position]
}

// This method returns the n bytes that a get or put method of ByteBuffer accesses. If the Java call passes an index, the bytes begin
// there. Otherwise they begin at the buffer's position, which is then advanced.
func (b *buffer) place(n int, index args, short *class) []byte {
	if len(index) == 0 {
		return b.take(n, short)
	}
	checkRange(cIndex, index.int(0), index.int(0)+n, b.limit)
	return b.bytes[index.int(0):][:n]
}

// bytesIn returns the bytes of the array in argument i. If an offset and a length follow as arguments, it returns only that range.
func (a args) bytesIn(i int) []byte {
	b := a.array(i).bytes
	from, n := a.or(i+1, 0), a.or(i+2, len(b))
	checkRange(cIndex, from, from+n, len(b))
	return b[from : from+n]
}

func defineBuffer() {
	c := cByteBuffer
	def := func(signatures string, run func(m *machine, b *buffer, a args) value) {
		c.def(signatures, func(m *machine, a args) value { return run(m, a[0].o.(*buffer), a) })
	}
	c.def("static ByteBuffer allocate(int)", func(m *machine, a args) value { checkCapacity(a); return ref(m.wrap(m.newArray(tBytes, a.int(0)))) })
	c.def("static ByteBuffer wrap(byte[]); static ByteBuffer wrap(byte[], int, int)", func(m *machine, a args) value {
		b := m.wrap(a.array(0))
		b.position, b.limit = a.or(1, 0), a.or(1, 0)+len(a.bytesIn(0))
		return ref(b)
	})
	def("int capacity()", func(_ *machine, b *buffer, _ args) value { return integer(len(b.bytes)) })
	def("int position()", func(_ *machine, b *buffer, _ args) value { return integer(b.position) })
	def("int limit()", func(_ *machine, b *buffer, _ args) value { return integer(b.limit) })
	def("int remaining()", func(_ *machine, b *buffer, _ args) value { return integer(len(b.remaining())) })
	def("boolean hasRemaining()", func(_ *machine, b *buffer, _ args) value { return boolean(b.position < b.limit) })
	def("boolean hasArray()", func(*machine, *buffer, args) value { return boolean(true) })
	def("byte[] array()", func(_ *machine, b *buffer, _ args) value { return ref(b.whole) })
	def("int arrayOffset()", func(_ *machine, b *buffer, _ args) value { return integer(b.offset) })
	def("ByteBuffer position(int); ByteBuffer rewind()", func(_ *machine, b *buffer, a args) value {
		b.position = checkIndex(cIllegalArgument, a.or(1, 0), b.limit+1)
		return a[0]
	})
	def("ByteBuffer limit(int)", func(_ *machine, b *buffer, a args) value {
		b.limit = checkIndex(cIllegalArgument, a.int(1), len(b.bytes)+1)
		b.position = min(b.position, b.limit)
		return a[0]
	})
	def("ByteBuffer flip()", func(_ *machine, b *buffer, a args) value { b.position, b.limit = 0, b.position; return a[0] })
	def("ByteBuffer clear()", func(_ *machine, b *buffer, a args) value { b.position, b.limit = 0, len(b.bytes); return a[0] })
	def("ByteBuffer duplicate()", func(m *machine, b *buffer, _ args) value { d := m.wrap(b.whole); *d = *b; return ref(d) })
	def("ByteBuffer slice()", func(m *machine, b *buffer, _ args) value {
		s := m.wrap(b.whole)
		s.bytes, s.offset, s.limit = b.remaining(), b.offset+b.position, len(b.remaining())
		return ref(s)
	})
	def("ByteBuffer get(byte[]); ByteBuffer get(byte[], int, int)", func(m *machine, b *buffer, a args) value {
		m.step(copy(a.bytesIn(1), b.take(len(a.bytesIn(1)), cUnderflow)) / 64)
		return a[0]
	})
	def("ByteBuffer put(byte[]); ByteBuffer put(byte[], int, int)", func(m *machine, b *buffer, a args) value {
		m.step(copy(b.take(len(a.bytesIn(1)), cOverflow), a.bytesIn(1)) / 64)
		return a[0]
	})
	def("ByteBuffer put(ByteBuffer)", func(m *machine, b *buffer, a args) value {
		from := as[*buffer](a[1].o)
		if from == b {
			throw(cIllegalArgument, "The source buffer is this buffer")
		}
		n := len(from.remaining())
		m.step(copy(b.take(n, cOverflow), from.take(n, cUnderflow)) / 64)
		return a[0]
	})
	for k := kByte; k <= kDouble; k++ {
		name, size := primitives[k].name, sizes[k]/8
		names := strings.NewReplacer("$", name, "#", strings.TrimPrefix(strings.ToUpper(name[:1])+name[1:], "Byte"))
		def(names.Replace("$ get#(); $ get#(int)"), func(_ *machine, b *buffer, a args) value {
			return value{n: readPrimitive(k, b.place(size, a[1:], cUnderflow))}
		})
		def(names.Replace("ByteBuffer put#($); ByteBuffer put#(int, $)"), func(_ *machine, b *buffer, a args) value {
			appendPrimitive(b.place(size, a[1:len(a)-1], cOverflow)[:0], k, a[len(a)-1].n)
			return a[0]
		})
	}
}
