package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
)

// usageError is the error for a command line that was not understood. cmd is the command whose usage applies.
type usageError struct {
	error
	cmd *cobra.Command
}

// advice returns the text of the error, followed by help. For a command with subcommands, the help is the usage text that lists them. For
// any other command, it is a hint to call --help.
func (e usageError) advice() string {
	if e.cmd.HasAvailableSubCommands() {
		return fmt.Sprintf("%v\n\n%s", e.error, e.cmd.UsageString())
	}
	return fmt.Sprintf("%v\nSee '%s --help'.\n", e.error, e.cmd.CommandPath())
}

// The map "wanted" leads from the name of a flag's type to a description of the values that the flag accepts.
var wanted = map[string]string{
	"int": "a whole number", "int64": "a whole number", "uint": "a whole number from 0", "uint64": "a whole number from 0", "float64": "a number",
	"bool": "true or false", "duration": "a duration such as 10s or 500ms",
}

// flagError rewords an error of the flag parser so that a user can understand it.
func flagError(cmd *cobra.Command, err error) error {
	if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return fmt.Errorf("--%s: %w", e.GetFlag().Name, valueError(e))
	}
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		name := strings.ReplaceAll(e.GetSpecifiedName(), "-", "_")
		if cmd.Name() == "start" && config.Honoured(name) {
			return fmt.Errorf("%w: %s is set in the file of --config, or as %s%s", err, name, envPrefix, strings.ToUpper(name))
		}
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		if near := cql.Nearest(e.GetSpecifiedName(), names); near != "" && e.GetSpecifiedShortnames() == "" {
			return fmt.Errorf("%w; did you mean --%s?", err, near)
		}
	}
	return err
}

// valueError says what a flag takes, and what it was given.
func valueError(e *pflag.InvalidValueError) error {
	if want := wanted[e.GetFlag().Value.Type()]; want != "" {
		return fmt.Errorf("expected %s, not %q", want, e.GetValue())
	}
	return e.Unwrap()
}

// endings returns the signals that cause a clean shutdown. They include SIGHUP, unless nohup made the process ignore
// it.
func endings() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}
