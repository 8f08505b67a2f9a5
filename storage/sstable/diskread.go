package sstable

import (
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// ReadAt fills p from a file that another package reads for a request, such as an index file. The read counts as the load
// of a page does. A nil DiskWaits only reads.
func (d *DiskWaits) ReadAt(f vfs.File, name string, p []byte, off int64) error {
	if d != nil {
		d.loads <- struct{}{}
		defer func() { <-d.loads }()
		// Copying many pages from the memory of the operating system takes long too, up to a nanosecond for each byte.
		defer d.note(time.Now().Add(time.Duration(len(p))))
	}
	return readFull(f, name, p, off)
}
