package instance

import "golang.org/x/sys/unix"

// isTmpfs reports whether the files in a folder are kept in memory.
func isTmpfs(dir string) bool {
	var st unix.Statfs_t
	return unix.Statfs(dir, &st) == nil && st.Type == unix.TMPFS_MAGIC
}
