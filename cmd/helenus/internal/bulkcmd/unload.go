package bulkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/parquetfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql/client/script"
)

// UnloadCommand returns the command `helenus unload`.
func UnloadCommand() *cobra.Command {
	var b bulkFlags
	var u bulk.Unload
	cmd := &cobra.Command{
		Use: "unload TABLE|QUERY [PATH]", Short: "Write a table or a query as Parquet, JSON lines or CSV", Args: cobra.RangeArgs(1, 2),
		Long: "Write KEYSPACE.TABLE or the result of a SELECT, from any CQL server. The ending of PATH gives the format: .parquet, .jsonl\n" +
			"or .csv, the last two also with .gz or .zst. A PATH that ends with a slash is a folder, and gets Parquet files. Without a\n" +
			"PATH, CSV goes to standard output. After an interruption, run the same command to continue.",
	}
	b.add(cmd)
	f := cmd.Flags()
	f.StringVar(&b.format.Compression, "compression", "", "gzip, zstd or none (default: by the name, and Snappy inside Parquet)")
	f.StringSliceVar(&u.Columns, "columns", nil, "write only these columns of the table")
	f.BoolVar(&u.WriteTimes, "write-times", false, "add the write time and the TTL of each value, which helenus load restores")
	f.BoolVar(&u.PartialTimes, "partial-times", false, "with --write-times, accept that CQL does not tell some TTLs, as for a row that has only its key")
	f.IntVar(&u.Scale, "decimal-scale", 0, "digits after the point of Parquet's DECIMAL (default: found by reading the decimals first)")
	f.Bool("decimal-strings", false, "write decimal and varint as strings in Parquet, which keeps any number of digits")
	f.BoolVar(&u.PlainTypes, "plain-types", false, "write uuid, timeuuid and time as strings in Parquet, for Spark, Athena and BigQuery")
	f.BoolVar(&u.EscapeFormulas, "escape-formulas", false, "put an apostrophe before each text in CSV that a spreadsheet would run as a formula")
	f.BoolVar(&u.KeepFormulas, "keep-formulas", false, "write such texts into CSV as they are, for an exact copy")
	f.String("file-size", "256MiB", "size of the files in a folder")
	f.BoolVar(&u.Overwrite, "overwrite", false, "replace the files of an earlier unload, finished or not")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return b.run(cmd, countRanges, func(ctx context.Context, s bulk.Server) error {
			u.Server, u.Format, u.Path = s, b.format, append(args, "-")[1]
			if err := cmp.Or(chooseRows(&u, args[0]), chooseFiles(cmd, &u)); err != nil {
				return cli.Usage(cmd, err)
			}
			if info, err := os.Stat(u.Path); u.Stream == nil && err == nil && !info.IsDir() && !info.Mode().IsRegular() {
				pipe, err := os.OpenFile(u.Path, os.O_WRONLY, 0)
				if err != nil {
					return err
				}
				defer pipe.Close()
				u.Stream = pipe
			} else if target, err := filepath.EvalSymlinks(u.Path); err == nil { // the finished file must not replace a link
				u.Path = target
			}
			began := time.Now()
			rows, err := u.Run(ctx)
			if err == nil {
				fmt.Fprintf(s.Bar, "%d rows were unloaded in %v\n", rows, time.Since(began).Round(time.Millisecond))
			}
			return err
		})
	}
	return cmd
}

// chooseRows sets the table or the query of an unload.
func chooseRows(u *bulk.Unload, what string) (err error) {
	if u.PartialTimes && !u.WriteTimes {
		return errors.New("--partial-times needs --write-times")
	}
	if tokens := script.Tokens(what); len(tokens) == 0 || !tokens[0].Is("SELECT") {
		u.TableName, err = bulk.ParseTableName(what)
	} else if u.Query = what; u.Columns != nil || u.WriteTimes {
		err = errors.New("--columns and --write-times need a table: a query selects its columns, writetime() and ttl() itself")
	}
	return err
}

// chooseFiles sets the kind of destination and the format of an unload, by its path and the flags.
func chooseFiles(cmd *cobra.Command, u *bulk.Unload) (err error) {
	named := rowfile.Format{}.Named(u.Path)
	switch info, missing := os.Stat(u.Path); {
	case u.Path == "-" || u.Path == "/dev/stdout":
		u.Stream, u.Format.Name = cmd.OutOrStdout(), cmp.Or(u.Format.Name, rowfile.CSV)
	case missing == nil && info.IsDir() || strings.HasSuffix(filepath.ToSlash(u.Path), "/"):
		u.Format.Name = cmp.Or(u.Format.Name, rowfile.Parquet)
		u.FileSize, err = parseSize(cmd, "file-size", 1<<40)
	default:
		u.Format = u.Format.Named(u.Path)
		outer := strings.TrimPrefix(u.Format.Compression, "none")
		if u.Format.Name == rowfile.Parquet { // it is compressed inside
			outer = ""
		}
		if named != (rowfile.Format{}) && (cmp.Or(named.Name, u.Format.Name) != u.Format.Name || named.Compression != outer) {
			err = fmt.Errorf("the name %s promises another format or compression than the file would have", u.Path)
		}
	}
	asStrings, _ := cmd.Flags().GetBool("decimal-strings") // the flag exists
	switch scaled := cmd.Flags().Changed("decimal-scale"); {
	case u.Format.Name == "":
		err = fmt.Errorf("the name %q shows no format: end it with .parquet, .jsonl, .csv or a slash, or give --format", u.Path)
	case cmd.Flags().Changed("file-size") && u.FileSize == 0:
		err = cmp.Or(err, errors.New("--file-size needs a folder"))
	case (u.PlainTypes || asStrings) && u.Format.Name != rowfile.Parquet, (u.EscapeFormulas || u.KeepFormulas) && u.Format.Name != rowfile.CSV:
		err = errors.New("--plain-types and --decimal-strings apply only to Parquet, and the flags for formulas only to CSV")
	case u.EscapeFormulas && u.KeepFormulas, asStrings && scaled:
		err = errors.New("--escape-formulas excludes --keep-formulas, and --decimal-scale excludes --decimal-strings")
	case asStrings:
		u.Scale = bulk.DecimalStrings
	case !scaled:
		u.Scale = bulk.MeasuredScale
	case u.Format.Name != rowfile.Parquet || u.Scale < 0 || u.Scale > parquetfile.MaxDigits:
		err = fmt.Errorf("--decimal-scale takes 0 to %d, and applies only to Parquet", parquetfile.MaxDigits)
	}
	return cmp.Or(err, u.Format.Check())
}
