//go:build unix

package faults

import (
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

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	wait(f.m.readDelay.Load)
	return f.File.ReadAt(p, off)
}
