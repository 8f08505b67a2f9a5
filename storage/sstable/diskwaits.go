package sstable

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// slowLoad is the duration above which a page is assumed to have come from the disk, and not from the operating system's cache.
	slowLoad = 60 * time.Microsecond
	// DiskWaits keeps a score of how often page loads are slow. A slow load adds slowWeight, and a quick load subtracts 1. So the score
	// rises only if more than one load in nine is slow, and a thread that is descheduled now and then has no effect.
	slowWeight = 8
	coldScore  = 8 * slowWeight
	// After a slow page load, reads are expected to wait for the disk until the duration coldTime has passed (see DiskWaits.Cold).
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

	// These fields detect stalled loads. While any load is in progress, a timer ticks once per stallTime. The array d.running counts the
	// loads in progress in two groups: those begun after an even number of ticks, and those begun after an odd number. So each tick can
	// see whether a load has been running since before the previous tick.
	onStall atomic.Pointer[func()]
	ticking atomic.Bool
	ticks   atomic.Uint32
	running [2]atomic.Int32
}

// NewDiskWaits returns a DiskWaits, which all SSTables of a node share.
func NewDiskWaits() *DiskWaits { return &DiskWaits{loads: make(chan struct{}, mostLoads)} }

// This method waits until fewer than mostLoads page loads are in progress. It then calls readFull, and records how long that took. If d is
// nil, it just reads.
func (d *DiskWaits) read(f vfs.File, name string, p []byte, off int64) error {
	if d != nil {
		defer d.end(d.begin())
		defer d.note(time.Now())
	}
	return readFull(f, name, p, off)
}

// ReadAt fills p from a file on behalf of another package, for example from an index file that a request needs. Like the load of an
// SSTable page, the read is timed and counts against the limit on concurrent loads. If d is nil, ReadAt just reads.
func (d *DiskWaits) ReadAt(f vfs.File, name string, p []byte, off int64) error {
	if d != nil {
		defer d.end(d.begin())
		// Subtract one nanosecond per byte from the measured time. A large read can take that long even if the operating system has all
		// its pages cached.
		defer d.note(time.Now().Add(time.Duration(len(p))))
	}
	return readFull(f, name, p, off)
}

// willRead announces a read. That counts against the limit on loads, because the call waits if the disk's queue is full. d may be nil.
func (d *DiskWaits) willRead(f vfs.File, off, n int64) {
	if d != nil {
		defer d.end(d.begin())
	}
	f.WillRead(off, n)
}

// OnStall registers f, which is called when a page load stalls while Cold still returns false. At that moment, requests that were not
// expected to wait for the disk may be holding up other requests. The receiver may be nil.
func (d *DiskWaits) OnStall(f func()) {
	if d != nil {
		d.onStall.Store(&f)
	}
}

// begin waits until another load may start, and counts the load as running. It returns the counter that it has incremented, which the
// caller must later pass to DiskWaits.end.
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
		// A stall changes nothing while the disk counts as cold anyway.
		wait := stallTime
		if until := d.until.Load(); until != nil {
			wait = max(wait, time.Until(*until)-4*stallTime)
		}
		time.AfterFunc(wait, d.tick)
	}
}

// tick looks for loads that began before the previous tick.
func (d *DiskWaits) tick() {
	if d.running[(d.ticks.Load()+1)%2].Load() > 0 {
		// A load has stalled, so make Cold report true, but only briefly. The load's thread may merely have been descheduled. If the stall
		// goes on, every second tick sees it again and extends the time.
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
		if until := d.until.Load(); until == nil || until.Sub(begun) < took+coldTime*9/10 {
			d.until.Store(new(begun.Add(took + coldTime)))
		}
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
