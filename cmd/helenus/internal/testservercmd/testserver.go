// Package testservercmd makes the package testserver the command `helenus test-server`.
package testservercmd

import (
	"os"
	"os/signal"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/helenusdb/helenus/cmd/helenus/internal/testserver"
)

// Command returns the command `helenus test-server`. The parameter is the program's version.
func Command(version string) *cobra.Command {
	return &cobra.Command{
		Use:   "test-server",
		Short: "Run a database for a test, which controls it through standard input and output",
		Long: "Run a database for a test. The packages for Python, Node.js and Java use this command.\n\n" +
			"It reads one request from each line of its input, such as 'start nodes=3', 'kill 2' or 'stop'. It ends at once when its input or\n" +
			"its parent process ends. It takes no settings from the environment. docs/test-protocol.md describes the protocol.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// Ctrl-C reaches the test's whole process group, but the test may still need its database in a debugger or for its cleanup.
			if !term.IsTerminal(int(os.Stdin.Fd())) {
				signal.Ignore(os.Interrupt)
			}
			return testserver.Serve(cmd.Context(), version, os.Stdin, os.Stdout)
		},
	}
}
