// Package fqlcmd is the command line of `helenus fql`, whose work the package fql does.
package fqlcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/fql"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
)

// Command returns the command `helenus fql`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use: "fql", Short: "Print or replay a full query log", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cli.Usage(cmd, errors.New("a verb is missing")) },
	}
	dump := &cobra.Command{
		Use: "dump LOG...", Short: "Print the requests in folders or files of a log, as JSON lines", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			open, err := keyflags.LogOpener(cmd)
			if err != nil {
				return err
			}
			return fql.Dump(args, open, cmd.OutOrStdout(), cmd.ErrOrStderr())
		},
	}
	replay := replayCommand()
	keyflags.Add(dump, replay)
	cmd.AddCommand(dump, replay, &cobra.Command{
		Use: "compare RESULTS RESULTS...", Short: "Compare the files that replay --results wrote", Args: cobra.MinimumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error { return fql.Compare(args, cmd.OutOrStdout()) },
	})
	return cmd
}

func replayCommand() *cobra.Command {
	var o fql.Options
	var secure connect.TLSFlags
	cmd := &cobra.Command{
		Use: "replay LOG...", Short: "Send the requests of logs to CQL servers, writes included", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(o.Targets) == 0 {
				return cli.Usage(cmd, errors.New("--target is missing"))
			}
			var err error
			if o.TLS, err = secure.Config(cmd); err != nil {
				return err
			}
			if o.Open, err = keyflags.LogOpener(cmd); err != nil {
				return err
			}
			return connect.AdviseTLS(fql.Replay(cmd.Context(), args, o, cmd.OutOrStdout()))
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.Targets, "target", nil, "server as [user:password@]host[:port]; the results of several are compared")
	f.StringVar(&o.Results, "results", "", "folder for the results of each target")
	f.StringVar(&o.Keyspace, "keyspace", "", "skip the requests that had another keyspace in use")
	f.BoolVar(&o.DDL, "replay-ddl-statements", false, "also replay schema changes and TRUNCATE")
	secure.Add(cmd)
	return cmd
}
