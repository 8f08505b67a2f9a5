package probe

import (
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// stumblingListener fails its first Accept, as a process with too many open files does.
type stumblingListener struct {
	net.Listener
	failed bool
}

func (l *stumblingListener) Accept() (net.Conn, error) {
	if !l.failed {
		l.failed = true
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

func TestProbesOutliveFailedAccept(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go serveProbes(&stumblingListener{Listener: l}, func() error { return nil })
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(harness.Patience))
	if answer, err := io.ReadAll(c); string(answer) != "ready" {
		t.Errorf("got %q, %v", answer, err)
	}
}
