package messaging

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestHeaderBytes holds a header to the bytes that DESIGN.md describes, because released versions expect them.
func TestHeaderBytes(t *testing.T) {
	write := header{answer: true, verb: Write, size: 130, id: 3<<slotBits | 2, epoch: 7, budget: 100 * time.Microsecond}
	next := write
	next.id, next.budget = 4<<slotBits|1, 101*time.Microsecond
	ack := header{kind: kindReply, id: write.id}
	for _, x := range []struct {
		headers []header
		want    string
	}{
		{[]header{write, next}, "04 8201 28 07 06 04 c801  84 02 01 02"},
		{[]header{ack}, "81 06 04"},
	} {
		c, got := headerCodec{}, []byte(nil)
		for i := range x.headers {
			got = c.append(got, &x.headers[i])
		}
		if hex.EncodeToString(got) != strings.ReplaceAll(x.want, " ", "") {
			t.Errorf("got %x, want %s", got, x.want)
		}
	}
}

// TestUnusedFlag parses a write with the bit 0x40, which has no meaning.
func TestUnusedFlag(t *testing.T) {
	in := []byte{0x44, 0x82, 0x01, 0x28, 0x07, 0x06, 0x04, 0xc8, 0x01}
	want := header{answer: true, verb: Write, size: 130, id: 3<<slotBits | 2, epoch: 7, budget: 100 * time.Microsecond}
	var got header
	n, err := new(headerCodec).parse(&got, in)
	if err != nil || n != len(in) || got != want {
		t.Errorf("%d bytes are %+v, %v", n, got, err)
	}
}

// TestFramesStandAlone checks that a frame is the same whatever was sent before it, so that one message reveals nothing of earlier frames.
func TestFramesStandAlone(t *testing.T) {
	m := sample(rand.New(rand.NewPCG(7, 8)), 1000)
	clear(m.body[100:])
	e := &encoder{open: -1, compress: true}
	e.message(&m.header, m.body)
	first := bytes.Clone(e.bytes())
	e.message(&m.header, m.body)
	if second := e.bytes()[len(first):]; !bytes.Equal(first, second) || len(first) > 500 {
		t.Errorf("the first frame is %x, and the second %x", first, second)
	}
}

// TestBadShortHeaders checks the errors for frames whose checksums are right and whose contents are not.
func TestBadShortHeaders(t *testing.T) {
	for _, x := range []struct {
		name, payload string
		raw           int
		whole         bool
		want          string
	}{
		{"no size", "01", 0, true, "ends early"},
		{"no id", "81 06", 0, true, "ends early"},
		{"half a trace id", "88 02 02 02 0102030405", 0, true, "ends early"},
		{"half a tag", "90 02 02 02 0202", 0, true, "ends early"},
		{"half a cost", "a1 02 02 01", 0, true, "ends early"},
		{"an endless number", "01 ffffffffffffffffffffff 02 02", 0, true, "too large a number"},
		{"a size of 2^40", "01 808080808020 02 02", 0, false, "too large a number"},
		{"a verb of 2^16", "00 00 808004 00 02 02 02", 0, true, "too large a number"},
		{"the fourth kind", "83 02 02", 0, true, "unknown kind"},
		{"a traced reply", "89 02 02", 0, true, "unknown kind"},
		{"a missing body", "01 05 02 02 00", 0, true, "does not fit"},
		{"a size above the limit", "01 81808001 02 02 00", 0, false, "a large message of 2097153 bytes"},
		{"a false size after unpacking", "81 02 02", maxPayload, true, "does not unpack"},
	} {
		payload, err := hex.DecodeString("00000000" + strings.ReplaceAll(x.payload, " ", ""))
		if err != nil {
			t.Fatal(err)
		}
		in := make([]byte, frameHeader)
		putFrameHeader(in, len(payload), x.raw, x.whole)
		in = binary.LittleEndian.AppendUint32(append(in, payload...), crc32c(payload))
		d := form{}.decoder(2 << 20)
		got, err := drain(d, in, len(in))
		if !errors.Is(err, errCorrupt) || !strings.Contains(err.Error(), x.want) || len(got) > 0 || cap(d.scratch) > maxPayload {
			t.Errorf("%s: %d messages, %v", x.name, len(got), err)
		}
	}
}

// TestSupportedVersions lets a peer of each supported version call and be called.
func TestSupportedVersions(t *testing.T) {
	var f form
	for _, version := range []uint8{minVersion, Version} {
		harness.Bubble(t, func(t *testing.T) {
			must := func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatalf("version %d: %v", version, err)
				}
			}
			receive := func(c io.Reader) message {
				t.Helper()
				in := make([]byte, 1000)
				n, err := c.Read(in)
				must(n, err)
				got, err := drain(f.decoder(1000), in[:n], n)
				if len(got) != 1 || string(got[0].body) != "row" {
					t.Fatalf("version %d: %+v, %v", version, got, err)
				}
				return got[0]
			}
			m, l := node(t, nil, nil), listen(t)
			defer l.Close()
			peer := netip.MustParseAddrPort(l.Addr().String())

			answered := make(chan error, 1)
			m.Call(peer, Message{Verb: Write, Body: []byte("row"), Timeout: time.Minute}, func(_ []byte, err error) { answered <- err })
			called, err := l.Accept()
			must(called, err)
			defer called.Close()
			must(readSigned(called))
			must(called.Write((&welcome{version: version}).append(nil)))
			q := receive(called)
			must(called.Write(encoded([]message{{header: header{kind: kindReply, id: q.id}}}, f)))
			must(nil, <-answered)

			calling := mustDial(t, m.opts.Address)
			defer calling.Close()
			h := hello{min: 1, max: version, lane: Small, cluster: m.id.Load().cluster, host: [16]byte{7}, addr: peer}
			must(calling.Write(h.append(nil)))
			must(readSigned(calling))
			must(calling.Write(encoded([]message{q}, f)))
			if a := receive(calling); a.kind != kindReply || a.id != q.id {
				t.Errorf("version %d: the answer is %+v", version, a)
			}
		})
	}
}
