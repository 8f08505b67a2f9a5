package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
)

// neighbour is a keyspace that is compacted again and again, so that each size has the same compaction beside it. A small
// table has too little to compact.
const neighbour = "neighbour"

// runSizes grows one table and measures at each size.
func runSizes(bin, dir string) error {
	t, err := launchHelenus("helenus", bin, dir, fmt.Sprintf("memory_limit: %dMiB\n%s", *limit, memtables()))
	if err != nil {
		return err
	}
	defer t.stop()
	if _, err := t.load(bin, dir, "fill", 0, "--keyspace", neighbour, "--rows=1000000", "--value=100"); err != nil {
		return err
	}
	if err := t.nodetool("flush", neighbour); err != nil {
		return err
	}
	fmt.Printf("%d-byte values, memory_limit %d MiB, median of %d rounds of %d s\n\n", *value, *limit, *rounds, *seconds)
	fmt.Println("     rows  workload     op/s  p99 us  CPU us/op  peak RSS MiB")
	filled := 0
	var columns []spending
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
		err = t.whileCompacting(func() error {
			more, err := t.atSize(size, bin, dir)
			columns = append(columns, more...)
			return err
		})
		if err != nil {
			return err
		}
	}
	printSpending(columns)
	return nil
}

func (t *target) whileCompacting(measure func() error) error {
	ctx, stop := context.WithCancel(context.Background())
	var g errgroup.Group
	g.Go(func() (err error) {
		for err == nil && ctx.Err() == nil {
			err = t.nodetool("compact", neighbour)
		}
		return err
	})
	g.Go(func() error {
		defer stop()
		return measure()
	})
	return g.Wait()
}

// atSize prints the figures of the table as it is, and profiles its reads and writes. It flushes before each round, so
// that even the smallest table is read from SSTables.
func (t *target) atSize(size, bin, dir string) (columns []spending, err error) {
	seed := *rows
	load := func(workload string) (figures, error) {
		seed++ // with the same seed, a load would find its keys in the memtable or the caches
		return t.load(bin, dir, workload, *seconds, fmt.Sprint("--seed=", seed))
	}
	clear(t.got)
	for round := range *rounds + 1 { // the first one warms up
		if err := t.nodetool("flush", keyspace); err != nil {
			return nil, err
		}
		for _, w := range []string{"read", "write", "mixed"} {
			t.touchFiles()
			f, err := load(w)
			if err != nil {
				return nil, err
			}
			if round > 0 {
				t.got[w] = append(t.got[w], f)
			}
		}
	}
	for _, w := range []string{"read", "write"} {
		t.touchFiles()
		c, err := t.profiled(w+" "+size, dir, partOf, func() (figures, error) { return load(w) })
		if err != nil {
			return nil, err
		}
		columns = append(columns, c)
	}
	peak, err := memoryOf(t.pids[0], "VmHWM:")
	for _, w := range workloads {
		f := t.median(w)
		fmt.Printf("%9d  %-8s  %7.0f  %6.0f  %9.1f  %12.0f\n", *rows, w, f.PerSecond, f.P99, f.CPU, peak)
	}
	return columns, err
}

// touchFiles brings the table into the memory of the operating system, or the disk would be measured. Virtual machines
// drop idle pages even if there is room. It ignores errors, because compactions remove files meanwhile.
func (t *target) touchFiles() {
	_ = filepath.WalkDir(filepath.Join(t.data, keyspace), func(path string, _ fs.DirEntry, _ error) error {
		if f, err := os.Open(path); err == nil {
			_, _ = io.Copy(io.Discard, f)
			_ = f.Close()
		}
		return nil
	})
}
