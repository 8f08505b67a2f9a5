package instance

import "golang.org/x/sys/unix"

// physicalMemory returns the size of the machine's memory in bytes, or 0 if the size is not known.
func physicalMemory() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return int64(uint64(info.Totalram) * uint64(info.Unit)) //nolint:unconvert // 32 bits on other processors
}
