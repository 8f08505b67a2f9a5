// Command helenus is the database in one binary: it starts a node and carries the tools around it.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/outside"
	"github.com/helenusdb/helenus/cmd/helenus/internal/backupcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/benchcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulkcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/ccmhomecmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/clientmemory"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlshcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/decryptcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/democmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/diagnosecmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/feedcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/fqlcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/hashcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/importcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keygencmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/metadatacmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/migratecmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/nodetoolcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/orphans"
	"github.com/helenusdb/helenus/cmd/helenus/internal/schemacmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/settingscmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/shrinkcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/sstablecmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/testservercmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/tokenscmd"
	"github.com/helenusdb/helenus/internal/cgroup"
)

func main() {
	os.Exit(orphans.CollectDuring(func() int { return calledAs(filepath.Base(os.Args[0]), os.Args[1:]) }))
}

// run carries out one call and returns its exit code.
func run(args []string) int {
	root := &cobra.Command{
		Use:           "helenus",
		Short:         "Apache Cassandra as one binary",
		SilenceErrors: true,
		SilenceUsage:  true,
		Version:       version,
		RunE: func(cmd *cobra.Command, args []string) error {
			return cli.Usage(cmd, fmt.Errorf("a verb is missing"))
		},
	}
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return cli.Usage(cmd, cli.FlagError(cmd, err)) })
	root.AddCommand(startcmd.Command(version), startcmd.CassandraCommand(version), testservercmd.Command(version))
	startsNode := len(args) > 0 && (args[0] == "start" || args[0] == "cassandra" || args[0] == "test-server")
	if !startsNode { // setting up the flags of the other verbs would delay a node's start by a millisecond
		root.AddCommand(
			democmd.Command(version), ccmhomecmd.Command(),
			cqlshcmd.Command(), nodetoolcmd.Command(), backupcmd.Command(), backupcmd.RestoreCommand(),
			feedcmd.Command(), benchcmd.Command(), shrinkcmd.Command(), diagnosecmd.Command(version),
			bulkcmd.UnloadCommand(), bulkcmd.LoadCommand(), bulkcmd.UpdateCommand(), bulkcmd.DeleteCommand(),
			bulkcmd.CopyCommand(), bulkcmd.DiffCommand(), bulkcmd.RevertCommand(),
			importcmd.Command(), migratecmd.Command(), schemacmd.Command(),
			sstablecmd.Command(), fqlcmd.Command(), metadatacmd.Command(), tokenscmd.Command(),
			hashcmd.Command(), keygencmd.Command(), decryptcmd.Command(),
			settingscmd.Command(), versionCommand(),
		)
	}
	arrange(root)
	if len(args) > 0 {
		defer clientmemory.Bound(args[0], cgroup.MemoryLimit())()
	}
	if asksForVersion(root, args) {
		return printVersionLine()
	}
	root.SetArgs(migratecmd.FolderNamedAsStep(backupcmd.LongPassword(args)))
	cmd, err := root.ExecuteC()
	if err = keyflags.WithAdvice(cmd, err); err == nil {
		return 0
	}
	if e, ok := errors.AsType[cli.ExitCode](err); ok {
		return int(e)
	}
	if e, ok := errors.AsType[cli.UsageError](err); ok {
		fmt.Fprint(os.Stderr, "helenus: ", e.Advice())
		return cli.ExitUsage
	}
	if e, ok := errors.AsType[instance.ConfigError](err); ok {
		fmt.Fprintf(os.Stderr, "helenus: %v%s\n", e, startcmd.ContainerAdvice(args, e.Err))
		if startsNode && outside.IsLate(e) {
			return cli.ExitLate
		}
		return cli.ExitConfig
	}
	if strings.HasPrefix(err.Error(), "unknown command") || strings.Contains(err.Error(), "arg(s)") {
		fmt.Fprint(os.Stderr, "helenus: ", cli.UsageError{Err: err, Cmd: cmd}.Advice())
		return cli.ExitUsage
	}
	fmt.Fprintf(os.Stderr, "helenus: %v%s\n", err, startcmd.ContainerAdvice(args, err))
	return 1
}
