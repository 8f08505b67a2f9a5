package main

import (
	"fmt"
	"os"
	"syscall"
)

// resources describes the processor time and the memory that a process has used. The memory is the peak resident size of the process or of
// its largest child, whichever is greater.
func resources(p *os.ProcessState) string {
	return fmt.Sprintf(", %.2f s of processor time, %d MiB", (p.UserTime() + p.SystemTime()).Seconds(), p.SysUsage().(*syscall.Rusage).Maxrss>>10)
}
