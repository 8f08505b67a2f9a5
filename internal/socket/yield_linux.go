//go:build amd64 || arm64

package socket

import (
	"os"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This constant is how long a connection may keep reading before it lets other connections run. A busy client always has its next requests
// ready, so without this limit it would delay other clients. Go polls the other sockets only when a processor is idle, or after 10 ms.
const turn = 500 * time.Microsecond

// Yield gives other goroutines a chance to run if their sockets have become ready. runtime.Gosched alone is not enough, because it does
// not poll the sockets.
func Yield() {
	awaitPoll()
	KeepMonitor()
	runtime.Gosched()
}

// bell is an eventfd that the Go runtime polls together with the sockets. Each write to it is a new event, so nobody needs to read it.
type bell struct {
	file *os.File
	raw  syscall.RawConn
}

// spareBells saves the five system calls that open, register and close a bell.
var spareBells = make(chan bell, 4)

func takeBell() (b bell, err error) {
	select {
	case b = <-spareBells:
		return b, nil
	default:
	}
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err == nil {
		b.file = os.NewFile(uintptr(fd), "eventfd")
		b.raw, err = b.file.SyscallConn()
	}
	return b, err
}

// awaitPoll blocks until the Go runtime next polls the sockets. It does so by waiting for a bell that it has rung itself. After
// an error it returns at once, which only costs fairness.
func awaitPoll() {
	b, err := takeBell()
	if err != nil {
		return
	}
	rung := false
	_ = b.raw.Read(func(fd uintptr) (done bool) {
		if rung {
			return true
		}
		one := uint64(1)
		_, _, errno := syscall.RawSyscall(syscall.SYS_WRITE, fd, uintptr(unsafe.Pointer(&one)), unsafe.Sizeof(one))
		rung = true
		return errno != 0
	})
	select {
	case spareBells <- b:
	default:
		_ = b.file.Close()
	}
}
