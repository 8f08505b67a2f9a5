package main

import (
	"fmt"
	"strconv"
	"strings"
)

// runSizes grows one table and measures at each size. It flushes before each round, so that even the smallest table is
// read from SSTables and compacted.
func runSizes(bin, dir string) error {
	t, err := launchHelenus("helenus", bin, dir, fmt.Sprintf("memory_limit: %dMiB\n%s", *limit, memtables()))
	if err != nil {
		return err
	}
	defer t.stop()
	fmt.Printf("%d-byte values, memory_limit %d MiB, median of %d rounds of %d s\n\n", *value, *limit, *rounds, *seconds)
	fmt.Println("     rows  workload     op/s  p99 us  CPU us/op  peak RSS MiB")
	filled := 0
	for size := range strings.SplitSeq(*sizes, ",") {
		n, err := strconv.ParseFloat(size, 64)
		if err != nil {
			return err
		}
		*rows = int(n)
		if _, err := t.load(bin, dir, "fill", 0, "--workers=512", fmt.Sprint("--from=", filled)); err != nil {
			return err
		}
		filled = *rows
		clear(t.got)
		for round := range *rounds {
			if err := t.nodetool("flush", keyspace); err != nil {
				return err
			}
			for i, w := range []string{"read", "write", "mixed"} {
				// With the same seed, a load would find its keys in the memtable or the caches.
				f, err := t.load(bin, dir, w, *seconds, fmt.Sprint("--seed=", filled+3*round+i))
				if err != nil {
					return err
				}
				t.got[w] = append(t.got[w], f)
			}
		}
		peak, err := memoryOf(t.pids[0], "VmHWM:")
		if err != nil {
			return err
		}
		for _, w := range workloads {
			f := t.median(w)
			fmt.Printf("%9d  %-8s  %7.0f  %6.0f  %9.1f  %12.0f\n", filled, w, f.PerSecond, f.P99, f.CPU, peak)
		}
	}
	return nil
}
