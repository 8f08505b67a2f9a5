package messaging

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/fair"
)

// sample returns a message with all fields that its kind allows.
func sample(r *rand.Rand, size int) message {
	m := message{body: make([]byte, size)}
	m.size = size
	for i := range m.body {
		m.body[i] = byte(r.IntN(4))
	}
	m.id, m.kind = r.Uint64(), kind(r.IntN(3))
	if m.kind == kindRequest {
		m.answer, m.verb, m.epoch, m.budget = r.IntN(2) == 0, Verb(r.IntN(100)), r.Uint64(), time.Duration(r.Uint32())*time.Microsecond
		if r.IntN(2) == 0 {
			m.trace[r.IntN(16)] = 1
		}
		if r.IntN(2) == 0 {
			party := fair.Party{Role: r.Uint32(), Address: r.Uint32(), Conn: r.Uint32() | 1, Shares: uint16(r.Uint32()), Deep: r.IntN(2) == 0}
			m.tag = fair.Tag{Party: party, Request: r.Uint32()}
		}
		if r.IntN(2) == 0 { // as in the requests before it
			m.verb, m.epoch = Write, 9
		}
	}
	m.costed = r.IntN(2) == 0
	for i := 0; m.costed && m.kind != kindRequest && i < len(m.read); i++ {
		m.read[i] = r.Uint32() >> r.IntN(33)
	}
	return m
}

// form is a way in which a connection carries messages.
type form struct{ compress bool }

var forms = []form{{false}, {true}}

func (f form) decoder(maxMessage int) *decoder {
	return &decoder{maxMessage: maxMessage}
}

// encoded returns messages in frames.
func encoded(all []message, f form) []byte {
	e := &encoder{open: -1, clock: 7, compress: f.compress}
	for i := range all {
		m := &all[i]
		if m.size <= largeMessage {
			e.message(&m.header, m.body)
			continue
		}
		for rest, h := m.body, &m.header; len(rest) > 0; h = nil {
			rest = e.part(h, rest)
		}
	}
	return e.bytes()
}

// drain decodes in, which comes in pieces of at most step bytes.
func drain(d *decoder, in []byte, step int) (all []message, err error) {
	r, w := 0, 0
	for {
		m, n, err := d.next(in[r:w])
		r += n
		switch {
		case err == nil:
			m.body = bytes.Clone(m.body)
			all = append(all, m)
		case !errors.Is(err, errMore) || w == len(in):
			return all, err
		default:
			w = min(w+step, len(in))
		}
	}
}

// TestFrames checks that messages of all sizes come out of frames as they went in, however the bytes are cut.
func TestFrames(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, f := range forms {
		var all []message
		for range 300 {
			all = append(all, sample(r, r.IntN(3000)), sample(r, 20), sample(r, 20))
		}
		for _, size := range []int{0, largeMessage, largeMessage, largeMessage + 1, 0, maxPayload, maxPayload + 1, 3 << 20, 5} {
			all = append(all, sample(r, size))
		}
		in := encoded(all, f)
		for _, step := range []int{1, 7, 4096, len(in)} {
			if step == 1 && testing.Short() {
				continue
			}
			got, err := drain(f.decoder(4<<20), in, step)
			if !errors.Is(err, errMore) || len(got) != len(all) {
				t.Fatalf("%+v, steps of %d: %d of %d messages, %v", f, step, len(got), len(all), err)
			}
			for i := range got {
				if got[i].header != all[i].header || !bytes.Equal(got[i].body, all[i].body) {
					t.Fatalf("%+v, message %d: %+v, want %+v", f, i, got[i].header, all[i].header)
				}
			}
		}
	}
}

// TestFlippedBits checks that every flipped bit is detected, and that a false size allocates no memory.
func TestFlippedBits(t *testing.T) {
	for _, f := range forms {
		m := sample(rand.New(rand.NewPCG(3, 4)), 400)
		clear(m.body[50:])
		in := encoded([]message{m}, f)
		for i := range len(in) * 8 {
			bad := bytes.Clone(in)
			bad[i/8] ^= 1 << (i % 8)
			if got, err := drain(f.decoder(1<<20), bad, len(bad)); !errors.Is(err, errCorrupt) || len(got) > 0 {
				t.Fatalf("%+v, bit %d: %v, %v", f, i, got, err)
			}
		}
		e := &encoder{open: -1, compress: f.compress}
		e.part(&header{size: 100 << 20}, make([]byte, 400))
		d := f.decoder(128 << 20)
		if _, err := drain(d, e.bytes(), 1<<20); !errors.Is(err, errMore) || cap(d.large.body) > 1<<20 {
			t.Errorf("%+v: %d bytes are held, %v", f, cap(d.large.body), err)
		}
	}
}

// FuzzDecode checks that any input is decoded or rejected in bounded memory, and that decoded messages can be encoded
// again.
func FuzzDecode(f *testing.F) {
	r := rand.New(rand.NewPCG(5, 6))
	for _, x := range forms {
		f.Add(encoded([]message{sample(r, 10), sample(r, 0), sample(r, 300)}, x))
		f.Add(encoded([]message{sample(r, largeMessage+10)}, x))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		var x form
		d := x.decoder(1 << 20)
		all, err := drain(d, seal(in), 1000)
		if err == nil || cap(d.large.body) > 1<<20+maxPayload || cap(d.scratch) > maxPayload {
			t.Fatalf("%v; %d and %d bytes are held", err, cap(d.large.body), cap(d.scratch))
		}
		if again, _ := drain(x.decoder(1<<20), encoded(all, x), 1<<20); len(again) != len(all) {
			t.Fatalf("%d messages, again %d", len(all), len(again))
		}
	})
}

// seal corrects the checksums of the input's frames, so that the fuzzer gets past them.
func seal(in []byte) []byte {
	out := bytes.Clone(in)
	for b := out; len(b) >= frameHeader+frameTrailer; {
		size := min(int(b[0])|int(b[1])<<8|int(b[2]&1)<<16, len(b)-frameHeader-frameTrailer)
		raw := int(b[2]>>1) | int(b[3])<<7 | int(b[4]&3)<<15
		putFrameHeader(b, size, raw, b[4]&4 != 0)
		c := crc32c(b[frameHeader : frameHeader+size])
		for i := range 4 {
			b[frameHeader+size+i] = byte(c >> (8 * i))
		}
		b = b[frameHeader+size+frameTrailer:]
	}
	return out
}

// FuzzHandshake checks that any input is parsed as a handshake or rejected.
func FuzzHandshake(f *testing.F) {
	h := hello{min: minVersion, max: Version, addr: netip.MustParseAddrPort("127.0.0.1:7000")}
	f.Add(h.append(nil), true)
	f.Add((&welcome{version: Version}).append(nil), false)
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"), true)
	f.Fuzz(func(t *testing.T, in []byte, first bool) {
		if first {
			if h, err := parseHello(in); err == nil && (h.lane >= lanes || !h.addr.Addr().IsValid()) {
				t.Fatalf("%+v", h)
			}
		} else {
			_, _ = parseWelcome(in)
		}
		r := bytes.NewReader(in)
		if b, err := readSigned(r); err == nil && len(b) > maxHandshake {
			t.Fatalf("%d bytes", len(b))
		}
	})
}
