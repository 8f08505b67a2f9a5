package memnet_test

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/nettest"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/memnet"
)

func connect(t *testing.T, link memnet.Link) (client, server net.Conn, stop func(), err error) {
	var n memnet.Network
	n.SetLink(link)
	l, err := n.Listen("10.0.0.1:0")
	if err != nil {
		return nil, nil, nil, err
	}
	defer l.Close()
	if client, err = n.Dial(t.Context(), "tcp", l.Addr().String()); err == nil {
		server, err = l.Accept()
	}
	return client, server, func() { client.Close(); server.Close() }, err
}

// TestConformance runs the Go project's tests for implementations of net.Conn.
func TestConformance(t *testing.T) {
	harness.Tier2(t)
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) { return connect(t, memnet.Link{Window: 4096}) })
}

func TestDelayAndWindow(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		client, server, _, err := connect(t, memnet.Link{Delay: time.Second, Window: 4})
		if err != nil {
			t.Fatal(err)
		}
		client.SetWriteDeadline(time.Now().Add(time.Millisecond))
		if n, err := client.Write([]byte("too long")); n != 4 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a write beyond the window: %d, %v", n, err)
		}
		client.Close()
		if got, err := io.ReadAll(server); string(got) != "too " || err != nil || time.Since(harness.Today) != time.Second {
			t.Errorf("read %q, %v after %v", got, err, time.Since(harness.Today))
		}
		if _, err := server.Write([]byte("late")); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("a write to a closed end: %v", err)
		}
	})
}

func TestPorts(t *testing.T) {
	const address = "10.0.0.1:9042"
	var n memnet.Network
	for range 2 {
		if _, err := n.Dial(t.Context(), "tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a connection to a closed port: %v", err)
		}
		l, err := n.Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.Listen(address); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("a second listener: %v", err)
		}
		l.Close()
	}
}
