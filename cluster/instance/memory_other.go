//go:build !linux && !darwin && !freebsd && !windows

package instance

// physicalMemory returns the size of the machine's memory in bytes, or 0 if the size is not known.
func physicalMemory() int64 { return 0 }
