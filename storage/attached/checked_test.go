package attached

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestTrustEnds changes a block after it has passed, as a page does that is read again from a bad disk.
func TestTrustEnds(t *testing.T) {
	for _, c := range []struct {
		after     time.Duration
		pagesRead int64
		found     bool
	}{{2 * trustTime, 0, false}, {2 * trustTime, 1, true}, {longTrustTime + 1, 0, true}} {
		mem, file := vfs.NewMem(), &File{}
		file.data = make([]byte, 3*checkedBlock)
		if err := vfs.WriteFile(mem, "/f", file.data); err != nil {
			t.Fatal(err)
		}
		in, err := mem.Open("/f")
		if err == nil {
			_, err = file.sumBlocks(in, file.Size())
		}
		file.holders.Store(1)
		read := func() { need(&file.checked, file.data) }
		if err != nil || file.guard(read) != nil {
			t.Fatal(err, file.Damage())
		}
		file.data[checkedBlock+1] = 1
		file.expireAt(c.after, c.pagesRead)
		if err := file.guard(read); (err != nil) != c.found {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
