//go:build darwin || freebsd

package instance

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// physicalMemory returns the bytes of the machine's memory, 0 when that is not known.
func physicalMemory() int64 {
	name := "hw.physmem"
	// On macOS, hw.physmem has only 32 bits.
	if runtime.GOOS == "darwin" {
		name = "hw.memsize"
	}
	bytes, _ := unix.SysctlUint64(name) // 0 on an error
	return int64(bytes)
}
