// Package nodetoolcmd makes the package nodetool the command `helenus nodetool`.
package nodetoolcmd

import (
	"os/signal"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
)

// Command returns the command `helenus nodetool`, a client of a node's admin endpoint. It takes the same arguments as Cassandra's
// nodetool.
func Command() *cobra.Command {
	return &cobra.Command{
		Use:                "nodetool [-h HOST] [-p PORT] [-u USER] [-pw PASSWORD | -pwf FILE] VERB",
		Short:              "Inspect and manage a running node",
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
			defer stop()
			if port := image.Current().NodetoolPort(); port != "" { // a later -p wins
				args = append([]string{"-p", port}, args...)
			}
			if code := nodetool.Run(ctx, args, cmd.OutOrStdout(), cmd.ErrOrStderr()); code != 0 {
				return cli.ExitCode(code)
			}
			return nil
		},
	}
}
