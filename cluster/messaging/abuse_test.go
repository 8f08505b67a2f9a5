package messaging

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// intruder connects with a valid handshake. Like a real node, it retries when it is crowded out.
func intruder(t *testing.T, to *Messenger, addr string) net.Conn {
	t.Helper()
	h := hello{min: minVersion, max: Version, lane: Large, cluster: to.id.Load().cluster, host: [16]byte{7, 7}, addr: netip.MustParseAddrPort(addr)}
	for range 100 {
		c := mustDial(t, to.opts.Address)
		_, _ = c.Write(h.append(nil))
		if b, err := readSigned(c); err == nil && b[0] == 0 {
			return c
		}
		c.Close()
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatal("not let in")
	return nil
}

// wantClosed checks that the other side closes the connection without sending anything.
func wantClosed(t *testing.T, what string, c net.Conn) {
	t.Helper()
	defer c.Close()
	_ = c.SetReadDeadline(time.Now().Add(harness.TimeLimit(10 * time.Second)))
	if b, err := io.ReadAll(c); len(b) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s: %d bytes, %v", what, len(b), err)
	}
}

// TestStrangers checks that other protocols are refused and counted.
func TestStrangers(t *testing.T) {
	b := node(t, nil, nil)
	good := hello{min: minVersion, max: Version, cluster: b.id.Load().cluster, host: [16]byte{1, 2}, addr: netip.MustParseAddrPort("127.0.0.1:9")}
	whole := good.append(nil)
	future, long, cut := bytes.Clone(whole), bytes.Clone(whole), whole[:20]
	future[6], future[7] = Version+1, Version+3
	copy(future[len(future)-4:], sign(future[:len(future)-4:len(future)-4], 0)[len(future)-4:])
	long[5] = 0xff
	for _, c := range []struct {
		name string
		in   []byte
		want Refusals
	}{
		{"HTTP", []byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"), Refusals{Strangers: 1}},
		{"TLS", []byte{0x16, 3, 1, 2, 0, 1}, Refusals{Strangers: 1, Insecure: 1}},
		{"a length that lies", long, Refusals{Strangers: 2, Insecure: 1}},
		{"a wrong checksum", append(whole[:len(whole)-1:len(whole)-1], 0x55), Refusals{Strangers: 3, Insecure: 1}},
		{"the end in the middle", cut, Refusals{Strangers: 4, Insecure: 1}},
		{"a version to come", future, Refusals{Strangers: 4, Insecure: 1, Version: 1}},
	} {
		nc := mustDial(t, b.opts.Address)
		if _, err := nc.Write(c.in); err != nil {
			t.Fatal(err)
		}
		_ = nc.(*net.TCPConn).CloseWrite()
		_ = nc.SetReadDeadline(time.Now().Add(harness.TimeLimit(5 * time.Second)))
		got, _ := io.ReadAll(nc)
		nc.Close()
		if c.want.Version == 0 && len(got) > 0 || c.want.Version == 1 && (len(got) < 7 || verdict(got[6]) != wrongVersion) {
			t.Errorf("%s: answered by %x", c.name, got)
		}
		harness.Await(t, "the refusals are counted", func() bool { return b.Refusals() == c.want })
	}
}

// TestAbuse runs a good peer while others send garbage, leave messages unfinished and open many connections; some know
// the cluster id. The peer's calls must all succeed, memory must stay small, and nothing may leak.
func TestAbuse(t *testing.T) {
	harness.Tier2(t)
	a, b := node(t, nil, nil), node(t, nil, nil)
	b.stall = 300 * time.Millisecond
	if _, err := ask(a, b.opts.Address, Message{Verb: Write}); err != nil {
		t.Fatal(err)
	}
	goroutines := runtime.NumGoroutine()
	stop := make(chan struct{})
	var worst, calls atomic.Int64
	var work, attacks sync.WaitGroup
	work.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
			}
			begun := time.Now()
			if _, err := ask(a, b.opts.Address, Message{Verb: Write, Body: make([]byte, 1000)}); err != nil {
				t.Errorf("the good peer: %v", err)
			}
			worst.Store(max(worst.Load(), int64(time.Since(begun))))
			calls.Add(1)
		}
	})
	attacks.Go(func() { // open, and say nothing
		var open []net.Conn
		for range 3 * maxGreeting {
			open = append(open, mustDial(t, b.opts.Address))
		}
		for _, c := range open[:maxGreeting] {
			wantClosed(t, "the oldest of many who say nothing", c)
		}
		for _, c := range open[maxGreeting:] {
			c.Close()
		}
	})
	attacks.Go(func() { // large messages that never end
		for i := range 20 {
			c := intruder(t, b, fmt.Sprintf("127.0.0.1:%d", 10+i%9))
			e := &encoder{open: -1}
			e.part(&header{size: 100 << 20, verb: Write, answer: true, id: 1}, make([]byte, 100))
			_, _ = c.Write(e.bytes())
			attacks.Go(func() { wantClosed(t, "who does not finish", c) })
		}
	})
	attacks.Go(func() { // random frames, with right checksums and wrong ones
		r := rand.New(rand.NewPCG(1, 1))
		for i := range 300 {
			c := intruder(t, b, "127.0.0.1:99")
			in := make([]byte, 20+r.IntN(3000))
			for j := range in {
				in[j] = byte(r.Uint32() >> (r.Uint32() % 9))
			}
			if i%2 == 0 {
				in = seal(in)
			}
			_, _ = c.Write(in)
			_ = c.(*net.TCPConn).CloseWrite()
			_, _ = io.Copy(io.Discard, c)
			c.Close()
		}
	})
	attacks.Wait()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	close(stop)
	work.Wait()
	t.Logf("%d calls, the slowest took %v; %d MiB in use", calls.Load(), time.Duration(worst.Load()), m.HeapAlloc>>20)
	if m.HeapAlloc > 200<<20 || time.Duration(worst.Load()) > harness.TimeLimit(2*time.Second) {
		t.Error("the good peer, or the memory, suffered")
	}
	harness.Await(t, "goroutines and memory are released", func() bool { return runtime.NumGoroutine() <= goroutines+2 && b.receive.used.Load() == 0 })
}

// caller is a connection from an address.
type caller struct {
	net.Conn
	from netip.AddrPort
}

func (c caller) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.from) }

// TestCrowd checks that one machine's connections cannot displace those of others.
func TestCrowd(t *testing.T) {
	var all []net.Conn
	for _, from := range []string{"10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1", "[::ffff:10.0.0.2]:2", "10.0.0.1:2", "10.0.0.2:3"} {
		all = append(all, caller{from: netip.MustParseAddrPort(from)})
	}
	if i := crowd(all); i != 1 {
		t.Errorf("connection %d has to go, want 1", i)
	}
}

// TestCassandra checks that Cassandra's handshake is logged with advice on what to use instead.
func TestCassandra(t *testing.T) {
	if _, err := readSigned(bytes.NewReader([]byte{0xca, 0x55, 0x2d, 0xfa, 0, 0, 0, 12})); !errors.Is(err, errCassandra) {
		t.Errorf("%v", err)
	}
}
