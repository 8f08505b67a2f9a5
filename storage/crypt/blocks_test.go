package crypt

import (
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// spanDisk remembers the start and the end of its last announcement, and of its last read.
type spanDisk struct {
	vfs.FS
	announced, read [2]int64
}

type spanFile struct {
	vfs.File
	disk *spanDisk
}

func (d *spanDisk) Open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	return spanFile{f, d}, err
}

func (f spanFile) WillRead(off, n int64) { f.disk.announced = [2]int64{off, off + n} }

func (f spanFile) ReadAt(p []byte, off int64) (int, error) {
	f.disk.read = [2]int64{off, off + int64(len(p))}
	return f.File.ReadAt(p, off)
}

// TestAnnouncesStoredBlocks checks that an encrypted SSTable announces the very bytes that a read then takes from the disk.
func TestAnnouncesStoredBlocks(t *testing.T) {
	r, disk := rand.New(rand.NewPCG(1, 0)), &spanDisk{FS: newDisk()}
	fsys := New(disk, must(Writing(secret("a"))))
	f := must(fsys.Create(table))
	must(f.WriteAt(noise(r, 1<<20), 0))
	check(t, f.Close())
	f = must(fsys.Open(table))
	defer f.Close()
	for range 200 {
		off, n := r.Int64N(900<<10), 1+r.Int64N(64<<10)
		f.WillRead(off, n)
		must(f.ReadAt(make([]byte, n), off))
		if disk.announced != disk.read {
			t.Fatalf("for %d bytes at %d, the file announces %v and reads %v", n, off, disk.announced, disk.read)
		}
	}
}
