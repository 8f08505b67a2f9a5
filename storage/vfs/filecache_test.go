package vfs

import (
	"errors"
	"syscall"
	"testing"
)

// TestTrickle checks that only a large file is synced while it is written, and that the writer learns of a failed sync. A later sync would
// not report that failure again.
func TestTrickle(t *testing.T) {
	syncs := 0
	f, err := (&Faulty{FS: NewMem(), Hook: func(op Op, _ string) error {
		if op != OpSync {
			return nil
		}
		if syncs++; syncs == 2 {
			return syscall.EIO
		}
		return nil
	}}).Create("f")
	if err != nil {
		t.Fatal(err)
	}
	f, p := Trickle(f, false), make([]byte, syncStep/4)
	for i := 1; i <= 8; i++ {
		if _, err := f.WriteAt(p, 0); syncs != i/4 || errors.Is(err, syscall.EIO) != (i == 8) {
			t.Errorf("write %d: %d syncs, %v", i, syncs, err)
		}
	}
}

// coldFS is a file system of whose files nothing is cached.
type coldFS struct{ FS }

func (u coldFS) Open(name string) (File, error) {
	f, err := u.FS.Open(name)
	return coldFile{f}, err
}

type coldFile struct{ File }

func (coldFile) Cached() float64 { return 0 }

func TestBufferedIsNeverCold(t *testing.T) {
	mem := NewMem()
	if err := WriteFile(mem, "f", nil); err != nil {
		t.Fatal(err)
	}
	for cold, fsys := range map[bool]FS{true: coldFS{mem}, false: Buffered{coldFS{mem}}} {
		if f, err := fsys.Open("f"); err != nil || Cold(f) != cold {
			t.Errorf("%T: want cold %v: %v", fsys, cold, err)
		}
	}
}
