package main

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// runPaired compares builds whose difference is smaller than the machine's scatter. Each round measures all of them, and
// divides by the first program's figures in that round. A second copy of the first program shows how much of a ratio is chance.
func runPaired(bin, dir string) error {
	programs := append(strings.Split(*paired, ","), bin)
	programs = slices.Insert(programs, 1, programs[0])
	var targets []*target
	for i, program := range programs {
		t, err := launchLoaded(program, dir, i, *ring)
		defer t.stop()
		if err != nil {
			return err
		}
		targets = append(targets, t)
	}
	targets[1].name = "control"
	if *light > 0 {
		return runLight(targets)
	}
	fmt.Printf("%-12s %-20s %9s %9s %13s %9s %9s %8s\n", "workload", "program", "CPU us/op", "CPU ratio", "its quartiles", "p99 ratio", "op/s", "RSS MiB")
	for _, w := range workloads {
		if !wanted(w) {
			continue
		}
		for range *rounds {
			if err := pairedRound(targets, w); err != nil {
				return err
			}
		}
		for _, t := range targets {
			printPaired(w, t, targets[0])
		}
	}
	if *ring && wanted("conditional") {
		return lockRates(targets)
	}
	return nil
}

// pairedTurns is the number of turns that each server has in a round. The machine's speed changes within seconds, so the turns are short.
const pairedTurns = 8

// pairedRound adds a measurement to each server. It includes the work that a server does between its turns.
func pairedRound(targets []*target, workload string) (err error) {
	before, turns := make([]time.Duration, len(targets)), make([][]figures, len(targets))
	for i, t := range targets {
		if before[i], err = cpu(t.pids); err != nil {
			return err
		}
	}
	for range pairedTurns {
		for _, i := range rand.Perm(len(targets)) {
			f, err := targets[i].clustered(workload, time.Duration(*seconds)*time.Second/pairedTurns)
			if err != nil {
				return err
			}
			turns[i] = append(turns[i], f)
		}
	}
	for i, t := range targets {
		after, err := cpu(t.pids)
		if err != nil {
			return err
		}
		f := medians(turns[i])
		for _, turn := range turns[i] {
			f.operations += turn.operations
		}
		f.CPU = float64((after - before[i]).Microseconds()) / float64(f.operations)
		t.got[workload] = append(t.got[workload], f)
	}
	return nil
}

func printPaired(workload string, t, base *target) {
	var cpus, tails []float64
	for round, f := range t.got[workload] {
		b := base.got[workload][round]
		cpus, tails = append(cpus, f.CPU/b.CPU), append(tails, f.P99/b.P99)
	}
	slices.Sort(cpus)
	f := t.median(workload)
	fmt.Printf("%-12s %-20s %9.1f %9.2f %5.2f to %4.2f %9.2f %9.0f %8.0f\n",
		workload, t.name, f.CPU, median(cpus), cpus[len(cpus)/4], cpus[len(cpus)*3/4], median(tails), f.PerSecond, f.RSS)
}

// launchLoaded starts one node or three, and fills the table of target.clustered. The number chooses the addresses. The caller stops the
// target, even after an error.
func launchLoaded(program, dir string, number int, three bool) (t *target, err error) {
	t = &target{stop: func() {}}
	level := gocql.One
	if three {
		level = gocql.Quorum
		if t, err = launchRing(program, dir, number); err == nil {
			err = t.replicate()
		}
	} else if node, failed := launchHelenus(fmt.Sprint("node", number), program, dir, memtables()+"cql_dialect: 6.0\n"); failed != nil {
		err = failed
	} else {
		t = node
	}
	if t.name = filepath.Base(program); err != nil {
		return t, err
	}
	t.driver, err = t.connect(func(c *gocql.ClusterConfig) {
		c.Consistency = level
		if *light > 0 {
			c.WriteCoalesceWaitTime = 0
		}
	})
	if err != nil {
		return t, err
	}
	t.add(&target{stop: t.driver.Close})
	return t, t.fillClustered()
}
