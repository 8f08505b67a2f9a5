// Package cli has what all commands of the program share: their exit codes, the errors of a command line, and common flags.
package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
)

// UsageError is the error for a command line that was not understood. Cmd is the command whose usage applies.
type UsageError struct {
	Err error
	Cmd *cobra.Command
}

// Error implements error.
func (e UsageError) Error() string { return e.Err.Error() }

// Usage returns the UsageError of a command.
func Usage(cmd *cobra.Command, err error) error { return UsageError{err, cmd} }

// Advice returns the text of the error, followed by help. For a command with subcommands, the help is the usage text that lists them. For
// any other command, it is a hint to call --help.
func (e UsageError) Advice() string {
	if e.Cmd.HasAvailableSubCommands() {
		return fmt.Sprintf("%v\n\n%s", e.Err, e.Cmd.UsageString())
	}
	return fmt.Sprintf("%v\nSee '%s --help'.\n", e.Err, e.Cmd.CommandPath())
}

// WantedValues leads from the name of a flag's type to a description of the values that the flag accepts.
var WantedValues = map[string]string{
	"int": "a whole number", "int64": "a whole number", "uint": "a whole number from 0", "uint64": "a whole number from 0", "float64": "a number",
	"bool": "true or false", "duration": "a duration such as 10s or 500ms",
}

// FlagError rewords an error of the flag parser so that a user can understand it.
func FlagError(cmd *cobra.Command, err error) error {
	if e, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return fmt.Errorf("--%s: %w", e.GetFlag().Name, ValueError(e))
	}
	if e, ok := errors.AsType[*pflag.NotExistError](err); ok {
		name := strings.ReplaceAll(e.GetSpecifiedName(), "-", "_")
		if cmd.Name() == "start" && config.Honoured(name) {
			return fmt.Errorf("%w: %s is set in the file of --config, or as %s%s", err, name, EnvPrefix, strings.ToUpper(name))
		}
		var names []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
		if near := cql.Nearest(e.GetSpecifiedName(), names); near != "" && e.GetSpecifiedShortnames() == "" {
			return fmt.Errorf("%w; did you mean --%s?", err, near)
		}
	}
	return err
}

// ValueError says what a flag takes, and what it was given.
func ValueError(e *pflag.InvalidValueError) error {
	if want := WantedValues[e.GetFlag().Value.Type()]; want != "" {
		return fmt.Errorf("expected %s, not %q", want, e.GetValue())
	}
	return e.Unwrap()
}
