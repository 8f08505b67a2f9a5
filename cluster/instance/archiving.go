package instance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/vfs"
)

// maxOutput limits how many bytes of a failed command's output go into the error message.
const maxOutput = 1 << 10

// runCommand runs a program after substituting placeholders in its arguments. The parameter "names" holds pairs of a placeholder and its
// value. If the program fails, the error includes the start of the program's output.
func runCommand(ctx context.Context, command []string, names ...string) error {
	args := make([]string, len(command))
	r := strings.NewReplacer(names...)
	for i, arg := range command {
		args[i] = r.Replace(arg)
	}
	out, err := exec.CommandContext(ctx, args[0], args[1:]...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", redact.Foreign(strings.Join(args, " ")), err, redact.Foreign(string(bytes.TrimSpace(out[:min(len(out), maxOutput)]))))
	}
	return nil
}

// archiver returns the function that runs archive_command on a commit log segment, or nil if there is no command.
func archiver(a *config.Archiving) func(ctx context.Context, path, name string) error {
	if len(a.Archive) == 0 {
		return nil
	}
	return func(ctx context.Context, path, name string) error {
		full, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		return runCommand(ctx, a.Archive, "%path", full, "%name", name)
	}
}

// rewinder returns the value for node.Options.Rewind, or nil if nothing is to be restored.
func rewinder(ctx context.Context, cfg *config.Config) node.Rewinder {
	a := &cfg.Archiving
	if len(a.RestoreDirs) == 0 {
		return nil
	}
	return archiveRewinder{ctx, a, archivedFiles(ctx, a, filepath.Join(cfg.DataDir, fetchedDir))}
}

// archiveRewinder implements node.Rewinder by the settings in commitlog_archiving.properties.
type archiveRewinder struct {
	ctx      context.Context //nolint:containedctx // it is that of the node's start
	settings *config.Archiving
	segments iter.Seq2[string, error]
}

func (r archiveRewinder) Rewind(e *storage.Engine, events archive.Events) error {
	return e.Rewind(r.ctx, archive.Point{Until: r.settings.Until, Time: r.settings.Time()}, events, r.segments)
}

// CheckSnapshot refuses a snapshot from which the archive does not lead to the point in time.
func (r archiveRewinder) CheckSnapshot(fsys vfs.FS, snapshot *archive.Position) error {
	switch taken := time.UnixMicro(snapshot.Time).UTC().Format(time.RFC3339Nano); {
	case r.settings.DespiteGaps:
	case snapshot.Time > r.settings.Time():
		return fmt.Errorf("the snapshot was taken at %s, after restore_point_in_time, so it may have later writes. Put back an older snapshot, "+
			"or choose a later time. To keep the later writes, set restore_despite_gaps=true. Nothing was changed", taken)
	case archive.BeginsLate(fsys, snapshot, r.segments):
		return fmt.Errorf("the archive lacks the writes that follow the snapshot of %s. Put back a later snapshot, or the older segments. "+
			"If those writes may be lost, set restore_despite_gaps=true. Nothing was changed", taken)
	}
	return nil
}

// fetchedDir is the folder, in the data folder, into which restore_command copies a segment.
const fetchedDir = "restoring"

// restoreArchive replays the archived commit log segments in restore_directories. It runs before clients are accepted.
func restoreArchive(ctx context.Context, cfg *config.Config, node *node.Node, log *slog.Logger) error {
	a := &cfg.Archiving
	if len(a.RestoreDirs) == 0 {
		return nil
	}
	log.Info("Restoring archived segments of the commit log", slog.Any("directories", a.RestoreDirs))
	s, err := node.Tables.RestoreLog(ctx, archive.Point{Until: a.Until, Time: a.Time()}, archivedFiles(ctx, a, filepath.Join(cfg.DataDir, fetchedDir)))
	if damage, ok := errors.AsType[*archive.DamageError](err); ok {
		advice := "The archive has no write before the damage"
		if damage.Restorable > 0 {
			advice = "The last time that can be restored is restore_point_in_time=" + a.PointOf(damage.Restorable)
		}
		if damage.Missing {
			advice += "; if those writes are in the snapshot or may be lost, set restore_despite_gaps=true"
		}
		err = fmt.Errorf("%w. No segment was applied. %s", err, advice)
	}
	if lack, ok := errors.AsType[*archive.SchemaError](err); ok {
		err = fmt.Errorf("%w. No segment was applied. Start once without restore_directories, repeat the later changes of the schema in their "+
			"order, with CREATE TABLE ... WITH ID, and restore then. The last time that can be restored as it is, is restore_point_in_time=%s. "+
			"If those writes may be lost, set restore_despite_gaps=true", err, a.PointOf(lack.Restorable))
	}
	if err != nil {
		return fmt.Errorf("restore of archived segments: %w", err)
	}
	log.Info("Restored archived segments of the commit log", slog.Int("segments", s.Segments), slog.Int("mutations", s.Mutations),
		slog.Int("later", s.Later), slog.Int("unknown_table", s.Unknown), slog.Int("earlier", s.Earlier), slog.Int("abandoned", s.Abandoned))
	if s.Skipped > 0 {
		log.Warn("Some archived segments were restored to this time before: take restore_directories out of commitlog_archiving.properties",
			slog.Int("segments", s.Skipped))
	}
	return nil
}

// archivedFiles yields the path of each file in restore_directories. If a restore_command is set, that command first copies each file into
// the folder "to". The path of the copy is then yielded instead.
func archivedFiles(ctx context.Context, a *config.Archiving, to string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for _, dir := range a.RestoreDirs {
			entries, err := os.ReadDir(dir)
			if err != nil {
				yield("", err)
				return
			}
			for _, entry := range entries {
				if entry.IsDir() || vfs.IsClutter(entry.Name()) {
					continue
				}
				if name := filepath.Join(dir, entry.Name()); !fetched(ctx, a, name, to, yield) {
					return
				}
			}
		}
	}
}

// This function yields the path of one archived file, and reports whether the iteration should continue. If a restore_command is set, that
// command first copies the file into the folder "to". The function then yields the path of the copy, and removes the copy afterwards.
func fetched(ctx context.Context, a *config.Archiving, name, to string, yield func(string, error) bool) bool {
	if len(a.Restore) == 0 {
		return yield(name, nil)
	}
	err := os.MkdirAll(to, 0o700)
	at := filepath.Join(to, filepath.Base(name))
	if err == nil {
		err = runCommand(ctx, a.Restore, "%from", name, "%to", at)
	}
	more := yield(at, err)
	if err := os.RemoveAll(to); err != nil && more {
		return yield("", err)
	}
	return more && !errors.Is(err, context.Canceled)
}
