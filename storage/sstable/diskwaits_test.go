package sstable

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

func TestDiskWaits(t *testing.T) {
	var d DiskWaits
	load := func(slowEvery int) bool {
		for i := range 1000 {
			took := -time.Hour // quick even on a busy machine
			if i%slowEvery == 0 {
				took = slowLoad
			}
			d.note(time.Now().Add(-took))
		}
		return d.until.Load() != nil
	}
	if load(20) || d.Cold() {
		t.Error("a few slow loads make the files cold")
	}
	if !load(4) {
		t.Error("many slow loads leave them warm")
	}
	if d.until.Store(new(time.Now())); d.Cold() {
		t.Error("they stay cold without loads")
	}
}

// stalledFile is a file on a disk that answers when end is closed.
type stalledFile struct {
	vfs.File
	reads atomic.Int32
	end   chan struct{}
}

func (f *stalledFile) ReadAt(p []byte, _ int64) (int, error) {
	f.reads.Add(1)
	<-f.end
	return len(p), nil
}

// TestStalledDisk checks that a flood of reads takes a bounded number of threads, and that all of them end.
func TestStalledDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, f := NewDiskWaits(), &stalledFile{end: make(chan struct{})}
		for range 3 * mostLoads {
			go func() { _ = d.read(f, "Data.db", []byte{0}, 0) }()
		}
		if synctest.Wait(); f.reads.Load() != mostLoads {
			t.Errorf("%d reads wait for the disk", f.reads.Load())
		}
		close(f.end)
		if synctest.Wait(); f.reads.Load() != 3*mostLoads {
			t.Errorf("%d reads were done", f.reads.Load())
		}
	})
}
