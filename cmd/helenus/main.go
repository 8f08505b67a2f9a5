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
	"github.com/helenusdb/helenus/cmd/helenus/internal/orphans"
	"github.com/helenusdb/helenus/internal/cgroup"
)

// The program exits with exitUsage if it cannot understand its command line, and with exitConfig if it refuses its configuration. A
// supervisor should not repeat those. It should repeat after exitLate, which says that something which the settings name is not there now.
const (
	exitUsage  = 2
	exitLate   = 75
	exitConfig = 78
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
			return usageError{fmt.Errorf("a verb is missing"), cmd}
		},
	}
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return usageError{flagError(cmd, err), cmd} })
	root.AddCommand(startCommand(), cassandraCommand(), testServerCommand())
	startsNode := len(args) > 0 && (args[0] == "start" || args[0] == "cassandra" || args[0] == "test-server")
	if !startsNode { // setting up the flags of the other verbs would delay a node's start by a millisecond
		root.AddCommand(demoCommand(), benchCommand(), importCommand(), cqlshCommand(), nodetoolCommand(), sstableCommand(), metadataCommand(), settingsCommand(), versionCommand())
		root.AddCommand(backupCommand(), restoreCommand(), migrateCommand(), fqlCommand(), tokensCommand(), hashPasswordCommand(), ccmHomeCommand(), shrinkCommand())
		root.AddCommand(keygenCommand(), decryptCommand(), feedCommand(), diagnoseCommand(), schemaCommand(), unloadCommand(), bulkLoadCommand())
		root.AddCommand(updateCommand(), deleteCommand(), copyCommand(), diffCommand(), revertCommand())
	}
	arrange(root)
	if len(args) > 0 {
		defer boundClient(args[0], cgroup.MemoryLimit())()
	}
	if asksForVersion(root, args) {
		return printVersionLine()
	}
	root.SetArgs(folderNamedAsStep(longPassword(args)))
	cmd, err := root.ExecuteC()
	if err = withKeyAdvice(cmd, err); err == nil {
		return 0
	}
	if e, ok := errors.AsType[exitCode](err); ok {
		return int(e)
	}
	if e, ok := errors.AsType[usageError](err); ok {
		fmt.Fprint(os.Stderr, "helenus: ", e.advice())
		return exitUsage
	}
	if e, ok := errors.AsType[instance.ConfigError](err); ok {
		fmt.Fprintf(os.Stderr, "helenus: %v%s\n", e, containerAdvice(args, e.Err))
		if startsNode && outside.IsLate(e) {
			return exitLate
		}
		return exitConfig
	}
	if strings.HasPrefix(err.Error(), "unknown command") || strings.Contains(err.Error(), "arg(s)") {
		fmt.Fprint(os.Stderr, "helenus: ", usageError{err, cmd}.advice())
		return exitUsage
	}
	fmt.Fprintf(os.Stderr, "helenus: %v%s\n", err, containerAdvice(args, err))
	return 1
}

// exitCode is an error that ends the program without a further message.
type exitCode int

func (exitCode) Error() string { return "exit" }
