package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
)

// runCores confines a node and its load to the same 1, 2, 4 and more cores. With the most cores it also prints which
// locks goroutines wait for.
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
	if 2*n <= runtime.NumCPU() {
		return nil
	}
	locks := exec.Command("go", "tool", "pprof", "-top", "-nodecount=8", "-show=helenus", fmt.Sprintf("http://%s/debug/pprof/mutex?seconds=%d", t.admin, *seconds))
	locks.Env, locks.Stdout = append(os.Environ(), "PPROF_TMPDIR="+filepath.Join(dir, "pprof")), os.Stdout
	if err := locks.Start(); err != nil {
		return err
	}
	_, err := t.load(bin, dir, "mixed", *seconds+1, flags...)
	return errors.Join(err, locks.Wait())
}
