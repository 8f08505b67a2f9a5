//go:build unix

package faults

import (
	"path"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/dialer"
)

// Dialer returns the function with which the node must connect to other nodes, or nil if the first Order had no Address.
func (m *Machine) Dialer() dialer.Func {
	if m.network == nil {
		return nil
	}
	return m.network.Dialer(m.address, dialer.Dial)
}

// sickenLocked puts the delays and the link's fault of an order in force.
func (m *Machine) sickenLocked(o Order) {
	m.readDelay.Store(int64(o.Delays.Read))
	m.writeDelay.Store(int64(o.Delays.Write))
	m.syncDelay.Store(int64(o.Delays.Sync))
	if m.network != nil && m.link != o.Link {
		m.link = o.Link
		m.network.Set(o.Link)
	}
}

// wait blocks for a delay in nanoseconds, which a later order may shorten.
func wait(delay func() int64) {
	for began := time.Now(); time.Since(began) < time.Duration(delay()); {
		time.Sleep(20 * time.Millisecond)
	}
}

// feel sets the next Answer.Felt if an operation on the named file was hurt.
func (m *Machine) feel(name string, hurt bool) {
	if hurt && !strings.HasPrefix(path.Base(name), "history") {
		m.felt.Store(true)
	}
}

// feelDelay sets the next Answer.Felt unless the returned function is called within a second.
func (m *Machine) feelDelay(name string) (end func() bool) {
	return time.AfterFunc(time.Second, func() { m.feel(name, true) }).Stop
}

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	if f.m.readDelay.Load() > 0 {
		defer f.m.feelDelay(f.name)()
	}
	wait(f.m.readDelay.Load)
	return f.File.ReadAt(p, off)
}
