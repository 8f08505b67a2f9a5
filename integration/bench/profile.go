package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// module begins the names of all functions of this repository.
const module = "github.com/helenusdb/helenus/"

// sample is a stack of a CPU profile, innermost function first.
type sample struct {
	took  time.Duration
	stack []string
}

// innermost returns the innermost function of this repository in a stack, without the module, or "".
func innermost(stack []string) string {
	for _, function := range stack {
		if name, ok := strings.CutPrefix(function, module); ok {
			return name
		}
	}
	return ""
}

// pprof returns a command that fetches a profile from a node and prints it.
func pprof(admin, kind, dir string, flags ...string) *exec.Cmd {
	url := fmt.Sprintf("http://%s/debug/pprof/%s?seconds=%d", admin, kind, *seconds)
	cmd := exec.Command("go", slices.Concat([]string{"tool", "pprof"}, flags, []string{url})...)
	cmd.Env = append(os.Environ(), "PPROF_TMPDIR="+filepath.Join(dir, "pprof"))
	return cmd
}

// profile takes a CPU profile of a node for the length of one measurement.
func profile(admin, dir string) (samples []sample, err error) {
	traces, err := pprof(admin, "profile", dir, "-traces").Output()
	if err != nil {
		return nil, fmt.Errorf("go tool pprof: %w", err)
	}
	for _, trace := range bytes.Split(traces, []byte("-----------+"))[1:] {
		words := strings.Fields(string(trace))[1:] // after the rest of the dashes
		if len(words) < 2 {
			continue
		}
		took, err := time.ParseDuration(words[0])
		if err != nil {
			return nil, err
		}
		samples = append(samples, sample{took, slices.DeleteFunc(words[1:], func(w string) bool { return w == "(inline)" })})
	}
	if len(samples) == 0 {
		return nil, errors.New("an empty profile")
	}
	return samples, nil
}

// part is a kind of work, with the beginnings of the names of its functions.
type part struct {
	name      string
	functions []string
}

func (p part) has(function string) bool {
	function = strings.TrimPrefix(function, module)
	return slices.ContainsFunc(p.functions, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}

// background takes a sample wherever in the stack it is found.
var background = part{"flushes and compactions", []string{"storage/compaction.", "storage/sstable.(*Writer)", "storage/table.(*Set).flush"}}

// parts take the other samples. The innermost function that one of them has decides.
var parts = []part{
	{"sockets", []string{"internal/socket."}},
	{"protocol", []string{"cql/server.", "cql/wire.", "planner/session."}},
	{"statement", []string{"parser", "planner"}},
	{"coordinator", []string{"cluster"}},
	{"commit log", []string{"storage/commitlog."}},
	{"memtable", []string{"storage/internal/memtable."}},
	{"Bloom filters", []string{"storage/sstable.(*filter)"}},
	{"summary and index", []string{"storage/sstable.(*bigIndex)"}},
	{"indexes and vectors", []string{"storage/index/sai.", "storage/index/vector."}},
	{"key and page cache", []string{"storage/internal/cache."}},
	{"reading files", []string{"storage/sstable.readFull", "storage/sstable.(*DiskWaits).willRead"}},
	{"checksum, decompression", []string{"storage/sstable.(*dataFile)"}},
	{"rest of the engine", []string{"storage.", "storage/reading.", "storage/table.", "storage/index/sai/build.", "storage/merge.", "storage/sstable.(*Finder)"}},
	background,
	{"allocation, collection", []string{"runtime.mallocgc", "runtime.gcBgMarkWorker", "runtime.bgsweep", "runtime.bgscavenge"}},
	{"scheduler", nil},
}

// partOf returns the name of the part that a stack belongs to.
func partOf(stack []string) string {
	if slices.ContainsFunc(stack, background.has) {
		return background.name
	}
	for _, function := range stack {
		if i := slices.IndexFunc(parts, func(p part) bool { return p.has(function) }); i >= 0 {
			return parts[i].name
		}
	}
	return parts[len(parts)-1].name
}

// spending is the processor time of one operation in microseconds, by the name of a part.
type spending struct {
	name string
	on   map[string]float64
}

// profiled runs a load under the profiler, and returns what each operation is spent on. by names the part of a stack.
func (t *target) profiled(name, dir string, by func(stack []string) string, load func() (figures, error)) (spending, error) {
	var samples []sample
	failed := make(chan error)
	go func() {
		var err error
		samples, err = profile(t.admin, dir)
		failed <- err
	}()
	f, err := load()
	if err := cmp.Or(<-failed, err); err != nil {
		return spending{}, err
	}
	var all time.Duration
	for _, s := range samples {
		all += s.took
	}
	on := map[string]float64{}
	for _, s := range samples {
		on[by(s.stack)] += f.CPU * s.took.Seconds() / all.Seconds()
	}
	return spending{name, on}, nil
}

// printSpending prints a row for each part and a column for each load.
func printSpending(columns []spending) {
	row := func(name string, cell func(spending) string) {
		fmt.Printf("%-24s", name)
		for _, c := range columns {
			fmt.Printf("  %*s", max(len(c.name), 5), cell(c))
		}
		fmt.Println()
	}
	fmt.Println()
	row("CPU us/op", func(c spending) string { return c.name })
	sums := map[string]float64{}
	for _, p := range parts {
		row(p.name, func(c spending) string {
			sums[c.name] += c.on[p.name]
			return fmt.Sprintf("%.1f", c.on[p.name])
		})
	}
	row("all", func(c spending) string { return fmt.Sprintf("%.1f", sums[c.name]) })
}
