package bulkcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/clause"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// clauseFlags are --set and --where.
type clauseFlags struct {
	set   []string
	where string
}

func (c *clauseFlags) addSet(cmd *cobra.Command, usage string) {
	cmd.Flags().StringArrayVar(&c.set, "set", nil, usage)
}

func (c *clauseFlags) addWhere(cmd *cobra.Command) {
	cmd.Flags().StringVar(&c.where, "where", "", "condition on the rows, as in a SELECT, also with IS NULL and IS NOT NULL")
}

func (c *clauseFlags) read(cmd *cobra.Command) (set []clause.Assignment, where clause.Filter, err error) {
	if c.set != nil {
		if set, err = clause.ParseSet(strings.Join(c.set, "\n,")); err != nil { // the line end closes a comment
			return nil, where, fmt.Errorf("--set: %w", err)
		}
	}
	if cmd.Flags().Changed("where") { // an empty one is most likely a variable that is not set, and must not select all rows
		if where, err = clause.ParseWhere(c.where); err != nil {
			return nil, where, fmt.Errorf("--where: %w", err)
		}
	}
	return set, where, nil
}

func addMargin(cmd *cobra.Command, margin *time.Duration) {
	cmd.Flags().DurationVar(margin, "margin", 3*time.Second, "how far a client's clock and the delay of its write may lag together")
}

// addDryRun adds the flag --dry-run. Its result returns where the preview goes, or nil without the flag.
func addDryRun(cmd *cobra.Command) (preview func() io.Writer) {
	dry := cmd.Flags().Bool("dry-run", false, "only print the counts and the first ten rows")
	return func() io.Writer {
		if *dry {
			return cmd.OutOrStdout()
		}
		return nil
	}
}

// runCounted runs a command that writes rows, and prints how many it has handled. The participle says what it does to them.
func (b *bulkFlags) runCounted(cmd *cobra.Command, participle string, work func(context.Context, bulk.Server) (bulk.Counts, error)) error {
	return b.run(cmd, countRanges, func(ctx context.Context, s bulk.Server) error {
		began := time.Now()
		counts, err := work(ctx, s)
		if err != nil {
			return err
		}
		if dry, _ := cmd.Flags().GetBool("dry-run"); dry { // the flag exists
			fmt.Fprintf(s.Bar, "%d rows would be %s, and %d skipped\n", counts.Loaded, participle, counts.Rejected)
			return nil
		}
		fmt.Fprintf(s.Bar, "%d rows were %s in %v\n", counts.Loaded, participle, time.Since(began).Round(time.Millisecond))
		if counts.Rejected > 0 {
			return cli.ExitCode(ExitRejected)
		}
		return nil
	})
}

const editPromise = "Each row changes once, and whatever clients write meanwhile wins. FILE gets the old and new values, with which\n" +
	"helenus revert takes the change back. Rows that are skipped go to FILE.rejected.jsonl, and the exit code is then 3.\n" +
	"After an interruption, run the same command to continue."

// UpdateCommand returns the command `helenus update`.
func UpdateCommand() *cobra.Command {
	var c clauseFlags
	cmd := &cobra.Command{
		Use: "update TABLE FILE", Short: "Set columns in all rows that meet a condition",
		Long: "Set columns of KEYSPACE.TABLE on any CQL server, in all rows that meet a condition.\n" + editPromise,
	}
	c.addSet(cmd, "COLUMN = VALUE,...; a value is a selector, as in a SELECT")
	return editCommand(cmd, &c, "set", "updated")
}

// DeleteCommand returns the command `helenus delete`.
func DeleteCommand() *cobra.Command {
	return editCommand(&cobra.Command{
		Use: "delete TABLE FILE", Short: "Delete all rows that meet a condition",
		Long: "Delete the rows of KEYSPACE.TABLE on any CQL server that meet a condition.\n" + editPromise,
	}, new(clauseFlags), "where", "deleted")
}

// editCommand completes helenus update or helenus delete, each of which needs one of the clauses.
func editCommand(cmd *cobra.Command, c *clauseFlags, needed, participle string) *cobra.Command {
	var b bulkFlags
	var e bulk.Edit
	b.addGentle(cmd)
	c.addWhere(cmd)
	addMargin(cmd, &e.Margin)
	preview := addDryRun(cmd)
	cmd.Flags().BoolVar(&e.Conditional, "conditional", false, "write with IF on the old values, as an application with such statements needs")
	cmd.Args = cobra.ExactArgs(2)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		e.File, e.Preview = args[1], preview()
		if e.TableName, err = bulk.ParseTableName(args[0]); err == nil {
			e.Set, e.Where, err = c.read(cmd)
		}
		if !cmd.Flags().Changed(needed) {
			err = cmp.Or(err, fmt.Errorf("--%s is missing", needed))
		}
		if e.Margin < 0 {
			err = cmp.Or(err, errors.New("--margin is negative"))
		}
		if err != nil {
			return cli.Usage(cmd, err)
		}
		return b.runCounted(cmd, participle, func(ctx context.Context, s bulk.Server) (bulk.Counts, error) {
			e.Server = s
			return e.Run(ctx)
		})
	}
	return cmd
}

// RevertCommand returns the command `helenus revert`.
func RevertCommand() *cobra.Command {
	var b bulkFlags
	cmd := &cobra.Command{
		Use: "revert TABLE FILE", Short: "Take back the changes in a file of update, delete or diff", Args: cobra.ExactArgs(2),
		Long: "Write the old values of a file of helenus update, delete or diff into KEYSPACE.TABLE. All later writes and deletions\n" +
			"stay. Rows that they keep from their old values go to a file, and the exit code is then 3. A file with several kinds of\n" +
			"changes needs --only. After an interruption, run the same command to continue.",
	}
	b.addGentle(cmd)
	preview := addDryRun(cmd)
	var r bulk.Revert
	cmd.Flags().StringSliceVar(&r.Only, "only", nil, "the kinds of changes to take back: deletions, insertions, updates")
	cmd.Flags().BoolVar(&r.Force, "force", false, "put old values into a row that was inserted again since, as an application that updates by INSERT needs")
	cmd.Flags().BoolVar(&r.Revive, "revive", false, "after delete --conditional or gc_grace_seconds, bring rows back even if the application has deleted them again")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		name, err := bulk.ParseTableName(args[0])
		isKind := func(word string) bool { return slices.Contains(bulk.AllKinds, word) }
		if cmd.Flags().Changed("only") && (len(r.Only) == 0 || !sliceutil.All(r.Only, isKind)) {
			err = errors.New("--only takes deletions, insertions or updates, or several with commas")
		}
		if err != nil {
			return cli.Usage(cmd, err)
		}
		return b.runCounted(cmd, "reverted", func(ctx context.Context, s bulk.Server) (bulk.Counts, error) {
			r.Server, r.TableName, r.File, r.Preview = s, name, args[1], preview()
			return r.Run(ctx)
		})
	}
	return cmd
}
