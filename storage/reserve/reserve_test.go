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
