package reserve

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestShares fills a disk. A file gets its share of the reserve and no more, and the reserve takes its room back.
func TestShares(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := vfs.NewMem()
		disk.SetCapacity(Size)
		if err := disk.MkdirAll("d"); err != nil {
			t.Fatal(err)
		}
		r := New(disk, "d")
		defer r.Close()
		r.Fill()
		expect := func(name string, bytes int, fits bool) {
			t.Helper()
			if err := vfs.WriteFile(r, "d/"+name, make([]byte, bytes)); fits && err != nil || !fits && !vfs.IsFull(err) {
				t.Errorf("%d bytes to %s: %v", bytes, name, err)
			}
		}
		expect("all", 1, false)
		end := r.Lend(func(name string) Share { return map[string]Share{"half": Half, "all": All}[name] })
		expect("other", 1, false)
		expect("half", Size/2, true)
		expect("half", Size/2+1, false)
		expect("all", Size, true)
		end()
		if err := r.Remove("d/all"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(refillEvery + time.Second)
		expect("all", 1, false)
	})
}

// TestRoomTakenMeanwhile lets another writer take room in the moment in which the reserve shrinks. The rest of the
// reserve must stay, so that a start finds it after others have filled the disk again.
func TestRoomTakenMeanwhile(t *testing.T) {
	disk := vfs.NewMem()
	disk.SetCapacity(Size)
	if err := disk.MkdirAll("d"); err != nil {
		t.Fatal(err)
	}
	reserves := 0
	r := New(&vfs.Faulty{FS: disk, Hook: func(op vfs.Op, _ string) error {
		if op == vfs.OpReserve {
			if reserves++; reserves == 2 {
				return vfs.WriteFile(disk, "d/other", make([]byte, 4*slack))
			}
		}
		return nil
	}}, "d")
	r.Fill()
	r.Lend(func(string) Share { return All })
	if err := vfs.WriteFile(r, "d/first", []byte{1}); err != nil {
		t.Fatal(err)
	}
	r.Close()
	free, total, _ := disk.Space("d")
	disk.SetCapacity(total - free)

	next := New(disk, "d")
	defer next.Close()
	next.Lend(func(string) Share { return All })
	if err := vfs.WriteFile(next, "d/second", make([]byte, Size/2)); err != nil {
		t.Errorf("the next start: %v", err)
	}
}
