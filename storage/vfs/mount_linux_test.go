package vfs

import (
	"errors"
	"os"
	"testing"
)

// TestMountMark checks that two mounts never share a mark, even if they have one device number.
func TestMountMark(t *testing.T) {
	sys := t.TempDir()
	if here, there := mountMark(sys, "0:40", sys), mountMark(sys, "0:40", "/proc"); here == there && here != "" {
		t.Errorf("without a folder in /sys/fs, two mounts have the mark %q", here)
	}
	folder := sys + "/fs/anyfs/sda"
	if err := errors.Join(os.MkdirAll(sys+"/dev/block", 0o700), os.Symlink("../../sda", sys+"/dev/block/8:0"), os.MkdirAll(folder, 0o700)); err != nil {
		t.Fatal(err)
	}
	first := mountMark(sys, "8:0", sys)
	if inContainer := mountMark(sys, "8:0", "/proc"); first == "" || inContainer != first {
		t.Errorf("a device that stays mounted has the marks %q and %q", first, inContainer)
	}
	if err := errors.Join(os.Rename(folder, sys+"/old"), os.Mkdir(folder, 0o700)); err != nil {
		t.Fatal(err)
	}
	if mountMark(sys, "8:0", sys) == first {
		t.Errorf("a device that is mounted again keeps the mark %q", first)
	}
}
