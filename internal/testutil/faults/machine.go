//go:build unix

package faults

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/testutil/sicknet"
)

// Machine is a wall clock, a disk and a network that obey orders. It is safe for concurrent use.
type Machine struct {
	ahead  atomic.Int64 // how far the wall clock is ahead, as a time.Duration
	system FileSystem
	cuts   int // Order.Cuts
	// These are the fields of Order.Delays.
	readDelay, writeDelay, syncDelay atomic.Int64
	// felt is the next Answer.Felt.
	felt atomic.Bool
	// address is Order.Address. If it is empty, network is nil.
	address string
	network *sicknet.Network

	// mu is held during each change of the disk, and guards all the fields below.
	mu        sync.Mutex
	condition Condition
	only      string
	link      sicknet.Fault
	room      int64 // the free bytes of a full disk
	inodes    int   // the free inodes of a disk that has run out of them
	stalled   time.Time
	fuse      int
	dead      bool // the disk has stopped for good (see Order.Fuse and Order.Cut)
	unsynced  unsynced
}

// FromEnvironment returns the simulated machine of this process. The machine then obeys the orders of the parent process. The result is
// nil if the environment variable MACHINE_FAULTS is not set.
func FromEnvironment() (*Machine, error) {
	text, ok := os.LookupEnv(Variable)
	if !ok {
		return nil, nil
	}
	var first Order
	if err := json.Unmarshal([]byte(text), &first); err != nil {
		return nil, fmt.Errorf("%s: %w", Variable, err)
	}
	m := &Machine{system: first.System, cuts: first.Cuts, address: first.Address, unsynced: unsynced{inherited: first.Dropped}}
	if m.address != "" {
		m.network = sicknet.New(1)
	}
	if _, err := m.Obey(first); err != nil {
		return nil, err
	}
	go func() {
		if err := m.serve(os.Stdin, os.NewFile(3, "answers")); err != nil {
			fmt.Fprintln(os.Stderr, "faults:", err)
		}
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}()
	return m, nil
}

// serve obeys orders until the power is cut or the parent is gone.
func (m *Machine) serve(orders io.Reader, answers io.Writer) error {
	for in := json.NewDecoder(orders); ; {
		var o Order
		if err := in.Decode(&o); err != nil {
			return err
		}
		a, err := m.Obey(o)
		if err == nil {
			err = json.NewEncoder(answers).Encode(a)
		}
		if err != nil || o.Cut != 0 {
			return err
		}
	}
}

// Obey puts an order in force. After a power cut, any call that changes the disk blocks for ever.
func (m *Machine) Obey(o Order) (a Answer, err error) {
	m.ahead.Store(int64(o.Clock))
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.condition != o.Disk {
		m.condition, m.room, m.inodes = o.Disk, 0, 0
	}
	m.only, m.stalled, m.fuse = o.Only, time.Now().Add(o.Stall), o.Fuse
	m.sickenLocked(o)
	a.Felt = m.felt.Swap(false)
	if o.Disk == FailingSyncs {
		a.Dropped = m.unsynced.dropped()
	}
	if o.Cut != 0 {
		m.dead = true
		a.Left, err = m.unsynced.cut(rand.New(rand.NewPCG(o.Cut, 0)))
	}
	return a, err
}

// Wall returns the time of the simulated wall clock. The result has no monotonic reading, because comparisons would use that reading and
// miss the jumps of the clock.
func (m *Machine) Wall() time.Time { return time.Now().Round(0).Add(time.Duration(m.ahead.Load())) }

// This method reports whether the disk is in the condition c, and whether that condition applies to the named file.
func (m *Machine) has(c Condition, name string) bool {
	return m.condition == c && strings.Contains(path.Base(name), m.only)
}

// This method runs the callback "do", which writes to the disk, under the simulated faults. The method waits while the disk is stalled,
// and for ever once the power is cut. If writes are failing, it returns EIO without running the callback.
func (m *Machine) change(op, name string, do func() error) error {
	if strings.HasSuffix(name, ".log") && (op == opSync || op == "write") {
		defer m.feelDelay(name)()
	}
	if op == opSync {
		wait(m.syncDelay.Load)
	} else {
		wait(m.writeDelay.Load)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fuse--; m.fuse == 0 {
		m.dead = true
	}
	for m.dead || time.Now().Before(m.stalled) {
		m.mu.Unlock()
		time.Sleep(20 * time.Millisecond)
		m.mu.Lock()
	}
	err := error(syscall.EIO)
	if !m.has(FailingWrites, name) || op == opSync {
		err = do()
	}
	if errno, ok := err.(syscall.Errno); ok { //nolint:errorlint // errors of the real disk have their path already
		m.feel(name, errno != syscall.EPERM)
		return &os.PathError{Op: op, Path: name, Err: errno}
	}
	return err
}
