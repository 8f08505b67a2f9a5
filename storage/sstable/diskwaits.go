package sstable

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// slowLoad is the duration above which a page is assumed to have come from the disk, and not from the operating system's cache.
	slowLoad = 60 * time.Microsecond
	// A slow page load adds slowWeight to the score of DiskWaits, and a quick load subtracts 1. So the score rises if more than one load
	// in nine is slow, and a thread that loses its processor now and then does not matter.
	slowWeight = 8
	coldScore  = 8 * slowWeight
	// coldTime is how long after the last slow page load reads are still expected to wait for the disk (see DiskWaits.Cold).
	coldTime = time.Second
	// A page load that takes stallTime counts as stalled. While a load is stalled, DiskWaits.Cold reports true.
	stallTime = time.Millisecond
	// mostLoads limits the page loads in progress. Each load occupies a thread while it waits, and the Go runtime ends a process that has
	// 10,000 threads.
	mostLoads = 256
)

// DiskWaits detects whether reads have to wait for the disk, and limits how many wait at once. It is safe for concurrent use. A lost
// update of its score does no harm.
type DiskWaits struct {
	score atomic.Int32
	until atomic.Pointer[time.Time]
	loads chan struct{} // an element for each in progress

	// While loads are in progress, a timer ticks once in stallTime. running counts the loads by whether they began after
	// an even or an odd number of ticks.
	onStall atomic.Pointer[func()]
	ticking atomic.Bool
	ticks   atomic.Uint32
	running [2]atomic.Int32
}

// NewDiskWaits returns a DiskWaits, which all SSTables of a node share.
func NewDiskWaits() *DiskWaits { return &DiskWaits{loads: make(chan struct{}, mostLoads)} }

// read calls readFull when fewer than mostLoads loads are in progress, and records how long it took. A nil DiskWaits only reads.
func (d *DiskWaits) read(f vfs.File, name string, p []byte, off int64) error {
	if d != nil {
		defer d.end(d.begin())
		defer d.note(time.Now())
	}
	return readFull(f, name, p, off)
}

// ReadAt fills p from a file that another package reads for a request, such as an index file. The read is limited and timed like the load
// of an SSTable page. A nil DiskWaits only reads.
func (d *DiskWaits) ReadAt(f vfs.File, name string, p []byte, off int64) error {
	if d != nil {
		defer d.end(d.begin())
		// Copying many pages from the memory of the operating system takes long too, up to a nanosecond for each byte.
		defer d.note(time.Now().Add(time.Duration(len(p))))
	}
	return readFull(f, name, p, off)
}

// OnStall registers f, which is called when a load stalls while Cold is still false. Requests that were not expected to wait for the disk
// may then be holding up others. d may be nil.
func (d *DiskWaits) OnStall(f func()) {
	if d != nil {
		d.onStall.Store(&f)
	}
}

// begin waits until another load may start. It counts the load as running, and returns the counter that end must decrement.
func (d *DiskWaits) begin() *atomic.Int32 {
	d.loads <- struct{}{}
	n := &d.running[d.ticks.Load()%2]
	n.Add(1)
	d.keepTicking()
	return n
}

func (d *DiskWaits) end(n *atomic.Int32) {
	n.Add(-1)
	<-d.loads
}

func (d *DiskWaits) keepTicking() {
	if !d.ticking.Load() && d.onStall.Load() != nil && !d.ticking.Swap(true) {
		time.AfterFunc(stallTime, d.tick)
	}
}

// tick looks for loads that began before the previous tick.
func (d *DiskWaits) tick() {
	if d.running[(d.ticks.Load()+1)%2].Load() > 0 {
		// A long stall is seen again at every second tick, so mark the files as cold only briefly. A thread that was merely descheduled
		// must not leave them cold for long.
		cold, until := d.Cold(), time.Now().Add(4*stallTime)
		if old := d.until.Load(); old == nil || old.Before(until) {
			d.until.CompareAndSwap(old, &until)
		}
		if !cold {
			(*d.onStall.Load())()
		}
	}
	d.ticks.Add(1)
	if d.ticking.Store(false); len(d.loads) > 0 {
		d.keepTicking()
	}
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

// Cold reports whether many pages have lately come from the disk, or a load has stalled. d may be nil.
func (d *DiskWaits) Cold() bool {
	if d == nil {
		return false
	}
	until := d.until.Load()
	if until != nil && time.Until(*until) <= 0 {
		d.until.CompareAndSwap(until, nil)
		return false
	}
	return until != nil
}
