package java

import (
	"cmp"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	mathrand "math/rand/v2"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/types"
)

var (
	cSystem   = declare("final java.lang.System")
	cUUID     = declare("final java.util.UUID : Comparable<UUID>")
	cRandom   = declare("java.util.Random")
	cBase64   = declare("java.util.Base64")
	cEncoder  = declare("java.util.Base64.Encoder")
	cDecoder  = declare("java.util.Base64.Decoder")
	cInet     = declare("java.net.InetAddress")
	cDuration = declare("final " + driver + "Duration")
)

// uuid is a UUID.
type uuid struct{ high, low int64 }

func (m *machine) newUUID(b []byte) *uuid {
	m.alloc(objectBytes)
	return &uuid{types.Int64(b[:8]), types.Int64(b[8:])}
}

func (*uuid) class() *class         { return cUUID }
func (u *uuid) bytes() []byte       { return types.AppendInt64(types.AppendInt64(nil, u.high), u.low) }
func (u *uuid) text(*machine) units { return ascii(types.AppendUUIDText(nil, u.bytes())) }
func (u *uuid) hash(*machine) int32 { return hashLong(u.high ^ u.low) }

func (u *uuid) equals(_ *machine, o object) bool {
	other, ok := o.(*uuid)
	return ok && *other == *u
}

func (u *uuid) compare(_ *machine, o object) int {
	other := as[*uuid](o)
	return cmp.Or(cmp.Compare(u.high, other.high), cmp.Compare(u.low, other.low))
}

// inet is an InetAddress. A user function can neither create one nor look up a host name.
type inet struct{ netip.Addr }

func (*inet) class() *class         { return cInet }
func (a *inet) host() units         { return ascii(types.TInet.AppendText(nil, a.AsSlice())) }
func (a *inet) text(*machine) units { return append(units{'/'}, a.host()...) }

func (a *inet) equals(_ *machine, o object) bool {
	other, ok := o.(*inet)
	return ok && *other == *a
}

func (a *inet) hash(*machine) (h int32) {
	if a.Is4() {
		return types.Int32(a.AsSlice())
	}
	for i, b := range a.AsSlice() {
		h += int32(int8(b)) << (24 - 8*(i%4))
	}
	return h
}

// duration is the Duration of Cassandra's driver.
type duration struct{ types.DurationValue }

func (*duration) class() *class         { return cDuration }
func (d *duration) text(*machine) units { return ascii(d.Append(nil)) }

func (d *duration) hash(*machine) int32 { return ((31+d.Days)*31+d.Months)*31 + hashLong(d.Nanos) }

func (d *duration) equals(_ *machine, o object) bool {
	other, ok := o.(*duration)
	return ok && *other == *d
}

// random is a Random, with the generator that its specification prescribes.
type random struct{ seed int64 }

const randomFactor = 0x5DEECE66D

func (*random) class() *class { return cRandom }

func (r *random) next(bits int) int64 {
	r.seed = (r.seed*randomFactor + 0xB) & (1<<48 - 1)
	return narrow(kInt, r.seed>>(48-bits))
}

// coder is an encoder or decoder of Base64.
type coder struct {
	of *class
	*base64.Encoding
}

func (c *coder) class() *class { return c.of }

func defineUtilities() {
	cSystem.def("static long currentTimeMillis()", func(*machine, args) value { return value{n: time.Now().UnixMilli()} })
	cSystem.def("static long nanoTime()", func(*machine, args) value { return value{n: time.Now().UnixNano()} })
	cSystem.def("static String lineSeparator()", func(m *machine, _ args) value { return m.text("\n") })
	cSystem.def("static void arraycopy(Object, int, Object, int, int)", arraycopy)

	cInet.def("String getHostAddress()", func(m *machine, a args) value { return m.join(a[0].o.(*inet).host()) })
	cInet.def("byte[] getAddress()", func(m *machine, a args) value { return m.byteArray(a[0].o.(*inet).AsSlice()) })

	c := cDuration
	c.def("static "+c.name+" newInstance(int, int, long)", func(m *machine, a args) value {
		if m.alloc(objectBytes); min(a[0].n, a[1].n, a[2].n) < 0 && max(a[0].n, a[1].n, a[2].n) > 0 {
			throw(cIllegalArgument, "All values must be either negative or positive")
		}
		return ref(&duration{types.DurationValue{Months: int32(a[0].n), Days: int32(a[1].n), Nanos: a[2].n}})
	})
	c.def("int getMonths()", func(_ *machine, a args) value { return integer(int(a[0].o.(*duration).Months)) })
	c.def("int getDays()", func(_ *machine, a args) value { return integer(int(a[0].o.(*duration).Days)) })
	c.def("long getNanoseconds()", func(_ *machine, a args) value { return value{n: a[0].o.(*duration).Nanos} })
	defineUUID()
	defineRandom()
	defineBase64()
}

func arraycopy(m *machine, a args) value {
	as[object](a[0].o)
	as[object](a[2].o)
	from, ok := a[0].o.(*array)
	to, also := a[2].o.(*array)
	if !ok || !also || min(from.t.elem.kind, kClass) != min(to.t.elem.kind, kClass) {
		throw(cArrayStore, "arraycopy: type mismatch")
	}
	checkRange(cArrayIndex, a.int(1), a.int(1)+a.int(4), from.len())
	checkRange(cArrayIndex, a.int(3), a.int(3)+a.int(4), to.len())
	for n := range a[4].n {
		i := n
		if m.step(1); from == to && a[3].n > a[1].n {
			i = a[4].n - 1 - n
		}
		to.store(a[3].n+i, from.at(a[1].n+i))
	}
	return value{}
}

func defineUUID() {
	c := cUUID
	c.def("new(long, long)", func(m *machine, a args) value { m.alloc(objectBytes); return ref(&uuid{a[0].n, a[1].n}) })
	c.def("static UUID randomUUID()", func(m *machine, _ args) value {
		var b [16]byte
		// rand.Read never fails.
		rand.Read(b[:])
		b = types.NewUUID(b)
		return ref(m.newUUID(b[:]))
	})
	c.def("static UUID nameUUIDFromBytes(byte[])", func(m *machine, a args) value {
		m.step(20 + a.array(0).len()/4)
		b := md5.Sum(a.array(0).bytes)
		b[6], b[8] = b[6]&0x0f|0x30, b[8]&0x3f|0x80
		return ref(m.newUUID(b[:]))
	})
	c.def("static UUID fromString(String)", func(m *machine, a args) value {
		text := m.goText(a.units(0))
		if strings.Count(text, "-") != 4 || len(text) > 36 {
			throw(cIllegalArgument, "Invalid UUID string: "+text)
		}
		var b []byte
		for i, part := range strings.Split(text, "-") {
			n, err := strconv.ParseInt(part, 16, 64)
			if err != nil {
				throw(cNumberFormat, fmt.Sprintf("Error at index 0 in: %q", part))
			}
			b = append(b, binary.BigEndian.AppendUint64(nil, uint64(n))[8-[]int{4, 2, 2, 2, 6}[i]:]...)
		}
		return ref(m.newUUID(b))
	})
	c.def("long getMostSignificantBits()", func(_ *machine, a args) value { return value{n: a[0].o.(*uuid).high} })
	c.def("long getLeastSignificantBits()", func(_ *machine, a args) value { return value{n: a[0].o.(*uuid).low} })
	c.def("int version()", func(_ *machine, a args) value { return value{n: a[0].o.(*uuid).high >> 12 & 15} })
	c.def("long timestamp()", func(_ *machine, a args) value {
		u := a[0].o.(*uuid)
		if u.high>>12&15 != 1 {
			throw(cUnsupported, "Not a time-based UUID")
		}
		return value{n: u.high&0xfff<<48 | u.high>>16&0xffff<<32 | int64(uint64(u.high)>>32)}
	})
}

func defineRandom() {
	cRandom.def("new(); new(long)", func(m *machine, a args) value {
		seed := mathrand.Int64()
		if m.alloc(objectBytes); len(a) > 0 {
			seed = a[0].n
		}
		return ref(&random{(seed ^ randomFactor) & (1<<48 - 1)})
	})
	for signature, next := range map[string]func(r *random) int64{
		"int nextInt()": func(r *random) int64 { return r.next(32) }, "boolean nextBoolean()": func(r *random) int64 { return r.next(1) },
		"long nextLong()":     func(r *random) int64 { return r.next(32)<<32 + r.next(32) },
		"float nextFloat()":   func(r *random) int64 { return bitsOf(float64(r.next(24)) / (1 << 24)) },
		"double nextDouble()": func(r *random) int64 { return bitsOf(float64(r.next(26)<<27+r.next(27)) / (1 << 53)) },
	} {
		cRandom.def(signature, func(_ *machine, a args) value { return value{n: next(a[0].o.(*random))} })
	}
	cRandom.def("int nextInt(int)", func(_ *machine, a args) value {
		r, bound := a[0].o.(*random), a[1].n
		if bound <= 0 {
			throw(cIllegalArgument, "bound must be positive")
		}
		for {
			switch n := r.next(31); {
			case bound&(bound-1) == 0:
				return value{n: bound * n >> 31}
			case n-n%bound+bound-1 < 1<<31:
				return value{n: n % bound}
			}
		}
	})
}

func defineBase64() {
	for name, e := range map[string]*base64.Encoding{"get": base64.StdEncoding, "getUrl": base64.URLEncoding} {
		encoder, decoder := ref(&coder{cEncoder, e}), ref(&coder{cDecoder, e})
		cBase64.def("static Base64.Encoder "+name+"Encoder()", func(*machine, args) value { return encoder })
		cBase64.def("static Base64.Decoder "+name+"Decoder()", func(*machine, args) value { return decoder })
	}
	encode := func(m *machine, a args) []byte {
		m.alloc(2 * a.array(1).len())
		return a[0].o.(*coder).AppendEncode(nil, a.array(1).bytes)
	}
	cEncoder.def("String encodeToString(byte[])", func(m *machine, a args) value { return m.text(string(encode(m, a))) })
	cEncoder.def("byte[] encode(byte[])", func(m *machine, a args) value { return m.byteArray(encode(m, a)) })
	decode := func(m *machine, a args, text string) value {
		e := a[0].o.(*coder).Encoding
		if m.alloc(len(text)); !strings.HasSuffix(text, "=") {
			e = e.WithPadding(base64.NoPadding)
		}
		b, err := e.DecodeString(text)
		if err != nil || strings.ContainsAny(text, "\r\n") {
			throw(cIllegalArgument, "Illegal base64 character")
		}
		return m.byteArray(b)
	}
	cDecoder.def("byte[] decode(String)", func(m *machine, a args) value { return decode(m, a, m.goText(a.units(1))) })
	cDecoder.def("byte[] decode(byte[])", func(m *machine, a args) value { return decode(m, a, string(a.array(1).bytes)) })
}
