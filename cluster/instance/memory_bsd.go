//go:build darwin || freebsd

package instance

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// physicalMemory returns the bytes of the machine's memory, 0 when that is not known.
func physicalMemory() int64 {
	name := "hw.physmem"
	if runtime.GOOS == "darwin" { // there hw.physmem has 32 bits
		name = "hw.memsize"
	}
	bytes, _ := unix.SysctlUint64(name) // 0 on an error
	return int64(bytes)
}
