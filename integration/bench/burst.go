package main

import (
	"context"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
)

// runBurst offers a node ten times its peak, and measures it again one second later.
func runBurst(bin, dir string) error {
	t, err := launchHelenus("helenus", bin, dir, "")
	if err != nil {
		return err
	}
	defer t.stop()
	for _, c := range []struct {
		workload string
		width    int
		search   bool
	}{{"mixed", 1, false}, {"mixed", 1, true}, {"read", 100, true}} {
		o := bench.Options{
			Addr: t.addr, Workload: c.workload, Keyspace: fmt.Sprint("width", c.width), Width: c.width, Rows: *rows, ValueBytes: *value,
			Consistency: cql.One, Duration: time.Duration(*seconds) * time.Second,
		}
		if err := burstOf(context.Background(), o, c.search); err != nil {
			return err
		}
	}
	peak, err := memoryOf(t.pids[0], "VmHWM:")
	fmt.Printf("peak RSS %.0f MiB\n", peak)
	return err
}

// peakOf returns the operations per second of 64 workers. The load generator limits those. With search it returns the
// most that the node answers at any higher rate.
func peakOf(ctx context.Context, o bench.Options, search bool) (float64, error) {
	o.Fill = true
	closed, err := bench.Run(ctx, o)
	if err != nil {
		return 0, err
	}
	peak := closed.PerSecond
	for o.Rate = 1.5 * peak; search && o.Rate < 2*peak; o.Rate *= 1.3 {
		r, err := bench.Burst(ctx, o)
		if err != nil {
			return 0, err
		}
		peak = max(peak, r.Answered.PerSecond)
	}
	return peak, nil
}

func burstOf(ctx context.Context, o bench.Options, search bool) error {
	peak, err := peakOf(ctx, o, search)
	if err != nil {
		return err
	}
	fmt.Printf("%s, %d rows per partition: peak %s %.0f op/s\n", o.Workload, o.Width, map[bool]string{true: "at any rate", false: "of 64 workers"}[search], peak)
	for _, phase := range []struct {
		name    string
		load    float64
		seconds int
	}{{"before", 0.5, 3}, {"burst", 10, *burst}, {"after", 0.5, 3}} {
		time.Sleep(time.Second)
		o.Rate, o.Duration = phase.load*peak, time.Duration(phase.seconds)*time.Second
		r, err := bench.Burst(ctx, o)
		if err != nil {
			return err
		}
		fmt.Printf("  %-6s sent %5.2fx of the peak, answered %.2fx (p50 %.1f, p99 %.1f ms), refused %.2fx (p99 %.1f, max %.1f ms), failed %.0f/s\n",
			phase.name, phase.load-r.Unsent/peak, r.Answered.PerSecond/peak, float64(r.Answered.P50Us)/1e3, float64(r.Answered.P99Us)/1e3,
			r.Refused.PerSecond/peak, float64(r.Refused.P99Us)/1e3, float64(r.Refused.MaxUs)/1e3, r.Failed.PerSecond)
	}
	return nil
}
