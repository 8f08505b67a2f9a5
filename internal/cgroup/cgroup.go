// Package cgroup reads the memory limit of the container, or other control group, in which the process runs.
package cgroup

import (
	"os"
	"path"
	"strconv"
	"strings"
)

// MemoryLimit returns the memory limit of the process's control group in bytes. It returns 0 if there is no limit, or if the limit is
// unknown.
func MemoryLimit() int64 { return readCgroupLimit("/proc/self/cgroup", "/sys/fs/cgroup") }

// readCgroupLimit returns the lowest memory limit among the process's cgroups and their ancestors. The parameter "file" names a file in
// the format of /proc/self/cgroup. The parameter "mount" is the root of the cgroup file system. For cgroup version 1, the hierarchy of the
// memory controller is used.
//
// Inside a container, the file may give a cgroup path that exists only on the host. The limit is then found at the root of the cgroup file
// system, which is the last ancestor.
func readCgroupLimit(file, mount string) int64 {
	groups, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	least := int64(0)
	look := func(file string) {
		text, err := os.ReadFile(file)
		if err != nil {
			return
		}
		// A cgroup without a limit shows "max", or a huge number in cgroup version 1.
		n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err == nil && n > 0 && n < 1<<60 && (least == 0 || n < least) {
			least = n
		}
	}
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, ok := strings.Cut(rest, ":")
		if !ok {
			continue
		}
		root, name := mount, "memory.max"
		if controllers != "" {
			if !strings.Contains(","+controllers+",", ",memory,") {
				continue
			}
			root, name = path.Join(mount, "memory"), "memory.limit_in_bytes"
		}
		for group = path.Join("/", group); ; group = path.Dir(group) {
			if look(path.Join(root, group, name)); group == "/" {
				break
			}
		}
	}
	return least
}
