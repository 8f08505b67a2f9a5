// Package sstablecmd implements `helenus sstable`, also under the names of Cassandra's SSTable tools.
package sstablecmd

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Command holds the tools for SSTables.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sstable",
		Short: "Inspect, load and repair SSTables",
		Long: "Inspect SSTables, versions ma to nb, oa and da. A FILE is a table's Data.db, another\nof its files, or a " +
			"folder, which stands for all tables in it.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.Usage(cmd, fmt.Errorf("say what to do"))
		},
	}
	cmd.AddCommand(sstableDumpCommand(), sstableMetaCommand(), sstableVerifyCommand(), sstableConvertCommand())
	cmd.AddCommand(partitionsCommand(), loadCommand(), scrubCommand(), splitCommand(), levelResetCommand(), repairedSetCommand(), utilCommand(),
		offlineCommand("expiredblockers", "List the SSTables that keep expired ones from being dropped", expiredBlockers))
	keyflags.Add(cmd.Commands()...)
	return cmd
}

func sstableDumpCommand() *cobra.Command {
	var o sstable.DumpOptions
	cmd := &cobra.Command{
		Use:   "dump FILE...",
		Short: "Print tables as JSON, as sstabledump does",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Now = time.Now().Unix()
			out := bufio.NewWriter(cmd.OutOrStdout())
			err := eachTable(cmd, args, func(r *sstable.Reader, _ string) error { return r.Dump(out, o) })
			return errors.Join(err, out.Flush())
		},
	}
	fs := cmd.Flags()
	fs.BoolVarP(&o.KeysOnly, "keys-only", "e", false, "print partition keys only")
	fs.StringArrayVarP(&o.Keys, "key", "k", nil, "print only this partition; may be given several times")
	fs.StringArrayVarP(&o.Except, "exclude", "x", nil, "leave this partition out; may be given several times")
	fs.BoolVarP(&o.Raw, "timestamps", "t", false, "print times as numbers")
	fs.BoolVarP(&o.Debug, "debug", "d", false, "print each row on a line, in Cassandra's internal form")
	fs.BoolVarP(&o.Lines, "lines", "l", false, "print each partition on a line")
	return cmd
}

func sstableMetaCommand() *cobra.Command {
	var grace int64
	var unit string
	cmd := &cobra.Command{
		Use:   "meta FILE...",
		Short: "Print the metadata of SSTables, as sstablemetadata does",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o := sstable.DescribeOptions{DropBefore: time.Now().Unix() - grace, Location: time.Local}
			switch strings.ToUpper(unit) {
			case "MICROSECONDS":
				o.Unit = time.Microsecond
			case "MILLISECONDS":
				o.Unit = time.Millisecond
			case "SECONDS":
				o.Unit = time.Second
			default:
				return cli.Usage(cmd, fmt.Errorf("--timestamp-unit %q is not MICROSECONDS, MILLISECONDS or SECONDS", unit))
			}
			out := bufio.NewWriter(cmd.OutOrStdout())
			err := eachTable(cmd, args, func(r *sstable.Reader, _ string) error { return r.Describe(out, o) })
			return errors.Join(err, out.Flush())
		},
	}
	cmd.Flags().Int64VarP(&grace, "gc-grace-seconds", "g", 0, "age in seconds at which tombstones can be dropped")
	cmd.Flags().StringVarP(&unit, "timestamp-unit", "t", "MICROSECONDS", "what timestamps of cells count")
	return cmd
}

func sstableVerifyCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "verify FILE...",
		Short: "Check every byte of tables; the exit code is 1 when one is damaged",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			bad := 0
			tables, err := findTables(cmd, args)
			for _, t := range tables {
				err := t.open(func(r *sstable.Reader, _ string) error { return cmp.Or(r.Verify(), r.Spoilt()) })
				if err == nil {
					fmt.Fprintf(cmd.OutOrStdout(), "%s: ok\n", t)
					continue
				}
				if crypt.IsKeyError(err) {
					return err
				}
				bad++
				fmt.Fprintf(cmd.OutOrStdout(), "%s: %v\n", t, err)
			}
			if err == nil && bad > 0 {
				err = fmt.Errorf("%d of %d tables are damaged", bad, len(tables))
			}
			return err
		},
	}
}

// tableFile is an SSTable named on the command line.
type tableFile struct {
	fs   vfs.FS
	dir  string
	desc sstable.Descriptor
}

// String returns the common path prefix of the SSTable's files.
func (t tableFile) String() string { return path.Join(t.dir, t.desc.String()) }

// open opens the SSTable, calls f with it, and closes it.
func (t tableFile) open(f func(r *sstable.Reader, dir string) error) error {
	r, err := sstable.Open(t.fs, t.dir, t.desc)
	if err != nil {
		return err
	}
	defer r.Close()
	return f(r, t.dir)
}

// eachTable calls f for each SSTable that args names. It stops at the first error, and adds the SSTable's name to that error.
func eachTable(cmd *cobra.Command, args []string, f func(r *sstable.Reader, dir string) error) error {
	tables, err := findTables(cmd, args)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := t.open(f); err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
	}
	return nil
}

// findTables returns the SSTables that the arguments name. Each argument is a file of an SSTable, or a folder of SSTables.
func findTables(cmd *cobra.Command, args []string) ([]tableFile, error) {
	fsys, err := keyflags.DecryptingFS(cmd)
	if err != nil {
		return nil, err
	}
	var out []tableFile
	for _, arg := range args {
		info, err := os.Stat(arg)
		if err != nil {
			return out, err
		}
		if !info.IsDir() {
			desc, _, err := sstable.ParseFile(filepath.Base(arg))
			if err != nil {
				return out, fmt.Errorf("%s: %w", arg, err)
			}
			out = append(out, tableFile{fsys, vfs.Slashed(filepath.Dir(arg)), desc})
			continue
		}
		if err := sstable.CheckNames(fsys, vfs.Slashed(arg)); err != nil {
			return out, err
		}
		descs, err := sstable.List(fsys, vfs.Slashed(arg))
		if err != nil {
			return out, fmt.Errorf("%s: %w", arg, err)
		}
		if len(descs) == 0 {
			return out, fmt.Errorf("%s: there are no tables in this folder", arg)
		}
		out = sliceutil.Append(out, descs, func(d sstable.Descriptor) tableFile { return tableFile{fsys, vfs.Slashed(arg), d} })
	}
	return out, nil
}
