package main

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// runCores confines a node and its load to the same 1, 2, 4 and more cores. It prints what atomic operations cost, and
// with the most cores which locks goroutines wait for.
func runCores(bin, dir string) error {
	fmt.Println("cores  workload     op/s  CPU us/op  of one core")
	var first *target
	for n := 1; n <= runtime.NumCPU(); n *= 2 {
		// Child processes inherit the cores.
		if err := try(exec.Command("taskset", "-a", "-c", "-p", fmt.Sprint("0-", n-1), strconv.Itoa(os.Getpid()))); err != nil {
			return err
		}
		t, err := launchHelenus(fmt.Sprint("cores", n), bin, dir, "")
		if err != nil {
			return err
		}
		if first == nil {
			first = t
		}
		err = t.onCores(n, first, bin, dir)
		if t.stop(); err != nil {
			return err
		}
	}
	return nil
}

func (t *target) onCores(n int, first *target, bin, dir string) error {
	flags := []string{fmt.Sprint("--workers=", 256*n), fmt.Sprint("--connections=", 2*n)}
	for _, w := range workloads {
		for range *rounds {
			f, err := t.load(bin, dir, w, *seconds, flags...)
			if err != nil {
				return err
			}
			t.got[w] = append(t.got[w], f)
		}
		f := t.median(w)
		fmt.Printf("%5d  %-8s  %7.0f  %9.1f  %10.2fx\n", n, w, f.PerSecond, f.CPU, f.PerSecond/first.median(w).PerSecond)
	}
	mixed := func() (figures, error) { return t.load(bin, dir, "mixed", *seconds, flags...) }
	atomics, err := t.profiled("", dir, atomicOf, mixed)
	if err != nil {
		return err
	}
	printAtomics(atomics.on)
	if 2*n <= runtime.NumCPU() {
		return nil
	}
	locks := pprof(t.admin, "mutex", dir, "-top", "-nodecount=8", "-show="+module)
	locks.Stdout = os.Stdout
	if err := locks.Start(); err != nil {
		return err
	}
	_, err = mixed()
	return errors.Join(err, locks.Wait())
}

// atomicOf returns the function that a stack does an atomic operation or takes a lock for, or "". Those that get
// slower with more cores wait for a cache line.
func atomicOf(stack []string) string {
	if !strings.HasPrefix(stack[0], "sync") && !strings.HasPrefix(stack[0], "internal/sync.") {
		return ""
	}
	return innermost(stack)
}

// printAtomics prints the sum and the dearest functions.
func printAtomics(on map[string]float64) {
	delete(on, "")
	names := slices.SortedFunc(maps.Keys(on), func(a, b string) int { return cmp.Compare(on[b], on[a]) })
	sum := 0.0
	for i, name := range names {
		if sum += on[name]; i < 6 {
			fmt.Printf("%14.0f ns/op  %s\n", on[name]*1e3, name)
		}
	}
	fmt.Printf("%14.0f ns/op  in all atomic operations and locks of mixed\n", sum*1e3)
}
