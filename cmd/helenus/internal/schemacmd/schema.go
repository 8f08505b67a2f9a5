// Package schemacmd is the command line of `helenus schema`, whose work the package schemaconvert does.
package schemacmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/schemaconvert"
	"github.com/helenusdb/helenus/internal/textfile"
)

// maxSchemaBytes limits the input of helenus schema convert, which is read as a whole.
const maxSchemaBytes = 32 << 20

// Command returns the command `helenus schema`.
func Command() *cobra.Command {
	var replicas map[string]int
	var skip bool
	convert := &cobra.Command{
		Use: "convert [FILE]", Short: "Turn the DESCRIBE output of another server into statements that run", Args: cobra.MaximumNArgs(1),
		Long: "Turn the DESCRIBE output of ScyllaDB, DSE, Amazon Keyspaces or Cassandra 2.1 to 4.1 into statements that run. Without a\n" +
			"FILE, standard input is read. The statements go to standard output, and the list of changes to standard error. If more\n" +
			"than tuning is lost, no statement is printed unless --skip-unsupported is given.",
	}
	convert.Flags().StringToIntVar(&replicas, "replication", nil, "replicas of the keyspaces, DC=N,... (default: as in the file)")
	convert.Flags().BoolVar(&skip, "skip-unsupported", false, "leave out what cannot be carried over")
	convert.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cli.CheckReplication(replicas); err != nil {
			return cli.Usage(cmd, err)
		}
		text, err := readSchemaText(cmd.InOrStdin(), args)
		if err != nil {
			return err
		}
		converted, changes, err := schemaconvert.Convert(string(text), replicas)
		if err != nil {
			return err
		}
		lost := false
		for _, c := range changes {
			label := "changed"
			if c.Lost {
				label, lost = "unsupported", true
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: line %d, %s: %s\n", label, c.Line, c.Object, c.Text)
		}
		if lost && !skip {
			return errors.New("the schema has unsupported parts, so no statement was printed. --skip-unsupported leaves them out")
		}
		_, err = io.WriteString(cmd.OutOrStdout(), converted)
		return err
	}
	cmd := &cobra.Command{Use: "schema", Short: "Convert the schema of ScyllaDB, DSE, Amazon Keyspaces or an older Cassandra"}
	cmd.AddCommand(convert)
	return cmd
}

// readSchemaText reads the file that the arguments name, or else the reader "in".
func readSchemaText(in io.Reader, args []string) ([]byte, error) {
	if len(args) > 0 && args[0] != "-" {
		f, err := os.Open(args[0])
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	text, err := io.ReadAll(io.LimitReader(in, maxSchemaBytes+1))
	if err != nil || len(text) > maxSchemaBytes {
		return nil, cmp.Or(err, errors.New("the schema is larger than 32 MiB: convert one keyspace at a time"))
	}
	if text, err = textfile.Decode(text); err == nil && !utf8.Valid(text) {
		err = errors.New("the schema is not UTF-8: save the file as UTF-8")
	}
	return text, err
}
