package bulkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/progressbar"
)

// LoadCommand returns the command `helenus load`.
func LoadCommand() *cobra.Command {
	var b bulkFlags
	var l bulk.Load
	var create, dryRun bool
	cmd := &cobra.Command{
		Use: "load TABLE PATH...", Short: "Read Parquet, JSON lines or CSV into a table", Args: cobra.MinimumNArgs(2),
		Long: "Read Parquet, JSON lines or CSV, plain or compressed, into KEYSPACE.TABLE of any CQL server. A PATH is a file, a folder,\n" +
			"or - for standard input. Columns are matched by name. Rows that cannot be stored go to a file with their reasons, and the\n" +
			"exit code is then 3. After an interruption, run the same command to continue. For SSTables, use helenus sstable load.",
	}
	b.add(cmd)
	f := cmd.Flags()
	f.BoolVar(&create, "create", false, "create the table from the first file and --key, if it is missing")
	f.StringVar(&l.Key, "key", "", "primary key for --create, such as 'id' or '(sensor, day), at'")
	f.BoolVar(&dryRun, "dry-run", false, "with --create, only print the proposed table")
	f.BoolVar(&l.DeleteNulls, "delete-nulls", false, "let a null delete the stored value, which makes a tombstone")
	f.BoolVar(&l.RoundKeys, "round-keys", false, "let a key lose the digits that its type cannot store, although rows may then overwrite each other")
	f.BoolVar(&l.WithoutTTLs, "without-ttls", false, "load a file although its unload has left out TTLs")
	f.BoolVar(&l.WithMasks, "with-masks", false, "load a file although its unload has seen masks in place of values")
	f.StringSliceVar(&l.Read.Columns, "columns", nil, "names of the fields of CSV without a header")
	f.StringSliceVar(&l.Read.Skip, "skip-columns", nil, "columns of the files to leave out")
	f.IntVar(&l.Read.SkipLines, "skip-lines", 0, "lines to leave out at the top of each file")
	f.StringVar(&l.Read.Encoding, "encoding", "", "code page of the text, such as cp1252 (default: Unicode)")
	f.BoolVar(&l.Read.KeepBackslashes, "keep-backslashes", false, "store the backslashes of CSV as they stand, although they look like the escapes of COPY TO")
	f.StringVar(&l.Style.DecimalSep, "decimal-separator", "", "what precedes the fraction of a number (default: a point)")
	f.StringVar(&l.Style.ThousandsSep, "thousands-separator", "", "what groups the digits of a number")
	f.StringVar(&l.Style.TimeFormat, "time-format", "", "format of times besides ISO 8601, such as %d/%m/%Y, or their unit: s, ms, us or ns")
	f.StringVar(&l.Style.Zones, "zones", "", "regions whose abbreviations the times have, such as America/Chicago,Europe/London for CST and BST")
	f.String("max-row-size", "16MiB", "size of the largest row, which bounds the memory")
	f.StringVar(&l.Rejects, "rejects", "", "file for the rejected rows; the progress is kept beside it (default: in the working directory)")
	f.Int64Var(&l.MaxRejects, "max-rejects", 1000, "stop after more rejected rows than this; -1 is no limit")
	f.BoolVar(&l.Restart, "restart", false, "begin anew, although an interrupted load could be continued")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if create != (l.Key != "") || dryRun && !create {
			return cli.Usage(cmd, errors.New("--create and --key need each other, and --dry-run needs both"))
		}
		if err := completeLoad(cmd, &l, args); err != nil {
			return cli.Usage(cmd, err)
		}
		return b.run(cmd, progressbar.Bytes, func(ctx context.Context, s bulk.Server) error {
			if l.Server, l.Read.Format = s, b.format; !dryRun {
				return runLoad(ctx, &l)
			}
			statements, err := l.Propose(ctx)
			if err == nil {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(statements, "\n"))
			}
			return err
		})
	}
	return cmd
}

// completeLoad fills in the arguments of a load, and checks its flags.
func completeLoad(cmd *cobra.Command, l *bulk.Load, args []string) error {
	limit, err := parseSize(cmd, "max-row-size", 1<<30)
	l.Paths, l.Stdin, l.Read.Limit = args[1:], cmd.InOrStdin(), int(limit)
	_, badZone := valuetext.ParseZones(l.Style.Zones)
	switch _, known := csvtext.Encoding(cmp.Or(l.Read.Encoding, "utf8")); {
	case err != nil:
	case badZone != nil:
		err = fmt.Errorf("--zones: %w", badZone)
	case !known:
		err = errors.New("--encoding takes utf8, utf16 or the name of a code page, such as cp1252")
	case l.Read.SkipLines < 0:
		err = errors.New("--skip-lines takes a number from 0")
	case cmp.Or(l.Style.DecimalSep, ".") == l.Style.ThousandsSep:
		err = errors.New("--decimal-separator must differ from --thousands-separator")
	case l.Style.TimeFormat != "" && !strings.Contains(l.Style.TimeFormat, "%") && valuetext.UnitOf(l.Style.TimeFormat) == 0:
		err = errors.New("--time-format takes s, ms, us, ns or a format of strptime, such as %d/%m/%Y")
	default:
		l.TableName, err = bulk.ParseTableName(args[0])
	}
	return err
}

func runLoad(ctx context.Context, l *bulk.Load) error {
	began := time.Now()
	counts, err := l.Run(ctx)
	if err != nil {
		return err
	}
	if fmt.Fprintf(l.Bar, "%d rows were loaded in %v\n", counts.Loaded, time.Since(began).Round(time.Millisecond)); counts.Rejected > 0 {
		return cli.ExitCode(ExitRejected)
	}
	return nil
}
