package main

import (
	"context"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/bench"
	"github.com/helenusdb/helenus/cql"
)

// runBurst offers a node ten times its peak, and measures it again one second later.
func runBurst(bin, dir string) error {
	t, err := launchHelenus("helenus", bin, dir, "")
	if err != nil {
		return err
	}
	defer t.stop()
	for _, c := range []struct {
		workload       string
		width, workers int
	}{{"mixed", 1, 64}, {"mixed", 1, 1024}, {"read", 100, 64}} {
		o := bench.Options{
			Addr: t.addr, Workload: c.workload, Keyspace: fmt.Sprint("width", c.width), Width: c.width, Rows: *rows, ValueBytes: *value,
			Consistency: cql.One, Workers: c.workers, Duration: time.Duration(*seconds) * time.Second,
		}
		if err := burstOf(context.Background(), o); err != nil {
			return err
		}
	}
	peak, err := memoryOf(t.pids[0], "VmHWM:")
	fmt.Printf("peak RSS %.0f MiB\n", peak)
	return err
}

// burstOf takes the closed loop of o as the peak.
func burstOf(ctx context.Context, o bench.Options) error {
	o.Fill = true
	peak, err := bench.Run(ctx, o)
	if err != nil {
		return err
	}
	fmt.Printf("%s, %d rows per partition: peak of %d workers %.0f op/s\n", o.Workload, o.Width, o.Workers, peak.PerSecond)
	for _, phase := range []struct {
		name    string
		load    float64
		seconds int
	}{{"before", 0.5, 3}, {"burst", 10, *burst}, {"after", 0.5, 3}} {
		time.Sleep(time.Second)
		o.Rate, o.Duration = phase.load*peak.PerSecond, time.Duration(phase.seconds)*time.Second
		r, err := bench.Burst(ctx, o)
		if err != nil {
			return err
		}
		fmt.Printf("  %-6s sent %5.2fx of the peak, answered %.2fx (p50 %.1f, p99 %.1f ms), refused %.2fx (p99 %.1f, max %.1f ms), failed %.0f/s\n",
			phase.name, phase.load-r.Unsent/peak.PerSecond, r.Answered.PerSecond/peak.PerSecond, float64(r.Answered.P50Us)/1e3, float64(r.Answered.P99Us)/1e3,
			r.Refused.PerSecond/peak.PerSecond, float64(r.Refused.P99Us)/1e3, float64(r.Refused.MaxUs)/1e3, r.Failed.PerSecond)
	}
	return nil
}
