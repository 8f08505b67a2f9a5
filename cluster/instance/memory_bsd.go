//go:build darwin || freebsd

package instance

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// physicalMemory returns the size of the machine's memory in bytes, or 0 if the size is not known.
func physicalMemory() int64 {
	name := "hw.physmem"
	// On macOS, hw.physmem has only 32 bits.
	if runtime.GOOS == "darwin" {
		name = "hw.memsize"
	}
	bytes, _ := unix.SysctlUint64(name) // 0 on an error
	return int64(bytes)
}
