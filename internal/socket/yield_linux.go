//go:build amd64 || arm64

package socket

import (
	"encoding/binary"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// This constant is how long a connection may keep reading before it lets other connections run. A busy client always has its next requests
// ready, so without this limit it would delay other clients. Go polls the other sockets only when a processor is idle, or after 10 ms.
const turn = 500 * time.Microsecond

// Yield gives other goroutines a chance to run if their sockets have become ready. runtime.Gosched alone is not enough, because it does
// not poll the sockets.
func Yield() {
	awaitPoll()
	runtime.Gosched()
}

// awaitPoll blocks until the Go runtime next polls the sockets. It does so by waiting for an eventfd that it has signalled itself. After
// an error it returns at once, which only costs fairness.
func awaitPoll() {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return
	}
	f := os.NewFile(uintptr(fd), "eventfd")
	defer func() { _ = f.Close() }()
	raw, err := f.SyscallConn()
	if err != nil {
		return
	}
	raised := false
	_ = raw.Read(func(uintptr) (done bool) {
		if raised {
			return true
		}
		raised = true
		_, err := unix.Write(fd, binary.NativeEndian.AppendUint64(nil, 1))
		return err != nil
	})
}
