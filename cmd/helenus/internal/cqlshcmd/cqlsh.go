// Package cqlshcmd makes the package cqlsh the command `helenus cqlsh`.
package cqlshcmd

import (
	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh"
)

// Command returns the command `helenus cqlsh`, the CQL shell. It takes the same arguments as Cassandra's cqlsh.
func Command() *cobra.Command {
	return &cobra.Command{
		Use:                "cqlsh [OPTIONS] [HOST [PORT]]",
		Short:              "Run CQL statements at a prompt or from a script, and copy tables to and from CSV",
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if code := cqlsh.Run(cmd.Context(), args, cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()); code != 0 {
				return cli.ExitCode(code)
			}
			return nil
		},
	}
}
