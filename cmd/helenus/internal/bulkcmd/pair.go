package bulkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
)

// pairFlags are the flags that helenus copy and helenus diff share.
type pairFlags struct {
	bulkFlags
	clauseFlags
	// to has the nodes and the login of the second table, as far as they differ from those of the first.
	to connect.CQLFlags
}

func (p *pairFlags) add(cmd *cobra.Command, pair *bulk.Pair) {
	p.addGentle(cmd)
	p.addSet(cmd, "COLUMN = VALUE,... for the second table; a value is a selector of the first")
	p.addWhere(cmd)
	f := cmd.Flags()
	f.StringSliceVar(&pair.Columns, "columns", nil, "only these columns of the second table, besides its key")
	f.StringSliceVar(&p.to.Nodes, "to-nodes", nil, "nodes of the second table, if it is in another cluster")
	f.StringVar(&p.to.Client.User, "to-username", "", "role to log in as there (default: as for the first table)")
	f.StringVar(&p.to.Client.Password, "to-password", "", "its password (default: HELENUS_TO_PASSWORD)")
}

// read fills in the tables and the clauses.
func (p *pairFlags) read(cmd *cobra.Command, pair *bulk.Pair, args []string) (err error) {
	var unnamed error
	pair.Source, unnamed = bulk.ParseTableName(args[0])
	if pair.Target, err = bulk.ParseTableName(args[1]); err == nil {
		pair.Set, pair.Where, err = p.clauseFlags.read(cmd)
	}
	if p.to.Client.Password != "" && p.to.Client.User == "" {
		err = cmp.Or(err, errors.New("--to-password needs --to-username"))
	}
	if err = cmp.Or(unnamed, err); err != nil {
		return cli.Usage(cmd, err)
	}
	return nil
}

// connect sets the servers of both tables, given the one of the first.
func (p *pairFlags) connect(pair *bulk.Pair, first bulk.Server) {
	second := p.CQLFlags
	if p.to.Nodes != nil {
		second.Nodes = p.to.Nodes
		second.AddPorts()
	}
	if p.to.Client.User != "" {
		second.Client.User, second.Client.Password = p.to.Client.User, cmp.Or(p.to.Client.Password, os.Getenv("HELENUS_TO_PASSWORD"))
	}
	pair.From, pair.To = first, first
	pair.To.Targets = second.Targets()
}

// CopyCommand returns the command `helenus copy`.
func CopyCommand() *cobra.Command {
	var p pairFlags
	var c bulk.Copy
	cmd := &cobra.Command{
		Use: "copy TABLE TARGET", Short: "Write the rows of a table into another one, with their write times", Args: cobra.ExactArgs(2),
		Long: "Write the rows of KEYSPACE.TABLE into an existing table, which may have another key, or be in another cluster. The rows keep\n" +
			"their write times and TTLs, so later writes and deletions in the target win. Rows that do not arrive go to a file,\n" +
			"and the exit code is then 3. After an interruption, run the same command to continue.",
	}
	p.add(cmd, &c.Pair)
	addMargin(cmd, &c.Margin)
	preview := addDryRun(cmd)
	cmd.Flags().BoolVar(&c.PartialTimes, "partial-times", false, "copy rows that have only their key, although a server other than Helenus does not tell whether they expire")
	cmd.Flags().StringVar(&c.Rejects, "rejects", "", "file for the rejected rows; the progress is kept beside it (default: in the working directory)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := p.read(cmd, &c.Pair, args); err != nil {
			return err
		}
		c.Preview = preview()
		if cmd.Flags().Changed("margin") && !c.PartialTimes {
			return cli.Usage(cmd, errors.New("--margin applies only to the rows of --partial-times"))
		}
		return p.runCounted(cmd, "copied", func(ctx context.Context, s bulk.Server) (bulk.Counts, error) {
			p.connect(&c.Pair, s)
			return c.Run(ctx)
		})
	}
	return cmd
}

// DiffCommand returns the command `helenus diff`.
func DiffCommand() *cobra.Command {
	var p pairFlags
	var d bulk.Diff
	cmd := &cobra.Command{
		Use: "diff OLD NEW [FILE]", Short: "List the rows in which two tables differ", Args: cobra.RangeArgs(2, 3),
		Long: "Compare two tables, which may have different keys, or be in different clusters. Each row that differs is a line of JSON in\n" +
			"FILE or on standard output, and the exit code is then 3. With that file, helenus revert gives NEW the values of OLD.",
	}
	p.add(cmd, &d.Pair)
	between := cmd.Flags().String("between", "", "FROM,TO: leave out the values that NEW got at other times, such as 2027-01-04T10:00:00Z")
	cmd.Flags().BoolVar(&d.Overwrite, "overwrite", false, "replace the file of an earlier comparison, finished or not")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := p.read(cmd, &d.Pair, args); err != nil {
			return err
		}
		if cmd.Flags().Changed("between") {
			if d.Since, d.Until, err = parseBetween(*between); err != nil {
				return cli.Usage(cmd, err)
			}
		}
		if d.Path = append(args, "-")[2]; d.Path == "-" {
			d.Stream = cmd.OutOrStdout()
		}
		return p.run(cmd, countRanges, func(ctx context.Context, s bulk.Server) error {
			p.connect(&d.Pair, s)
			found, err := d.Run(ctx)
			if err != nil {
				return err
			}
			summary := fmt.Sprint(found.Listed, " rows differ")
			if len(found.Kinds) > 0 {
				summary += ": " + found.Kinds.String()
			}
			fmt.Fprintln(s.Bar, summary)
			if found.LeftOut > 0 {
				fmt.Fprintf(s.Bar, "%d more rows are left out, because their writes have other times\n", found.LeftOut)
			}
			if found.Unlisted > 0 {
				fmt.Fprintf(s.Bar, "%v has %d more rows, which are not listed, because it lacks the key of %v\n", d.Target, found.Unlisted, d.Source)
			}
			if found.Listed+found.Unlisted > 0 {
				return cli.ExitCode(ExitRejected)
			}
			return nil
		})
	}
	return cmd
}

func parseBetween(text string) (since, until time.Time, err error) {
	first, second, _ := strings.Cut(text, ",")
	since, unread := time.Parse(time.RFC3339, strings.TrimSpace(first))
	until, err = time.Parse(time.RFC3339, strings.TrimSpace(second))
	if unread != nil || err != nil || until.Before(since) {
		return since, until, errors.New("--between takes an earlier and a later time with their zones, such as 2027-01-04T10:00:00Z,2027-01-04T11:05:00+01:00")
	}
	return since, until, nil
}
