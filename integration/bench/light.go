package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// activity is what the threads of some processes have done.
type activity struct {
	ran   time.Duration
	wakes int64
}

// activityOf adds up the threads of some processes. A wake-up is a voluntary context switch. Source: proc(5).
func activityOf(pids []int) (a activity, err error) {
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid)) // the pattern is valid
		if len(threads) == 0 {
			return a, fmt.Errorf("process %d has ended", pid)
		}
		for _, dir := range threads {
			times, first := os.ReadFile(dir + "/schedstat")
			status, second := os.ReadFile(dir + "/status")
			_, switches, _ := strings.Cut(string(status), "\nvoluntary_ctxt_switches:")
			var ran, wakes int64
			_, third := fmt.Sscan(string(times), &ran)
			_, fourth := fmt.Sscan(switches, &wakes)
			if err := cmp.Or(first, second, third, fourth); err != nil {
				return a, err
			}
			a.ran, a.wakes = a.ran+time.Duration(ran), a.wakes+wakes
		}
	}
	return a, nil
}

// runLight sends each server one request at a time, far below its capacity. The servers take turns. The first is the base of the ratios.
func runLight(targets []*target) error {
	fmt.Printf("%-12s %-20s %9s %9s %9s %9s\n", "workload", "program", "op/s", "CPU us/op", "CPU ratio", "wake-ups")
	turn := time.Duration(*seconds) * time.Second
	for _, w := range workloads {
		if !wanted(w) {
			continue
		}
		spent, requests := make([]activity, len(targets)), make([]float64, len(targets))
		for range *rounds {
			for _, i := range rand.Perm(len(targets)) {
				n, err := targets[i].trickle(w, turn, &spent[i])
				if err != nil {
					return err
				}
				requests[i] += float64(n)
			}
		}
		each := func(i int) float64 { return float64(spent[i].ran.Microseconds()) / requests[i] }
		for i, t := range targets {
			fmt.Printf("%-12s %-20s %9.0f %9.0f %9.2f %9.1f\n",
				w, t.name, requests[i]/turn.Seconds()/float64(*rounds), each(i), each(i)/each(0), float64(spent[i].wakes)/requests[i])
		}
	}
	return nil
}

// trickle sends requests at random times, at the rate of -light. It returns their number, and adds the server's activity to "spent".
func (t *target) trickle(workload string, duration time.Duration, spent *activity) (requests int, err error) {
	before, err := activityOf(t.pids)
	v, due := noise(*value), time.Now()
	for end := due.Add(duration); err == nil && time.Now().Before(end); requests++ {
		err = t.oneRow(workload, v)
		due = due.Add(time.Duration(rand.ExpFloat64() * float64(time.Second) / float64(*light)))
		time.Sleep(time.Until(due))
	}
	if err != nil {
		return 0, err
	}
	after, err := activityOf(t.pids)
	spent.ran += after.ran - before.ran
	spent.wakes += after.wakes - before.wakes
	return requests, err
}
