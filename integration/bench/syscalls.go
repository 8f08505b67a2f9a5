package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// waitingCalls are the system calls with which Go's threads wait and wake each other. Their number depends on the machine's speed.
const waitingCalls = "futex,nanosleep,epoll_pwait,sched_yield,tgkill,rt_sigreturn"

// countSystemCalls appends the system calls of one request of each kind to "counts". The requests come one at a time, so they share none.
func countSystemCalls(name, program, dir string, requests []countedRequest, counts map[string][]float64) error {
	t, err := launchHelenus(name, program, dir, indexSettings)
	if err != nil {
		return err
	}
	defer t.stop()
	if t.driver, err = t.connect(func(c *gocql.ClusterConfig) { c.NumConns, c.WriteCoalesceWaitTime = 1, 0 }); err != nil {
		return err
	}
	defer t.driver.Close()
	for _, q := range requests {
		all := make([]float64, 2) // the first round fills the caches
		for i := range all {
			if all[i], err = traceRound(t, q, filepath.Join(dir, "calls.txt")); err != nil {
				return err
			}
		}
		counts[q.name] = append(counts[q.name], slices.Min(all))
	}
	return nil
}

func traceRound(t *target, q countedRequest, file string) (calls float64, err error) {
	strace := exec.Command("strace", "-f", "-c", "-U", "calls", "-o", file, "-e", "trace=!"+waitingCalls, "-p", strconv.Itoa(t.pids[0]))
	attached, err := strace.StderrPipe()
	if err = errors.Join(err, strace.Start()); err != nil {
		return 0, err
	}
	_, err = attached.Read(make([]byte, 1))
	times := min(q.times, 1000)
	for i := 0; i < times && err == nil; i++ {
		err = expect(q.rows, t.driver.Query(q.text, q.values(i)...))
	}
	err = errors.Join(err, strace.Process.Signal(os.Interrupt))
	_ = strace.Wait() // it reports the signal
	summary, readErr := os.ReadFile(file)
	words := strings.Fields(string(summary))
	total := slices.Index(words, "total")
	if err != nil || total < 1 {
		return 0, errors.Join(fmt.Errorf("strace has not counted a round of %s", q.name), err, readErr)
	}
	calls, err = strconv.ParseFloat(words[total-1], 64)
	return calls / float64(times), err
}
