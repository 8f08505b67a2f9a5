package abuse

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// The server allows frameLimit for a message that has begun and for a client that does not read, and handshakeLimit for
// a handshake. It checks once a second.
const (
	frameLimit     = 30 * time.Second
	handshakeLimit = 10 * time.Second
	slack          = 8 * time.Second
)

// TestSlowFrames sends half headers and messages that never end. The server must hold memory only for the bytes that
// arrived, and close the connection in time (items 9 and 21).
func TestSlowFrames(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	n := own(t, 100)
	announce := envelope{first: 4, stream: 9, op: opQuery}.header(16<<20 - headerSize)
	ways := map[string]struct {
		form
		first []byte // sent at once
		drip  bool   // then one byte a second
		limit time.Duration
	}{
		"16 MiB announced":              {form{v: 4}, announce, true, frameLimit},
		"16 MiB announced, lz4":         {form{4, "lz4"}, announce, true, frameLimit},
		"half a header":                 {form{v: 4}, announce[:4], false, frameLimit},
		"half a segment header":         {form{v: 5}, segment{self: true}.header(100)[:2], false, frameLimit},
		"a segment without its payload": {form{v: 5}, segment{self: true}.header(100_000), true, frameLimit},
		"a part of a large message": {form{5, "lz4"}, parts(envelope{first: 5, stream: 21, op: opQuery,
			body: make([]byte, 1000)}.bytes(), 500, true)[0], false, frameLimit},
		"half a header before STARTUP": {form{}, announce[:4], false, handshakeLimit},
		"nothing":                      {form{}, nil, false, handshakeLimit},
		"one byte":                     {form{}, []byte{4}, false, handshakeLimit},
	}
	var wg sync.WaitGroup
	for name, w := range ways {
		for range 10 {
			p := open(t, n.Address, w.form)
			wg.Go(func() {
				began := time.Now()
				err := p.write(w.first)
				for err == nil && time.Since(began) < w.limit+slack {
					if _, e := p.read(time.Second); errors.Is(e, errGone) {
						err = e
					} else if w.drip {
						err = p.write([]byte{0})
					}
				}
				if d := time.Since(began); err == nil || d < w.limit-2*time.Second {
					t.Errorf("%s: after %s: %v", name, d.Round(time.Second), err)
				}
			})
		}
	}
	time.Sleep(5 * time.Second)
	well(t, n.Address)
	wg.Wait()
}

// TestSlowBombs sends many large compressed messages at once, which cost their sender little and never end. The memory
// for decompressed parts must be bounded over all connections together (item 21).
func TestSlowBombs(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	n := own(t, 600)
	const size = 15 << 20
	head := segment{payload: lz4Literal(envelope{first: 5, stream: 21, op: opQuery}.header(size)), lz4: true,
		raw: headerSize}.bytes()
	part := segment{payload: lz4Run(' ', maxPayload), lz4: true, raw: maxPayload}.bytes()
	message := append(head, bytes.Repeat(part, size/maxPayload-1)...)
	var wg sync.WaitGroup
	for range 100 {
		p := open(t, n.Address, form{5, "lz4"})
		wg.Go(func() {
			_ = p.write(message) // the server may close the connection at any time
			if e, err := p.read(frameLimit + slack); err == nil {
				t.Errorf("answered with %s", e)
			} else if !errors.Is(err, errGone) {
				t.Errorf("after %s: %v", frameLimit+slack, err)
			}
		})
	}
	time.Sleep(2 * time.Second)
	well(t, n.Address)
	wg.Wait()
	well(t, n.Address)
}

// TestWholeBombs sends many valid messages at once that decompress to the largest size allowed. Each must be answered, unless it
// has waited for memory longer than the limit for one message: then the server closes its connection.
func TestWholeBombs(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	n := own(t, 600)
	const size = 16<<20 - 64
	body := append(long(nil, size), lz4Run(0, size)...) // an empty statement, followed by zeros
	bomb := envelope{first: 4, flags: flagCompressed, stream: 16, op: opQuery, body: body}.bytes()
	var wg sync.WaitGroup
	for range 200 {
		p := open(t, n.Address, form{4, "lz4"})
		wg.Go(func() {
			for range 3 {
				began := time.Now()
				_ = p.net.SetWriteDeadline(began.Add(5 * frameLimit))
				_, err := p.net.Write(bomb)
				var e envelope
				if err == nil {
					e, err = p.read(5 * frameLimit)
				}
				if ne := net.Error(nil); err != nil && !(errors.As(err, &ne) && ne.Timeout()) && time.Since(began) >= frameLimit-5*time.Second { // the node's clock for this is coarse
					return
				}
				if code, _ := e.failure(); err != nil || code < 0 {
					t.Errorf("%s, %v", e, err)
					return
				}
			}
			time.Sleep(time.Second)
		})
	}
	wg.Wait()
	well(t, n.Address)
}

// TestNeverReads checks that the server stops reading from clients which send requests and never read the answers, and
// closes their connections after a time limit (item 34). A client whose receive window is full may not notice that, so
// the test counts the node's open files.
func TestNeverReads(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	n := own(t, 600)
	node := process(n.PID())
	before := node.fds()
	ways := map[string]string{
		"a row":       "SELECT * FROM system.local",
		"a scan":      "SELECT * FROM system_schema.columns",
		"a partition": "SELECT * FROM system_schema.columns WHERE keyspace_name = 'system'",
		"an error":    "SELECT nothing FROM nowhere." + strings.Repeat("x", 500),
	}
	began := time.Now()
	var wg sync.WaitGroup
	for name, text := range ways {
		for _, f := range []form{{v: 4}, {v: 5}, {4, "snappy"}} {
			p := open(t, n.Address, f)
			_ = p.net.SetReadBuffer(4 << 10)
			b := bytes.Repeat(p.wrap(frame(f.v, 34, opQuery, query(f.v, text))), 32)
			_ = p.net.SetWriteDeadline(began.Add(frameLimit))
			wg.Go(func() {
				for sent := 0; sent < 1<<20; sent += 32 {
					if _, err := p.net.Write(b); err != nil {
						return
					}
				}
				t.Errorf("%s on %s: a million requests were taken from a client that reads nothing", name, f)
			})
		}
	}
	for node.fds() > before+1 {
		if time.Since(began) > 10*frameLimit { // scans wait for each other before their clients' buffers are full
			t.Fatalf("%d connections are open after %s", node.fds()-before, time.Since(began).Round(time.Second))
		}
		time.Sleep(time.Second)
		well(t, n.Address)
	}
	wg.Wait()
	if d := time.Since(began); d < frameLimit {
		t.Errorf("all are gone after %s", d)
	}
}

// TestManyConnections checks that a server with a limit on connections keeps to it, and serves the connections it has.
func TestManyConnections(t *testing.T) {
	t.Setenv("HELENUS_NATIVE_TRANSPORT_MAX_CONCURRENT_CONNECTIONS", "500")
	n := own(t, 100)
	good := open(t, n.Address, form{v: 4})
	var peers []*peer
	refused := 0
	for range 1000 {
		p, err := dial(n.Address, "")
		if errors.Is(err, syscall.ECONNRESET) {
			refused++ // closed at once
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		defer p.close()
		peers = append(peers, p)
	}
	alive(t, good)
	for _, p := range peers {
		if _, err := p.read(time.Millisecond); errors.Is(err, errGone) {
			refused++
		}
	}
	if refused < 500 || refused > 510 {
		t.Errorf("%d of 1000 connections were refused", refused)
	}
	for _, p := range peers {
		p.close()
	}
	for range 100 {
		p, err := login(n.Address, "", form{v: 4})
		if err == nil {
			p.close()
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Error("no new connection when the others are gone")
}

// TestManyStatements checks that the caches of parsed and prepared statements are bounded, and that the bound counts
// the memory a statement takes and not the length of its text.
func TestManyStatements(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	n := own(t, 200)
	var wg sync.WaitGroup
	for c := range 4 {
		p := open(t, n.Address, form{v: 4})
		wg.Go(func() {
			var b []byte
			for i := 0; i < 5000; i += 50 {
				b = b[:0]
				for j := range 50 {
					s := fmt.Sprintf("SELECT key AS c%d_%d, %s FROM system.local", c, i+j, strings.Repeat("key, ", 10+i%1000)+"key")
					if c%2 == 0 {
						b = append(b, frame(4, 1, opPrepare, prepare(4, s))...)
					} else {
						b = append(b, frame(4, 1, opQuery, query(4, s))...)
					}
				}
				err := p.write(b)
				for range 50 {
					e, errRead := p.read(patience)
					if err = errors.Join(err, errRead); err == nil && e.op != opResult {
						err = errors.New(e.String())
					}
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
	well(t, n.Address)
}

// TestLogLines checks that clients without a login can make the node log at most one line a minute, that the versions
// which drivers try first (65 and 66) are not logged at all, and that no client can forge a log line (items 1 and 35).
func TestLogLines(t *testing.T) {
	t.Parallel()
	n, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	for range 50 {
		for _, first := range []byte{65, 66} {
			p := open(t, n.Address, form{})
			write(t, p, envelope{first: first, op: opOptions}.bytes())
			want{0x0A, unsupported, 0, closes}.check(t, p)
		}
	}
	forged := "x\nERROR forged\r\n\x1b[31m"
	p := open(t, n.Address, form{})
	write(t, p, frame(4, 1, opStartup, startup("CQL_VERSION", "3.0.0", "DRIVER_NAME", forged, "DRIVER_VERSION", forged)))
	want{fine, "", 1, keeps}.check(t, p)
	p.v = 4
	for _, text := range []string{forged, "SELECT \"" + forged + "\" FROM system.local", "DROP KEYSPACE \"" + forged + "\""} {
		call(t, p, 1, opQuery, query(4, text))
	}
	for range 100 {
		p := open(t, n.Address, form{})
		write(t, p, []byte("GET / HTTP/1.1\r\n\r\n"))
		want{0x0A, unsupported, 0x5420, closes}.check(t, p)
	}
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(n.Log(), "\nERROR forged") || strings.Contains(n.Log(), "\x1b") {
		t.Errorf("a client has forged a line:\n%s", n.Log())
	}
	if strings.Count(n.Log(), "client sent") != 1 || strings.Contains(n.Log(), "(65)") || strings.Contains(n.Log(), "(66)") {
		t.Errorf("logged:\n%s", n.Log())
	}
}
