//go:build amd64 || arm64

package socket

import (
	"sync/atomic"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
)

// The Go runtime's monitor thread preempts long work, and polls the sockets meanwhile. In an idle process it sleeps until the next timer,
// or until an ordinary system call wakes it. The raw system calls of this package do not wake it, so the package must bound that sleep.
// How it does so depends on the rate of those calls:
//
//	rare       Each call wakes the monitor. A timer would wake an idle process more often.
//	light      A timer fires at each pulse.Light. Work that is known to be long calls KeepMonitor.
//	busy       A timer fires after each monitorNap, which is as often as the monitor preempts.
const (
	rare = iota
	light
	busy
)

const (
	monitorNap = 10 * time.Millisecond
	// The load is light from lightCalls calls in a second, and until lightLinger periods in a row have had no call.
	lightCalls, lightLinger = 16, 5
	// The load is busy from busyCalls calls in a pulse.Light.
	busyCalls = 200
)

// monitorKeeper bounds the sleep of the monitor thread. It is safe for concurrent use.
type monitorKeeper struct {
	load atomic.Int32
	// calls counts the calls since "since", up to busyCalls. Beyond that, the cores only read it, and so do not contend.
	calls atomic.Int32
	// since is a time.Duration after "began".
	since atomic.Int64
	began time.Time
	// wake wakes the monitor thread at once.
	wake func()
}

var monitor = &monitorKeeper{began: time.Now(), wake: func() { _, _, _ = syscall.Syscall(syscall.SYS_GETPID, 0, 0, 0) }}

// KeepMonitor makes sure that the work which follows is preempted if it takes long, so that it does not hold up other clients.
func KeepMonitor() {
	if monitor.load.Load() != busy {
		monitor.wake()
	}
}

// noteCall counts a raw system call.
func (m *monitorKeeper) noteCall() {
	if m.calls.Load() >= busyCalls {
		return
	}
	calls := m.calls.Add(1)
	if m.load.Load() != rare {
		return
	}
	if calls == 1 { // the pause before a burst must not lower its rate
		m.since.Store(int64(time.Since(m.began)))
	}
	if calls >= lightCalls && m.restart() < time.Second && m.load.CompareAndSwap(rare, light) {
		m.await(0)
	}
	// This comes last, so that the monitor sees a new timer.
	m.wake()
}

// restart begins to count the calls anew, and returns for how long they were counted.
func (m *monitorKeeper) restart() time.Duration {
	now := time.Since(m.began)
	m.calls.Store(0)
	return now - time.Duration(m.since.Swap(int64(now)))
}

// await sets the timer. The parameter "silent" is the number of periods in a row that have had no call.
func (m *monitorKeeper) await(silent int) {
	wait := monitorNap
	if m.load.Load() == light {
		wait = pulse.Until(time.Now(), pulse.Light)
	}
	time.AfterFunc(wait, func() { m.judge(silent) })
}

// judge runs when the timer fires, and follows the load.
func (m *monitorKeeper) judge(silent int) {
	calls := m.calls.Load()
	switch counted := time.Since(m.began) - time.Duration(m.since.Load()); {
	case calls >= busyCalls:
		m.load.Store(busy)
	case m.load.Load() == busy && counted < pulse.Light:
		m.await(0)
		return
	default:
		m.load.Store(light)
	}
	silent++
	if calls > 0 {
		silent = 0
	}
	if silent == lightLinger {
		m.load.Store(rare)
	}
	// This follows the change of the load, because a count at its limit would keep noteCall from waking the monitor.
	m.restart()
	if silent < lightLinger {
		m.await(silent)
	}
}
