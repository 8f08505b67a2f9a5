package startcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/storage/vfs"
)

// serveOrRejoin runs a node until ctx ends. If the cluster has removed the node, the node starts again with an empty data folder and joins
// as a new member. The old folder is renamed and not deleted, because after nodetool removenode it may hold the last copy of a row.
func serveOrRejoin(ctx context.Context, cfg *config.Config, f *Flags, log *slog.Logger) error {
	if cfg.CommitlogDir != "" || len(cfg.MoreDataDirs) > 0 || cfg.Internode.Hints.Dir != "" || cfg.CDC.Dir != "" || cfg.SavedCachesDir != "" {
		return instance.ConfigError{Err: errors.New("--rejoin needs all files of the node in one data folder")}
	}
	if err := Serve(ctx, cfg, f, log); !errors.Is(err, metadata.ErrRemoved) {
		return err
	}
	dir, err := vfs.OS{}.Abs(cfg.DataDir)
	// Follow symbolic links, so that the new data folder is on the same disk as the old one.
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	aside := dir + ".removed-" + time.Now().UTC().Format("20060102T150405Z")
	if err == nil {
		err = os.Rename(dir, aside)
	}
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	if err != nil {
		return fmt.Errorf("the cluster has removed this node, and its folder cannot be set aside: %w", err)
	}
	log.Warn("The cluster has removed this node, so it joins as a new one. Its old folder is set aside, and may hold the only copy of some rows. "+
		metadata.LoadAdvice(aside), slog.String("folder", aside))
	f.Rejoins = true
	return Serve(ctx, cfg, f, log)
}
