package sstable

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// slowLoad is longer than a page takes from the memory of the operating system, and shorter than from a disk.
	slowLoad = 60 * time.Microsecond
	// A slow load adds slowWeight to the score and a quick one takes 1 off. So the score rises if more than one load in
	// nine is slow, and a thread that loses its processor now and then does not matter.
	slowWeight = 8
	coldScore  = 8 * slowWeight
	// coldTime is how long the files count as cold after the last slow load.
	coldTime = time.Second
	// mostLoads bounds the loads in progress. Each takes a thread while it waits, and Go ends a process with 10,000.
	mostLoads = 256
)

// DiskWaits tells whether reads have to wait for the disk, and bounds how many do. It is safe for concurrent use; an
// update of the score that gets lost does no harm.
type DiskWaits struct {
	score atomic.Int32
	until atomic.Pointer[time.Time]
	loads chan struct{} // an element for each in progress
}

// NewDiskWaits returns one for the tables of a node.
func NewDiskWaits() *DiskWaits { return &DiskWaits{loads: make(chan struct{}, mostLoads)} }

// read is readFull in its turn, with a look at the clock. A nil DiskWaits only reads.
func (d *DiskWaits) read(f vfs.File, name string, p []byte, off int64) error {
	if d != nil {
		d.loads <- struct{}{}
		defer func() { <-d.loads }()
		defer d.note(time.Now())
	}
	return readFull(f, name, p, off)
}

// note records a load that has just ended.
func (d *DiskWaits) note(begun time.Time) {
	took, score := time.Since(begun), d.score.Load()
	switch {
	case took >= slowLoad && score >= coldScore:
		d.until.Store(new(begun.Add(took + coldTime)))
	case took >= slowLoad:
		d.score.Store(score + slowWeight)
	case score > 0:
		d.score.Store(score - 1)
	}
}

// Cold reports whether many pages have lately come from the disk.
func (d *DiskWaits) Cold() bool {
	until := d.until.Load()
	if until != nil && time.Until(*until) <= 0 {
		d.until.CompareAndSwap(until, nil)
		return false
	}
	return until != nil
}
