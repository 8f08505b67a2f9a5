package socket

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/nettest"

	"github.com/helenusdb/helenus/internal/harness"
)

func pair() (a, b net.Conn, stop func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, nil, err
	}
	defer l.Close()
	if a, err = net.Dial("tcp", l.Addr().String()); err == nil {
		b, err = l.Accept()
	}
	return Quick(a), Quick(b), func() { _, _ = a.Close(), b.Close() }, err
}

func connect(t *testing.T) (a, b net.Conn) {
	a, b, stop, err := pair()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return a, b
}

// TestConn runs the Go project's tests of net.Conn: deadlines, closing, concurrent calls.
func TestConn(t *testing.T) { nettest.TestConn(t, pair) }

func TestWriteBeyondBuffers(t *testing.T) {
	a, b := connect(t)
	want := make([]byte, 20<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(want)
	go func() {
		_, _ = a.Write(want)
		_ = a.Close()
	}()
	if got, err := io.ReadAll(b); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d of %d bytes, or other ones: %v", len(got), len(want), err)
	}
}

func TestReset(t *testing.T) {
	a, b := connect(t)
	_ = a.(interface{ SetLinger(int) error }).SetLinger(0)
	_ = a.Close()
	for _, use := range []func([]byte) (int, error){b.Read, b.Write} {
		if n, err := use([]byte{1}); n != 0 || !errors.As(err, new(*net.OpError)) {
			t.Errorf("got %d, %v", n, err)
		}
	}
}

// TestPreemption wakes an idle process by a socket alone. A busy loop must then still give way.
func TestPreemption(t *testing.T) {
	harness.Tier2(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	a, b := connect(t)
	file, err := a.(interface{ File() (*os.File, error) }).File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	peer := exec.Command("sh", "-c", "sleep 0.3; echo; read end")
	peer.Stdin, peer.Stdout = file, file
	debug.FreeOSMemory() // or the scavenger's timers would wake the monitor
	if err := peer.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = peer.Process.Kill(), peer.Wait() }()
	if _, err := b.Read([]byte{0}); err != nil {
		t.Fatal(err)
	}
	var ran atomic.Bool
	go ran.Store(true)
	for begun := time.Now(); !ran.Load(); {
		if time.Since(begun) > harness.Patience {
			t.Fatal("no other goroutine has run")
		}
	}
}

// TestRestful checks that a connection wakes the runtime's monitor exactly when it does not rest.
func TestRestful(t *testing.T) {
	var resting atomic.Bool
	a, _ := connect(t)
	a = Restful(a.(*conn).TCPConn, &resting)
	for _, rests := range []bool{true, false} {
		harness.Await(t, "no timer stands in for the calls", func() bool { return monitor.load.Load() == rare })
		resting.Store(rests)
		before := monitor.calls.Load()
		_, err := a.Write([]byte{0})
		if woke := monitor.calls.Load() != before; err != nil || woke == rests {
			t.Errorf("resting %v: woke the monitor %v, error %v", rests, woke, err)
		}
	}
}

// TestOffer fills a socket that nobody reads. The offers must return, and say exactly how many bytes were sent.
func TestOffer(t *testing.T) {
	a, b := connect(t)
	data, sent := make([]byte, 100_000), 0
	for n := 1; n > 0; sent += n {
		n = a.(Offerer).Offer(data)
	}
	_ = a.Close()
	if got, err := io.Copy(io.Discard, b); err != nil || sent == 0 || got != int64(sent) {
		t.Errorf("read %d of %d bytes: %v", got, sent, err)
	}
	if n := a.(Offerer).Offer(data); n != 0 {
		t.Errorf("a closed socket took %d bytes", n)
	}
}
