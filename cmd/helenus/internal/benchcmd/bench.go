// Package benchcmd is the command line of `helenus bench`, whose work the package cql/bench does.
package benchcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/signal"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
)

// Command returns the command `helenus bench`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Load a CQL server and measure it",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.Usage(cmd, fmt.Errorf("name a workload"))
		},
	}
	for _, w := range []string{"write", "read", "mixed", "fill", "query"} {
		cmd.AddCommand(workloadCommand(w))
	}
	cmd.AddCommand(burstCommand(), floorCommand())
	return cmd
}

var workloads = map[string]string{
	"write": "Insert rows", "read": "Select rows by key", "mixed": "Half inserts, half selects", "fill": "Insert every row once, in batches",
	"query": "Repeat a SELECT and fetch all its pages of 5,000 rows",
}

func workloadCommand(workload string) *cobra.Command {
	o := bench.Options{Workload: workload}
	var consistency, report string
	var quiet bool
	cmd := &cobra.Command{
		Use:   workload,
		Short: workloads[workload],
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, ok := cql.ParseConsistency(consistency)
			if !ok {
				return cli.Usage(cmd, fmt.Errorf("unknown consistency level %q", consistency))
			}
			o.Consistency = c
			if workload == "fill" && (o.Duration != 0 || o.Warmup != 0 || o.Rate != 0) {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning: --duration, --warmup and --rate have no effect: fill writes all rows at full speed")
			}
			if !quiet {
				o.Progress = os.Stderr
			}
			ctx, stop := signal.NotifyContext(context.Background(), cli.Endings()...)
			defer stop()
			r, err := bench.Run(ctx, o)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s: %.0f op/s, mean %.0f us, p50 %d us, p99 %d us, p99.9 %d us, max %d us, %d operations, %d errors %s\n",
				r.Workload, r.PerSecond, r.MeanUs, r.P50Us, r.P99Us, r.P999Us, r.MaxUs, r.Operations, r.Errors, r.FirstError)
			if r.Failovers > 0 {
				fmt.Fprintf(cmd.ErrOrStderr(), "warning: %d connections were lost, and went on at another node\n", r.Failovers)
			}
			if report != "" {
				return r.WriteJSON(report)
			}
			return nil
		},
	}
	f := cmd.Flags()
	tableFlags(f, &o)
	switch workload {
	case "fill":
		f.IntVar(&o.From, "from", 0, "the first row")
	case "query":
		f.StringVar(&o.Statement, "statement", "", "a SELECT without bind markers")
		_ = cmd.MarkFlagRequired("statement") // the flag exists
	default:
		f.BoolVar(&o.Unprepared, "unprepared", false, "send statements as text with literals")
	}
	f.IntVar(&o.Workers, "workers", 64, "requests in flight")
	f.DurationVar(&o.Duration, "duration", o.Duration, "how long to measure (default 10s)")
	f.DurationVar(&o.Warmup, "warmup", 0, "how long to load before measuring")
	f.Float64Var(&o.Rate, "rate", 0, "operations per second in an open loop; 0 is a closed loop")
	f.BoolVar(&o.Fill, "fill", false, "write all rows before a read or mixed load")
	f.Uint64Var(&o.Seed, "seed", 1, "seed of the keys")
	f.StringVar(&consistency, "consistency", "ONE", "consistency level")
	f.StringVar(&report, "json", "", "file for a JSON report")
	f.BoolVar(&quiet, "quiet", false, "no progress lines")
	return cmd
}

// tableFlags adds the flags that all benchmark workloads share.
func tableFlags(f *pflag.FlagSet, o *bench.Options) {
	f.StringVar(&o.Addr, "addr", "127.0.0.1:9042", "server")
	f.IntVar(&o.Connections, "connections", 4, "connections")
	f.StringVar(&o.Keyspace, "keyspace", "bench", "keyspace")
	f.IntVar(&o.Rows, "rows", 100_000, "rows of the table")
	f.IntVar(&o.Width, "width", 1, "rows per partition")
	f.IntVar(&o.ValueBytes, "value", 100, "bytes of a value")
}

func burstCommand() *cobra.Command {
	o := bench.Options{Consistency: cql.One}
	cmd := &cobra.Command{
		Use:       "burst write|read|mixed",
		Short:     "Send at a fixed rate with THROW_ON_OVERLOAD, and count answers and refusals as JSON",
		ValidArgs: []string{"write", "read", "mixed"},
		Args:      cobra.MatchAll(cobra.ExactArgs(1), cobra.OnlyValidArgs),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Workload = args[0]
			ctx, stop := signal.NotifyContext(context.Background(), cli.Endings()...)
			defer stop()
			r, err := bench.Burst(ctx, o)
			if err != nil {
				return err
			}
			return json.NewEncoder(cmd.OutOrStdout()).Encode(r)
		},
	}
	tableFlags(cmd.Flags(), &o)
	cmd.Flags().Float64Var(&o.Rate, "rate", 100_000, "requests per second")
	cmd.Flags().DurationVar(&o.Duration, "duration", 0, "how long to send (default 10s)")
	return cmd
}

func floorCommand() *cobra.Command {
	var listen, ready string
	var value int
	cmd := &cobra.Command{
		Use:   "floor",
		Short: "Serve the least that a CQL server could do: canned answers to the loads of bench",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := net.Listen("tcp", listen)
			if err != nil {
				return err
			}
			if ready != "" {
				if err := cli.WriteReady(ready, l.Addr().String()); err != nil {
					return err
				}
			}
			ctx, stop := signal.NotifyContext(context.Background(), cli.Endings()...)
			defer stop()
			context.AfterFunc(ctx, func() { _ = l.Close() })
			if err := bench.ServeFloor(l, value); ctx.Err() == nil {
				return err
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "address")
	cmd.Flags().IntVar(&value, "value", 100, "bytes of the value in the one row")
	cmd.Flags().StringVar(&ready, "ready-file", "", "file to write the address to")
	return cmd
}
