package vfs

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/helenusdb/helenus/internal/harness"
)

// folderOnDisk returns a new folder on ext4 or XFS, whose use of the cache is known. Many systems keep their temporary folder in memory, so
// the user's cache folder is tried too.
func folderOnDisk(t *testing.T) string {
	caches, _ := os.UserCacheDir() // an empty name fails below
	parents := []string{os.TempDir(), caches}
	i := slices.IndexFunc(parents, func(parent string) bool {
		var volume unix.Statfs_t
		return unix.Statfs(parent, &volume) == nil && (volume.Type == unix.EXT4_SUPER_MAGIC || volume.Type == unix.XFS_SUPER_MAGIC)
	})
	harness.Need(t, harness.Disk, i >= 0)
	t.Setenv("TMPDIR", parents[i])
	return t.TempDir()
}

// uncachedFile writes a file of an odd size that is not in the system's cache.
func uncachedFile(t *testing.T) (dir string, content []byte) {
	dir, content = folderOnDisk(t), make([]byte, 3<<20+77)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	f, err := OS{}.Create(path.Join(dir, "f"))
	if err != nil {
		t.Fatal(err)
	}
	f = Trickle(f, true)
	_, err = f.WriteAt(content, 0)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
	return dir, content
}

// TestBypassingReads compares reads at any offset with the content, and checks that they leave nothing in the kernel's cache.
func TestBypassingReads(t *testing.T) {
	dir, content := uncachedFile(t)
	once, err := OpenOnce(OS{}, path.Join(dir, "f"))
	h, other := NewHandles(1).Open(OS{}, dir, "f", nil)
	if err = errors.Join(err, other); err != nil {
		t.Fatal(err)
	}
	defer once.Close()
	bulk, random := &Bulk{Handle: h}, rand.New(rand.NewPCG(1, 2))
	defer bulk.Close()
	for _, f := range []File{once, bulk} {
		at := 0
		for range 300 {
			p := make([]byte, 1+random.IntN(1<<random.IntN(20)))
			if at+len(p) > len(content) || random.IntN(8) == 0 {
				at = random.IntN(len(content) - len(p))
			}
			if n, err := f.ReadAt(p, int64(at)); err != nil || !bytes.Equal(p[:n], content[at:at+len(p)]) {
				t.Fatalf("%T reads %d of %d bytes at %d wrongly: %v", f, n, len(p), at, err)
			}
			at += len(p)
		}
		if share := f.Cached(); share > 0.25 {
			t.Errorf("%T leaves %.2f of the file in the cache", f, share)
		}
	}
	for _, f := range []File{once, bulk} {
		if n, err := f.ReadAt(make([]byte, 100), int64(len(content)-7)); n != 7 || !errors.Is(err, io.EOF) {
			t.Errorf("%T reads %d bytes at the end: %v", f, n, err)
		}
	}
}

// TestBulkReadsRemovedFile checks that maintenance can read whatever clients can, although it cannot open a second descriptor.
func TestBulkReadsRemovedFile(t *testing.T) {
	dir, content := uncachedFile(t)
	h, err := NewHandles(8).Open(OS{}, dir, "f", nil)
	if err = errors.Join(err, OS{}.Remove(path.Join(dir, "f"))); err != nil {
		t.Fatal(err)
	}
	bulk, p := &Bulk{Handle: h}, make([]byte, len(content))
	defer bulk.Close()
	if _, err := bulk.ReadAt(p, 0); err != nil || !bytes.Equal(p, content) || bulk.Cached() == 0 {
		t.Errorf("the file is read wrongly, or is not cached afterwards: %v", err)
	}
}

// TestPour checks that a poured file is whole and is not cached, and that a source which ends early is an error.
func TestPour(t *testing.T) {
	dir, content := uncachedFile(t)
	f, err := os.CreateTemp(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := Pour(f, bytes.NewReader(content), int64(len(content))); err != nil {
		t.Fatal(err)
	}
	if share := (&osFile{File: f}).Cached(); share > 0.25 {
		t.Errorf("%.2f of the file is in the cache", share)
	}
	if got, err := os.ReadFile(f.Name()); err != nil || !bytes.Equal(got, content) {
		t.Errorf("the file has %d of %d bytes, or other ones: %v", len(got), len(content), err)
	}
	if err := Pour(f, bytes.NewReader(content), int64(len(content))+1); !errors.Is(err, io.EOF) {
		t.Errorf("a short source gives %v", err)
	}
}
