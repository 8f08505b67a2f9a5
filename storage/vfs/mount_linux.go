package vfs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Mount implements FS. The result names the boot of the kernel and the device. A disk can also fail and be mounted again within one boot.
// ext4, XFS and F2FS then make their folder in /sys/fs anew, so the result includes that folder's inode. The kernel's mount id would not
// do, because it changes with each start of a container.
func (OS) Mount(dir string) string {
	var st unix.Stat_t
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || unix.Stat(dir, &st) != nil {
		return ""
	}
	number := uint64(st.Dev) //nolint:unconvert // some processors have a narrower type
	device := fmt.Sprintf("%d:%d", unix.Major(number), unix.Minor(number))
	mount := strings.TrimSpace(string(boot)) + " " + device
	if link, err := os.Readlink("/sys/dev/block/" + device); err == nil {
		for _, driver := range []string{"ext4", "xfs", "f2fs"} {
			if unix.Stat(filepath.Join("/sys/fs", driver, filepath.Base(link)), &st) == nil {
				return fmt.Sprint(mount, " ", st.Ino)
			}
		}
	}
	return mount
}
