package sstablecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// toolRun is the state of one run of an offline tool, which works on a table of a stopped node.
type toolRun struct {
	*offline.Folder
	disks  *disks.Set
	chosen []manifest.Written
	out    io.Writer
}

func (o *toolRun) printf(format string, args ...any) { fmt.Fprintf(o.out, format+"\n", args...) }

func (o *toolRun) name(w manifest.Written) string {
	return o.disks.Real(o.Dir + "/" + w.Descriptor.File(sstable.CompData))
}

// offlineCommand returns a command that works on one table of a stopped node, or on some of that table's SSTables.
func offlineCommand(verb, short string, run func(context.Context, *toolRun) error) *cobra.Command {
	var f startcmd.Flags
	cmd := &cobra.Command{
		Use: verb + " (KEYSPACE TABLE | FILE...)", Short: short, Args: cobra.MinimumNArgs(1),
		Long: short + ".\n\nThe node must be stopped. FILEs are SSTables of one table in its data folder.",
	}
	cmd.Flags().StringVar(&f.ConfigFile, "config", "", "the node's cassandra.yaml")
	cmd.Flags().String("data-dir", config.Default().DataDir, "folder of the data")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		cfg, err := startcmd.FinalConfig(cmd, &f, slog.New(instance.NewLogHandler(os.Stderr)))
		if err != nil {
			return err
		}
		var files []string
		if len(args) != 2 || strings.Contains(args[0], ".") {
			files = args
			at := placeOf(filepath.Dir(files[0]))
			if args = []string{at.keyspace, at.table}; cfg.Given["data_file_directories"] == "" {
				cfg.DataDir = filepath.Dir(filepath.Dir(at.dir))
			}
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		o := &toolRun{out: cmd.OutOrStdout()}
		stored, err := keyflags.StoppedNodeFS(cmd, cfg, cfg.DataDir)
		if err != nil {
			return err
		}
		return o.with(vfs.Copying{FS: stored}, cfg, args[0], args[1], files, func() error { return run(ctx, o) })
	}
	return cmd
}

// This method locks the node's folder, opens the table, and calls the callback "run". Afterwards it closes the table and unlocks the
// folder.
func (o *toolRun) with(fsys vfs.FS, cfg *config.Config, keyspace, table string, files []string, run func() error) (err error) {
	dir, err := fsys.Abs(cfg.DataDir)
	if err != nil {
		return err
	}
	log, err := node.OpenMetadataLog(fsys, dir)
	if err != nil {
		return err
	}
	defer log.Close()
	if log.State == nil || log.State.Schema.Table(keyspace, table) == nil {
		return fmt.Errorf("the node in %s has no table %s.%s", dir, keyspace, table)
	}
	more, err := disks.Listed(fsys, dir)
	if err != nil {
		return err
	}
	for _, other := range more {
		if mark, err := format.ReadMark(fsys, other); mark == nil {
			return cmp.Or(err, fmt.Errorf("data directory %s is empty or not mounted", other))
		}
	}
	o.disks = disks.New(fsys, append([]string{dir}, more...)...)
	if o.Folder, err = offline.Open(o.disks, dir, format.ModeNamed(cfg.StorageCompatibilityMode), log.Host, log.State.Schema.Table(keyspace, table)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.Close()) }()

	live := o.Live()
	if files == nil {
		o.chosen = live
	}
	for _, name := range files {
		d, _, _ := sstable.ParseFile(filepath.Base(name))
		i := slices.IndexFunc(live, func(w manifest.Written) bool { return w.Descriptor == d })
		if folder, _ := fsys.Abs(filepath.Dir(name)); i < 0 || path.Base(folder) != path.Base(o.Dir) && !disks.IsFolder(o.disks, o.Dir, folder) {
			return fmt.Errorf("%s is no live SSTable of %s.%s", name, keyspace, table)
		}
		if !slices.Contains(o.chosen, live[i]) {
			o.chosen = append(o.chosen, live[i])
		}
	}
	return run()
}

func (o *toolRun) snapshot(before string) error {
	tag := fmt.Sprintf("pre-%s-%d", before, time.Now().UnixMilli())
	if len(o.chosen) == 0 {
		return nil
	}
	err := o.Snapshot(tag, o.chosen)
	if err == nil {
		o.printf("Pre-%s sstables snapshotted into snapshot %s", before, tag)
	}
	return err
}

func scrubCommand() *cobra.Command {
	var skip bool
	cmd := offlineCommand("scrub", "Rewrite SSTables without their damaged partitions", func(ctx context.Context, o *toolRun) error {
		err := o.snapshot("scrub")
		for i := 0; i < len(o.chosen) && err == nil; i++ {
			err = o.scrub(ctx, o.chosen[i], skip)
		}
		return err
	})
	cmd.Flags().BoolVarP(&skip, "skip-corrupted", "s", false, "also give up damaged counters and deletions, and whole SSTables that cannot be opened")
	return cmd
}

func (o *toolRun) scrub(ctx context.Context, w manifest.Written, skip bool) error {
	r, err := o.Open(w.Descriptor)
	unreadable, lost := errors.Is(err, sstable.ErrCorrupt) || errors.Is(err, fs.ErrNotExist), 0
	if err == nil {
		r.Close()
		lost, err = o.Scrub(ctx, w, skip)
	}
	switch {
	case unreadable && skip:
		o.printf("%s: removed, run nodetool repair --full: %v", o.name(w), err)
		if err := o.NoteLoss(); err != nil {
			return err
		}
		return o.Exchange(nil, w.Descriptor)
	case err != nil && !skip && (unreadable || lost > 0):
		return fmt.Errorf("%s: %w\n--skip-corrupted gives these data up", o.name(w), err)
	case err != nil:
		return fmt.Errorf("%s: %w", o.name(w), err)
	case lost > 0:
		o.printf("%s: %d damaged partitions left out, run nodetool repair --full", o.name(w), lost)
	default:
		o.printf("%s: no partition lost", o.name(w))
	}
	return nil
}

func splitCommand() *cobra.Command {
	var mib int32
	var noSnapshot bool
	cmd := offlineCommand("split", "Split large SSTables", func(ctx context.Context, o *toolRun) (err error) {
		if mib < 1 {
			return errors.New("--size must be at least 1")
		}
		o.chosen = slices.DeleteFunc(o.chosen, func(w manifest.Written) bool {
			r, err := o.Open(w.Descriptor)
			if err != nil {
				// Keep the SSTable in the list, so that Split reports the error.
				return false
			}
			defer r.Close()
			return r.DataSize() <= int64(mib)<<20
		})
		if len(o.chosen) == 0 {
			o.printf("No sstables needed splitting.")
		} else if !noSnapshot {
			err = o.snapshot("split")
		}
		for i := 0; i < len(o.chosen) && err == nil; i++ {
			var parts int
			if parts, err = o.Split(ctx, o.chosen[i], int64(mib)<<20); err == nil {
				o.printf("%s: split into %d", o.name(o.chosen[i]), parts)
			}
		}
		return err
	})
	cmd.Flags().Int32VarP(&mib, "size", "s", 50, "size of the parts in MiB")
	cmd.Flags().BoolVar(&noSnapshot, "no-snapshot", false, "take no snapshot first")
	return cmd
}

func levelResetCommand() *cobra.Command {
	var really bool
	cmd := offlineCommand("levelreset", "Move SSTables to level 0", func(_ context.Context, o *toolRun) error {
		if !really {
			return errors.New("leveled compaction will rewrite all of these SSTables: confirm with --really-reset")
		}
		for i, w := range o.chosen {
			if o.chosen[i].Level = 0; w.Level == 0 {
				o.printf("Skipped %s since it is already on level 0", o.name(w))
			} else {
				o.printf("Changing level from %d to 0 on %s", w.Level, o.name(w))
			}
		}
		return o.Exchange(o.chosen)
	})
	cmd.Flags().BoolVar(&really, "really-reset", false, "confirm")
	return cmd
}

func repairedSetCommand() *cobra.Command {
	var really, repaired, unrepaired bool
	cmd := offlineCommand("repairedset", "Mark SSTables as repaired or unrepaired", func(_ context.Context, o *toolRun) error {
		if !really || repaired == unrepaired {
			return errors.New("give --really-set, and either --is-repaired or --is-unrepaired")
		}
		for i, w := range o.chosen {
			if o.chosen[i].RepairedAt = 0; repaired {
				o.chosen[i].RepairedAt = cmp.Or(w.RepairedAt, time.Now().UnixMilli())
			}
		}
		return o.Exchange(o.chosen)
	})
	cmd.Flags().BoolVar(&really, "really-set", false, "confirm")
	cmd.Flags().BoolVar(&repaired, "is-repaired", false, "all replicas have these data; if that is wrong, deleted rows can return")
	cmd.Flags().BoolVar(&unrepaired, "is-unrepaired", false, "the next repair has to compare these data")
	return cmd
}

func utilCommand() *cobra.Command {
	var kind string
	var cleanup bool
	cmd := offlineCommand("util", "List the files of a table", func(_ context.Context, o *toolRun) error {
		if cleanup {
			o.printf("Cleaning up...")
			return o.Exchange(nil)
		}
		final := sliceutil.Append(nil, o.chosen, func(w manifest.Written) sstable.Descriptor { return w.Descriptor })
		list, ok := map[string][]sstable.Descriptor{"final": final, "tmp": o.Obsolete(), "all": slices.Concat(final, o.Obsolete())}[strings.ToLower(kind)]
		if !ok {
			return fmt.Errorf("--type is all, final or tmp, not %q", kind)
		}
		o.printf("Listing files...")
		for _, d := range list {
			files, err := o.Files(d)
			if err != nil {
				return err
			}
			for _, name := range files {
				o.printf("%s", o.disks.Real(name))
			}
		}
		return nil
	})
	cmd.Flags().StringVarP(&kind, "type", "t", "all", "all, final (live) or tmp (replaced or unfinished)")
	cmd.Flags().BoolVarP(&cleanup, "cleanup", "c", false, "delete the replaced and unfinished ones")
	return cmd
}

// expiredBlockers prints the SSTables that keep a fully expired SSTable from being dropped. Such a blocker is not fully expired itself,
// and its oldest timestamp is at most the expired SSTable's newest timestamp. Source: org.apache.cassandra.tools.SSTableExpiredBlockers.
func expiredBlockers(_ context.Context, o *toolRun) error {
	stats := make([]*sstable.Stats, len(o.chosen))
	for i, w := range o.chosen {
		r, err := o.Open(w.Descriptor)
		if err != nil {
			return err
		}
		stats[i] = &r.Statistics().Stats
		r.Close()
	}
	describe := func(i int) string {
		return fmt.Sprintf("[%s (minTS = %d, maxTS = %d, maxLDT = %d)], ", o.name(o.chosen[i]), stats[i].MinTimestamp, stats[i].MaxTimestamp, stats[i].MaxLocal)
	}
	before := time.Now().Unix() - int64(o.Table.Options.GCGraceSeconds)
	for i, blocker := range stats {
		var blocked []string
		for j, s := range stats {
			if s.MaxLocal < before && blocker.MaxLocal >= before && blocker.MinTimestamp <= s.MaxTimestamp {
				blocked = append(blocked, describe(j))
			}
		}
		if len(blocked) > 0 {
			o.printf("%s blocks %d expired sstables from getting dropped: %s\n", describe(i), len(blocked), strings.Join(blocked, ""))
		}
	}
	return nil
}
