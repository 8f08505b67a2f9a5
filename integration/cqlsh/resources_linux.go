package main

import (
	"fmt"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// resources describes the processor time and the memory that a process has used. The memory is the peak resident size of the process or of
// its largest child, whichever is greater.
func resources(p *os.ProcessState) string {
	return fmt.Sprintf(", %.2f s of processor time, %d MiB", (p.UserTime() + p.SystemTime()).Seconds(), p.SysUsage().(*syscall.Rusage).Maxrss>>10)
}

// processorTime returns the processor time that a running process has used, or 0 if there is none with the given id.
func processorTime(pid int) time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(int32(^pid<<3|2), &used) // that is how clock_getcpuclockid makes the id of a process's clock
	return time.Duration(used.Nano())
}
