package vfs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Mount implements FS. The result names the boot of the kernel, the device, and the mount of that device, because a disk can fail and be
// mounted again within one boot.
func (OS) Mount(dir string) string {
	var st unix.Stat_t
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || unix.Stat(dir, &st) != nil {
		return ""
	}
	number := uint64(st.Dev) //nolint:unconvert // some processors have a narrower type
	device := fmt.Sprintf("%d:%d", unix.Major(number), unix.Minor(number))
	mark := mountMark("/sys", device, dir)
	if mark == "" {
		return ""
	}
	return strings.TrimSpace(string(boot)) + " " + device + " " + mark
}

// mountMark returns something that no later mount of a folder's device repeats within one boot, or "" if the kernel offers nothing of the kind.
//
// Many file systems make a folder for their device below /sys/fs at each mount. Its inode is the best mark, because it outlives a container.
// The kernel's unique mount id, which exists from Linux 6.8 on, also changes with each start of a container.
func mountMark(sys, device, dir string) string {
	if link, err := os.Readlink(filepath.Join(sys, "dev/block", device)); err == nil {
		var st unix.Stat_t
		folders, _ := filepath.Glob(filepath.Join(sys, "fs/*", filepath.Base(link))) // without a match, the mount id serves
		if len(folders) == 1 && unix.Stat(folders[0], &st) == nil {
			return fmt.Sprint(st.Ino)
		}
	}
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, dir, 0, unix.STATX_MNT_ID_UNIQUE, &st) != nil || st.Mask&unix.STATX_MNT_ID_UNIQUE == 0 {
		return ""
	}
	if st.Mnt_id == 0 { // qemu's emulation of a process passes on the kernel's mask, but not the id
		return ""
	}
	return fmt.Sprint("mount ", st.Mnt_id)
}
