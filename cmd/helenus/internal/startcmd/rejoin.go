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

// serveOrRejoin runs a node until ctx ends. In two cases the node starts again with an empty data folder, and joins as a new member: if it
// has founded a second cluster that nobody has used, and with --rejoin if the cluster has removed it. The old folder is renamed and not
// deleted, because after nodetool removenode it may hold the last copy of a row.
func serveOrRejoin(ctx context.Context, cfg *config.Config, f *Flags, log *slog.Logger) error {
	spread := cfg.CommitlogDir != "" || len(cfg.MoreDataDirs) > 0 || cfg.Internode.Hints.Dir != "" || cfg.CDC.Dir != "" || cfg.SavedCachesDir != ""
	if f.rejoin && spread {
		return instance.ConfigError{Err: errors.New("--rejoin needs all files of the node in one data folder")}
	}
	ended := Serve(ctx, cfg, f, log)
	_, superfluous := errors.AsType[instance.SuperfluousError](ended)
	switch {
	case superfluous && f.Memory:
		log.Warn(joinsOtherCluster)
	case superfluous && !spread:
		aside, err := setAside(cfg.DataDir)
		if err != nil {
			return errors.Join(ended, err)
		}
		log.Warn(joinsOtherCluster+". Its old folder is set aside, and can be deleted", slog.String("folder", aside))
	case f.rejoin && errors.Is(ended, metadata.ErrRemoved):
		aside, err := setAside(cfg.DataDir)
		if err != nil {
			return fmt.Errorf("the cluster has removed this node, and its folder cannot be set aside: %w", err)
		}
		log.Warn("The cluster has removed this node, so it joins as a new one. Its old folder is set aside, and may hold the only copy of some rows. "+
			metadata.LoadAdvice(aside), slog.String("folder", aside))
	default:
		return ended
	}
	f.Rejoins = true
	return Serve(ctx, cfg, f, log)
}

const joinsOtherCluster = "This node has begun a second cluster, which nobody has used, so it joins the other one as a new node"

// setAside renames a data folder, and puts an empty one in its place. It returns the new name.
func setAside(dataDir string) (aside string, err error) {
	dir, err := vfs.OS{}.Abs(dataDir)
	// Follow symbolic links, so that the new data folder is on the same disk as the old one.
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	aside = dir + ".removed-" + time.Now().UTC().Format("20060102T150405Z")
	if err == nil {
		err = os.Rename(dir, aside)
	}
	if err == nil {
		err = os.Mkdir(dir, 0o700)
	}
	return aside, err
}
