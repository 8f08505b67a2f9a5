package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// cpu returns the total processor time that the processes have used.
func cpu(pids []int) (sum time.Duration, err error) {
	for _, pid := range pids {
		d, err := cpuOf(pid)
		if err != nil {
			return 0, err
		}
		sum += d
	}
	return sum, nil
}

// cpuOf returns the processor time that one process has used. Source: proc(5).
func cpuOf(pid int) (time.Duration, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	f := strings.Fields(string(b[strings.LastIndexByte(string(b), ')')+2:]))
	user, err := strconv.ParseInt(f[11], 10, 64)
	if err != nil {
		return 0, err
	}
	system, err := strconv.ParseInt(f[12], 10, 64)
	const tick = 10 * time.Millisecond // USER_HZ is 100 on every Linux that Go supports
	return time.Duration(user+system) * tick, err
}

// rss returns the resident memory of processes in MiB.
func rss(pids []int) (sum float64, err error) {
	for _, pid := range pids {
		n, err := memoryOf(pid, "VmRSS:")
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// memoryOf returns a line of a process's status in MiB.
func memoryOf(pid int, name string) (float64, error) {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(b)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			kib, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
			return kib / 1024, err
		}
	}
	return 0, fmt.Errorf("no %s of process %d", name, pid)
}

// awaitRest waits until the other servers are idle, for at most a minute. Cassandra's compilers and compactions go on
// after its load has ended, and would take processors from t.
func (t *target) awaitRest(all []*target) error {
	const step = 300 * time.Millisecond
	var pids []int
	for _, other := range all {
		if other != t {
			pids = append(pids, other.pids...)
		}
	}
	var before time.Duration
	for range time.Minute / step {
		now, err := cpu(pids)
		if err != nil || now-before <= step/10 {
			return err
		}
		before = now
		time.Sleep(step)
	}
	fmt.Fprintf(os.Stderr, "another server is still busy while %s is measured\n", t.name)
	return nil
}
