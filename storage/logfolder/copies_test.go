package logfolder

import (
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestCopyLeavesTheOriginalsLog starts a copy of both folders, while the original data folder has another name.
func TestCopyLeavesTheOriginalsLog(t *testing.T) {
	d := disk{t, vfs.OS{}, vfs.Slashed(t.TempDir())}
	d.start("data", "log", true)
	d.copy("data", "copy")
	d.copy("log", "copied")
	d.rename("data", "aside")
	d.start("copy", "copied", true)
	d.rename("aside", "data")
	d.must(d.take("data", "log"))
	if len(d.segments("log")) != 1 || len(d.segments("copied")) != 2 {
		t.Errorf("the original has %v, and the copy %v", d.segments("log"), d.segments("copied"))
	}
}

func TestAdviceForCopiedLink(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need privileges on Windows")
	}
	d := disk{t, vfs.OS{}, vfs.Slashed(t.TempDir())}
	d.start("data", "log", true)
	d.copy("data", "copy")
	d.must(os.Symlink(d.path("log"), d.path("copy/"+Name)))
	if err := d.take("copy", ""); err == nil || !strings.Contains(err.Error(), "rm ") {
		t.Error(err)
	}
}
