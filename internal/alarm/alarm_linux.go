package alarm

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Alarm is a timerfd that serves one caller at a time. It is safe for concurrent use, and its zero value is ready.
type Alarm struct {
	// free is true while Run runs and no call is pending. Whoever clears it may set the timer, so a busy process only reads it.
	free atomic.Bool

	mu      sync.Mutex // guards the rest
	open    bool
	fd      uintptr
	pending *call
}

// call is a function that waits for its time.
type call struct {
	f   func()
	due time.Time
}

// Run makes the Alarm usable until ctx ends. If the system refuses a timerfd, it returns at once, and Set takes no function.
func (a *Alarm) Run(ctx context.Context) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return
	}
	file := os.NewFile(uintptr(fd), "timerfd")
	defer func() { _ = file.Close() }()
	raw, err := file.SyscallConn()
	// Only a file that the runtime polls can have a deadline.
	if err != nil || file.SetReadDeadline(time.Time{}) != nil {
		return
	}
	defer context.AfterFunc(ctx, func() { _ = file.SetReadDeadline(time.Unix(1, 0)) })()
	a.begin(uintptr(fd))
	defer a.end()
	// Each expiry is a new event for the runtime's poller, so nobody needs to read the file. The only error is that of the deadline.
	_ = raw.Read(func(uintptr) (done bool) {
		a.fire()
		return false
	})
}

func (a *Alarm) begin(fd uintptr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open, a.fd = true, fd
	a.free.Store(true)
}

// end leaves a pending call to an ordinary timer.
func (a *Alarm) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open = false
	a.free.Store(false)
	if a.pending != nil {
		time.AfterFunc(time.Until(a.pending.due), a.fire)
	}
}

// Set calls f on a new goroutine after the duration d, unless "stop" is called first. It returns nil if the Alarm is in use or does not
// run. The caller must then use another timer.
func (a *Alarm) Set(d time.Duration, f func()) (stop func()) {
	if d <= 0 || !a.free.Load() || !a.free.Swap(false) {
		return nil
	}
	c := &call{f, time.Now().Add(d)}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.armLocked(d) {
		return nil
	}
	a.pending = c
	return func() { a.stop(c) }
}

// armLocked sets the timerfd, or stops it if d is 0, and reports success. The call is raw, so that it does not wake Go's monitor thread.
func (a *Alarm) armLocked(d time.Duration) bool {
	if !a.open {
		return false
	}
	spec := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}
	_, _, errno := syscall.RawSyscall6(unix.SYS_TIMERFD_SETTIME, a.fd, 0, uintptr(unsafe.Pointer(&spec)), 0, 0, 0)
	return errno == 0
}

func (a *Alarm) stop(c *call) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.pending == c {
		a.armLocked(0)
		a.releaseLocked()
	}
}

// fire starts the pending call if it is due. An expiry can also belong to a call that was stopped meanwhile.
func (a *Alarm) fire() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c := a.pending; c != nil && !time.Now().Before(c.due) {
		a.releaseLocked()
		go c.f()
	}
}

func (a *Alarm) releaseLocked() {
	a.pending = nil
	a.free.Store(a.open)
}
