// Package bulkcmd is the command line of the verbs load, unload, update, delete, copy, diff and revert, whose work the package bulk does.
package bulkcmd

import (
	"context"
	"fmt"
	"os/signal"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/clientmemory"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/internal/cgroup"
	"github.com/helenusdb/helenus/internal/progressbar"
)

const (
	// ExitRejected says that a command has handled all rows except for some that it has listed, or that helenus diff has found differences.
	ExitRejected = 3
	// bulkBuffers is the memory for the rows on their way, and bulkHeap is the size at which garbage is collected. Both are in bytes.
	bulkBuffers, bulkHeap = 64 << 20, 96 << 20
	maxBulkConnections    = 64
)

// bulkFlags are the flags that the commands for many rows share.
type bulkFlags struct {
	connect.CQLFlags
	connections int
	format      rowfile.Format
}

// addServer adds the flags that do not concern a file's format.
func (b *bulkFlags) addServer(cmd *cobra.Command) {
	b.CQLFlags.Add(cmd)
	cmd.Flags().IntVar(&b.connections, "connections", 4, "connections that work in parallel")
}

// gentleRate is the default of --rate for a table that is in use. A node with two cores then answers its other clients as fast as ever.
const gentleRate = 10_000

// addGentle is addServer for a command that works beside an application.
func (b *bulkFlags) addGentle(cmd *cobra.Command) {
	b.addServer(cmd)
	b.Rate, cmd.Flag("rate").DefValue = gentleRate, fmt.Sprint(gentleRate)
}

func (b *bulkFlags) add(cmd *cobra.Command) {
	b.addServer(cmd)
	f := cmd.Flags()
	f.StringVar(&b.format.Name, "format", "", "parquet, jsonl or csv (default: by the file)")
	f.StringVar(&b.format.Delimiter, "delimiter", "", `what separates the fields of CSV; \t is a tab (default: a comma, or what the header has)`)
	f.StringVar(&b.format.Null, "null", "", "the unquoted field that means null in CSV (default: an empty one)")
}

// run checks the flags, and calls work. The callback "amount" formats the units of the progress bar.
func (b *bulkFlags) run(cmd *cobra.Command, amount func(int64) string, work func(context.Context, bulk.Server) error) error {
	b.format.Delimiter = strings.Replace(b.format.Delimiter, `\t`, "\t", 1)
	if err := b.format.Check(); err != nil {
		return cli.Usage(cmd, err)
	}
	if err := b.Read(cmd, b.connections, maxBulkConnections); err != nil {
		return err
	}
	s := bulk.Server{Level: b.Consistency, Jobs: b.connections, Rate: b.Rate, Memory: min(cgroup.ClientBuffers(), bulkBuffers)}
	b.Client.Driver, b.Client.Timeout = cmd.CommandPath(), 10*time.Second
	s.Targets = b.Targets()
	s.Bar = progressbar.New(cmd.ErrOrStderr(), amount)
	defer s.Bar.Close()
	defer clientmemory.PaceCollector(bulkHeap)()
	ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
	defer stop()
	return connect.AdviseTLS(work(ctx, s))
}

func countRanges(n int64) string { return fmt.Sprint(n, " ranges") }

// parseSize reads the value of a flag that is a size.
func parseSize(cmd *cobra.Command, flag string, most uint64) (int64, error) {
	n, err := humanize.ParseBytes(cmd.Flag(flag).Value.String())
	if err != nil || n < 1<<10 || n > most {
		return 0, fmt.Errorf("--%s takes a size from 1KiB to %s", flag, humanize.IBytes(most))
	}
	return int64(n), nil
}
