package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
)

// comparison is one figure, measured for both servers.
type comparison struct {
	label, unit        string
	helenus, cassandra float64
}

func (c comparison) ratio() float64 { return c.helenus / c.cassandra }

// run holds the figures of one run of the benchmark. The table shows all of them.
type run struct {
	title string
	// cost names what the charted figures measure for one request, such as its processor time.
	cost            string
	charted, others []comparison
}

// output is the text that a run has printed. It collects an error for each figure that it lacks.
type output struct {
	name, text string
	err        error
}

func readOutput(results fs.FS, name string) *output {
	text, err := fs.ReadFile(results, name)
	return &output{name, string(text), err}
}

// number finds the line that begins with the words of heading, and returns one of the numbers after them. Columns count from 0.
func (o *output) number(heading string, column int) float64 {
	for line := range strings.Lines(o.text) {
		rest, found := strings.CutPrefix(strings.Join(strings.Fields(line), " "), heading+" ")
		if fields := strings.Fields(rest); found && column < len(fields) {
			if n, err := strconv.ParseFloat(fields[column], 64); err == nil && n > 0 {
				return n
			}
		}
	}
	o.err = errors.Join(o.err, fmt.Errorf("%s has no figure for %q in column %d", o.name, heading, column))
	return 0
}

func readRuns(results fs.FS) ([]run, error) {
	memory, disk := readOutput(results, "memory.txt"), readOutput(results, "disk.txt")
	runs := []run{inMemory(memory), onDisk(disk)}
	return runs, errors.Join(memory.err, disk.err)
}

// inMemory reads the output for one node, which has a line for each server.
func inMemory(o *output) run {
	const rate, p99, processorTime, loadedMemory = 0, 2, 4, 5 // the columns of a workload
	const startTime = 0                                       // the column of a server's own line
	const write, read, mixed = "write-gocql ", "read-gocql ", "mixed-gocql "
	figure := func(label, unit, workload string, column int) comparison {
		return comparison{label, unit, o.number(workload+"helenus", column), o.number(workload+"cassandra", column)}
	}
	return run{
		title: "Data that fit in memory",
		cost:  "CPU time",
		charted: []comparison{
			figure("write one row", "µs", write, processorTime),
			figure("read one row", "µs", read, processorTime),
			figure("read or write, mixed", "µs", mixed, processorTime),
		},
		others: []comparison{
			figure("Writes per second", "", write, rate),
			figure("Reads per second", "", read, rate),
			figure("Write latency, 99th percentile", "µs", write, p99),
			figure("Read latency, 99th percentile", "µs", read, p99),
			figure("Time from the start until clients can connect", "ms", "", startTime),
			figure("Memory under load", "MiB", mixed, loadedMemory),
		},
	}
}

// onDisk reads the output of -dense, which has a column for each server.
func onDisk(o *output) run {
	figure := func(label, unit, heading string) comparison {
		return comparison{label, unit, o.number(heading, 0), o.number(heading, 1)}
	}
	r := run{cost: "Disk reads", title: fmt.Sprintf("Data on a slow disk, %.0f times the memory limit of Helenus", o.number("data, times memory_limit", 0))}
	for _, query := range []struct{ name, label string }{
		{"point", "read one row"}, {"slice", "read a slice of 20 rows"}, {"in", "read 10 keys with IN"}, {"term", "find 20 rows by an index"},
		{"vector", "find 10 nearest vectors"},
	} {
		r.charted = append(r.charted, figure(query.label, "", query.name+", disk reads"))
	}
	r.others = append(r.others, figure("Peak memory", "MiB", "peak memory while filling and reading, MiB"))
	return r
}
