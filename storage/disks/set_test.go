package disks

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestLocalStaysInFirstDirectory checks that system.local does not take turns among the directories, as other tables do.
func TestLocalStaysInFirstDirectory(t *testing.T) {
	for table, want := range map[string]int{"system/local": 4, "k/local": 2} {
		mem, dir := vfs.NewMem(), "/a/"+table+"-"+strings.Repeat("0", 32)
		err := errors.Join(mem.MkdirAll(dir), mem.MkdirAll("/b"))
		s := New(mem, "/a", "/b")
		for i := range 4 {
			err = errors.Join(err, vfs.WriteFile(s, fmt.Sprintf("%s/nb-%d-big-Data.db", dir, i+1), nil))
		}
		if names, _ := mem.List(dir); err != nil || len(names) != want {
			t.Errorf("%s: the first directory has %q, want %d files: %v", table, names, want, err)
		}
	}
}
