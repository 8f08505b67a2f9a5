package abuse

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// process is a running process, observed from outside.
type process int

// status returns a number from /proc/PID/status in the unit used there (kB for memory), or 0 if there is none.
func (p process) status(name string) int {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", int(p)))
	for line := range strings.Lines(string(data)) {
		if rest, ok := strings.CutPrefix(line, name+":"); ok {
			n, _ := strconv.Atoi(strings.Fields(rest)[0])
			return n
		}
	}
	return 0
}

// rss returns the resident memory in MiB.
func (p process) rss() int { return p.status("VmRSS") >> 10 }

// keptEventfds is the number of eventfds that a node may keep: one of Go's runtime, and four spare ones of package socket.
const keptEventfds = 5

// fds returns the number of open files, without the eventfds that the node may keep.
func (p process) fds() int {
	dir, eventfds := fmt.Sprintf("/proc/%d/fd/", int(p)), 0
	list, _ := os.ReadDir(dir)
	for _, fd := range list {
		if target, _ := os.Readlink(dir + fd.Name()); target == "anon_inode:[eventfd]" {
			eventfds++
		}
	}
	return len(list) - min(eventfds, keptEventfds)
}

// cpu returns the processor time used so far, to a hundredth of a second.
func (p process) cpu() time.Duration {
	data, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", int(p)))
	i := bytes.LastIndexByte(data, ')') // the process name may contain spaces
	if i < 0 {
		return 0
	}
	f := strings.Fields(string(data[i+1:]))
	user, _ := strconv.Atoi(f[11])
	system, _ := strconv.Atoi(f[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}

// idle returns the total idle time of the machine's processors.
func idle() time.Duration {
	data, _ := os.ReadFile("/proc/stat")
	f := strings.Fields(string(data))
	if len(f) < 6 {
		return 0
	}
	n, _ := strconv.Atoi(f[4])
	return time.Duration(n) * 10 * time.Millisecond
}
