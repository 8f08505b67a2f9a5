package disks

import (
	"errors"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDamagedList checks that a list which is cut or zeroed does not pass for a shorter one.
func TestDamagedList(t *testing.T) {
	for text, sound := range map[string]bool{
		"\n/b\n/c\n\n": true, "\n/b\n/c\n": false, "\n/b\n": false, "\n": false,
		"/b\n/c\n": true, "": false, "/b": false, "/b\n\x00\x00\n": false,
	} {
		mem := vfs.NewMem()
		if err := errors.Join(mem.MkdirAll("/a"), vfs.WriteFile(mem, "/a/"+smallfile.Directories.Name, []byte(text))); err != nil {
			t.Fatal(err)
		}
		if dirs, err := Listed(mem, "/a"); (err == nil) != sound || !sound && !strings.Contains(err.Error(), "/a/"+smallfile.Directories.Name) {
			t.Errorf("%q gives %q, %v", text, dirs, err)
		}
	}
}
