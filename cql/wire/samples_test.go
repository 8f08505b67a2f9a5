package wire

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// sample is an envelope that Cassandra 5.0.6 sent or accepted.
type sample struct {
	name     string
	response bool
	bytes    []byte
}

// samples reads testdata/samples.txt.
func samples(t testing.TB) []sample {
	t.Helper()
	f, err := os.Open("testdata/samples.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var list []sample
	for s := bufio.NewScanner(f); s.Scan(); {
		if strings.HasPrefix(s.Text(), "#") {
			continue
		}
		part := strings.Split(s.Text(), "\t")
		list = append(list, sample{part[0], part[1] == "<", unhex(t, part[2])})
	}
	if len(list) < 90 {
		t.Fatalf("only %d samples", len(list))
	}
	return list
}

// find returns the sample envelope with a name.
func find(t testing.TB, name string, response bool) []byte {
	t.Helper()
	for _, s := range samples(t) {
		if s.name == name && s.response == response {
			return s.bytes
		}
	}
	t.Fatalf("no sample %q", name)
	return nil
}

func unhex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(s, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// decodeOne decodes an envelope with a decoder for its direction and compression.
func decodeOne(t testing.TB, b []byte, response bool) Envelope {
	t.Helper()
	d := Decoder{Responses: response, compression: LZ4, Channel: "00000001"}
	e, n, err := d.Next(b)
	if err != nil || n != len(b) {
		t.Fatalf("Next: %d of %d bytes, %v", n, len(b), err)
	}
	return e
}

// encode encodes an envelope with the flags of h.
func encode(h Header, comp Compression, p *Prefix, body []byte) []byte {
	var o Output
	o.Reset(false, comp, 0)
	o.End(append(o.Begin(), body...), h, p)
	return o.Bytes()
}

// TestSamples decodes each of Cassandra's frames and encodes the result, which must give the same bytes.
func TestSamples(t *testing.T) {
	for _, s := range samples(t) {
		if strings.HasPrefix(s.name, "OPTIONS v66") || s.name == "OPTIONS v5, SUPPORTED" && s.response {
			continue // TestVersionError and TestSupported have these
		}
		t.Run(s.name, func(t *testing.T) {
			e := decodeOne(t, s.bytes, s.response)
			var p Prefix
			comp := NoCompression
			if s.response {
				var err error
				if p, _, err = DecodePrefix(&e); err != nil {
					t.Fatal(err)
				}
				if e.Flags&FlagCompressed != 0 {
					comp = LZ4
				}
			}
			body, ok := again(t, &e)
			if !ok {
				t.Fatalf("nothing encodes %s", e.Opcode)
			}
			h := e.Header
			h.Flags &= FlagTracing
			if s.response {
				h.Flags = 0
			}
			want := s.bytes
			if !s.response && e.Flags&FlagCustomPayload != 0 { // the decoder has removed it
				want = want[:HeaderSize:HeaderSize]
				want = append(want, e.Body...)
				putHeader(want, Header{Version: e.Version, Opcode: e.Opcode, Stream: e.Stream, Length: int32(len(e.Body))})
			}
			if got := encode(h, comp, &p, body); !bytes.Equal(got, want) {
				t.Errorf("\ngot  %x\nwant %x", got, want)
			}
		})
	}
}

// specKCV returns the columns of the samples' table.
func specKCV() *Metadata {
	return NewMetadata([]ColumnSpec{
		{Keyspace: "ws", Table: "t", Name: "k", Type: types.TInt},
		{Keyspace: "ws", Table: "t", Name: "c", Type: types.TInt, Reversed: true},
		{Keyspace: "ws", Table: "t", Name: "v", Type: types.TText},
	})
}

// again decodes and encodes a body.
func again(t *testing.T, e *Envelope) ([]byte, bool) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	switch e.Opcode {
	case OpOptions, OpReady:
		return nil, true
	case OpStartup:
		s, err := DecodeStartup(e.Body, e.Version)
		check(err)
		back, err := DecodeStartup(AppendStartup(nil, s.Options), e.Version)
		check(err)
		if !maps.Equal(s.Options, back.Options) {
			t.Errorf("%v came back as %v", s.Options, back.Options)
		}
		return e.Body, true // the options can be in any order
	case OpQuery:
		var q Query
		check(q.Decode(e.Body, e.Version))
		return q.Append(nil, e.Version), true
	case OpPrepare:
		var p Prepare
		check(p.Decode(e.Body, e.Version))
		return p.Append(nil, e.Version), true
	case OpExecute:
		var x Execute
		check(x.Decode(e.Body, e.Version))
		return x.Append(nil, e.Version), true
	case OpBatch:
		var b Batch
		check(b.Decode(e.Body, e.Version))
		return b.Append(nil, e.Version), true
	case OpAuthResponse, OpAuthSuccess:
		token, err := DecodeAuthToken(e.Body)
		check(err)
		return AppendAuthToken(nil, token), true
	case OpAuthenticate:
		class, err := DecodeAuthenticate(e.Body)
		check(err)
		return AppendAuthenticate(nil, class), true
	case OpEvent:
		ev, err := DecodeEvent(e.Body)
		check(err)
		if e.Version == cql.V3 { // a v4 client received the creation of a function
			ev = Event{Type: SchemaChange, Change: Created, Target: TargetFunction, Keyspace: "ws2", Name: "f"}
		}
		return AppendEvent(nil, e.Version, &ev), true
	case OpError:
		err, bad := DecodeError(e.Body, e.Version)
		check(bad)
		return AppendError(nil, e.Version, err), true
	case OpResult:
		r, err := DecodeResult(e.Body, e.Version)
		check(err)
		switch r.Kind {
		case KindVoid:
			return AppendVoid(nil), true
		case KindSetKeyspace:
			return AppendSetKeyspace(nil, r.Keyspace), true
		case KindSchemaChange:
			return AppendSchemaChange(nil, e.Version, &r.Change), true
		case KindPrepared:
			return AppendPrepared(nil, e.Version, &r.Prepared), true
		case KindRows:
			md := r.Metadata
			if md == nil {
				md = specKCV()
			}
			state := r.PagingState
			r.PagingState = nil
			w := BeginRows(nil, e.Version, md, r.RowsOptions)
			var row [][]byte
			for {
				var ok bool
				if row, ok = r.NextRow(row); !ok {
					break
				}
				for _, cell := range row {
					w.Cell(cell)
				}
				w.EndRow()
			}
			check(r.Err())
			return w.Finish(state), true
		}
	}
	return nil, false
}

func TestSupported(t *testing.T) {
	e := decodeOne(t, find(t, "OPTIONS v5, SUPPORTED", true), true)
	if got := AppendSupported(nil); !bytes.Equal(got, e.Body) {
		t.Errorf("\ngot  %q\nwant %q", got, e.Body)
	}
	m, err := DecodeSupported(e.Body)
	if err != nil || len(m) != 3 || len(m["PROTOCOL_VERSIONS"]) != 4 || m["CQL_VERSION"][0] != "3.4.7" {
		t.Errorf("%v %v", m, err)
	}
}

func TestMetadataID(t *testing.T) {
	for _, c := range []struct {
		md   *Metadata
		want string
	}{
		{nil, "d41d8cd98f00b204e9800998ecf8427e"},
		{NewMetadata(nil), "d41d8cd98f00b204e9800998ecf8427e"},
		{NewMetadata([]ColumnSpec{{Keyspace: "x", Table: "y", Name: "k", Type: types.TInt}}), "2adf15fdb92a0023d41d7cb431441153"},
		{specKCV(), "8957a7f7c6e90a1e949b65efebbf8a8b"},
	} {
		for range 2 {
			if got := MetadataID(c.md); hex.EncodeToString(got[:]) != c.want {
				t.Errorf("%x, want %s", got, c.want)
			}
		}
	}
}

// TestTypeOptions checks the encoding of type options.
func TestTypeOptions(t *testing.T) {
	addr := &types.Type{Kind: types.UDT, Keyspace: "ws", Name: "addr", Fields: []string{"street", "no"},
		Elems: []*types.Type{types.TText, types.TInt}}
	frozenAddr := *addr
	frozenAddr.Frozen = true
	for _, c := range []struct {
		t          *types.Type
		v3, v4, v5 string // "" if equal to the next one
	}{
		{types.TInt, "", "", "0009"}, {types.TAscii, "", "", "0001"}, {types.TBigint, "", "", "0002"}, {types.TBlob, "", "", "0003"},
		{types.TBoolean, "", "", "0004"}, {types.TCounter, "", "", "0005"}, {types.TDouble, "", "", "0007"}, {types.TDecimal, "", "",
			"0006"},
		{types.TFloat, "", "", "0008"}, {types.TInet, "", "", "0010"}, {types.TTimestamp, "", "", "000b"}, {types.TTimeuuid, "", "",
			"000f"},
		{types.TUUID, "", "", "000c"}, {types.TVarint, "", "", "000e"}, {types.TText, "", "", "000d"},
		{types.TDate, "SimpleDateType", "", "0011"}, {types.TTime, "TimeType", "", "0012"}, {types.TSmallint, "ShortType", "", "0013"},
		{types.TTinyint, "ByteType", "", "0014"}, {types.TDuration, "DurationType", "DurationType", "0015"},
		{types.ListOf(types.TInt, false), "", "", "00200009"}, {types.ListOf(types.TInt, true), "", "", "00200009"},
		{types.SetOf(types.TText, false), "", "", "0022000d"}, {types.MapOf(types.TText, types.TInt, false), "", "", "0021000d0009"},
		{types.TupleOf(types.TInt, types.TText), "", "", "003100020009000d"},
		{addr, "", "", "00300002777300046164647200020006737472656574000d00026e6f0009"},
		{&frozenAddr, "", "", "00300002777300046164647200020006737472656574000d00026e6f0009"},
		{types.VectorOf(types.TFloat, 3), "", "", "VectorType(org.apache.cassandra.db.marshal.FloatType , 3)"},
		{types.VectorOf(types.TText, 2), "", "", "VectorType(org.apache.cassandra.db.marshal.UTF8Type , 2)"},
		{types.ListOf(types.VectorOf(types.TInt, 2), false), "", "", "0020 VectorType(org.apache.cassandra.db.marshal.Int32Type , 2)"},
		{types.MapOf(types.TInt, types.ListOf(types.TText, true), false), "", "", "002100090020000d"},
		{types.ListOf(types.TDuration, false), "0020 DurationType", "0020 DurationType", "00200015"},
	} {
		if c.v4 == "" {
			c.v4 = c.v5
		}
		if c.v3 == "" {
			c.v3 = c.v4
		}
		for v, text := range map[cql.Version]string{cql.V3: c.v3, cql.V4: c.v4, cql.V5: c.v5} {
			var want []byte
			before, class, custom := strings.Cut(text, " ")
			if strings.Contains(before, "Type") {
				class, before, custom = text, "", true
			}
			want = unhex(t, before)
			if custom {
				want = AppendString(AppendShort(want, 0), "org.apache.cassandra.db.marshal."+class)
			}
			got := appendType(nil, v, c.t)
			if !bytes.Equal(got, want) {
				t.Errorf("%s in %s:\n%x\n%x", c.t, v, got, want)
			}
			r := NewReader(got)
			back := readType(&r, 0)
			if r.Err() != nil || r.Len() != 0 || !bytes.Equal(appendType(nil, v, back), want) {
				t.Errorf("%s in %s came back as %s, %v", c.t, v, back, r.Err())
			}
		}
	}
}
