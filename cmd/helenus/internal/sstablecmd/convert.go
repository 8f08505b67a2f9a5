package sstablecmd

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

func sstableConvertCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "convert FOLDER TARGET",
		Short: "Copy a table's snapshot into files that Cassandra reads",
		Long: "Copy the SSTables and the schema.cql of a table's snapshot into the folder TARGET, which must be new or empty.\n" +
			"The copies have LZ4Compressor in place of ColumnCompressor, and are not encrypted. FOLDER is not changed.",
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			tables, err := findTables(cmd, args[:1])
			if err != nil {
				return err
			}
			to, target := vfs.OS{}, vfs.Slashed(args[1])
			if names, _ := to.List(target); len(names) > 0 { // MkdirAll reports any other problem
				return fmt.Errorf("%s is not empty", args[1])
			}
			if err := to.MkdirAll(target); err != nil {
				return err
			}
			for _, t := range tables {
				err := t.open(func(r *sstable.Reader, _ string) error { return r.CopyForCassandra(to, target) })
				if err != nil {
					return fmt.Errorf("%s: %w\n%s is incomplete", t, err, args[1])
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s: written\n", path.Join(target, t.desc.String()))
			}
			return convertSnapshotSchema(tables[0].fs, tables[0].dir, target)
		},
	}
}

// columnOption matches the class ColumnCompressor in a table's options, as a snapshot prints them.
var columnOption = regexp.MustCompile(`(?m)^(\s*(?:AND|WITH) compression = \{.*\.)` + schema.ColumnCompressor + `'`)

// convertSnapshotSchema copies the schema.cql of a snapshot, if it has one, with a compressor that Cassandra knows.
func convertSnapshotSchema(from vfs.FS, dir, target string) error {
	const name, limit = "schema.cql", 64 << 20
	text, err := vfs.ReadFile(from, path.Join(dir, name), limit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return vfs.ReplaceFile(vfs.OS{}, path.Join(target, name), columnOption.ReplaceAll(text, []byte("${1}LZ4Compressor'")))
}
