package image

import (
	"log/slog"
	"os"
	"path"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/volume"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Folder is what a node's data folder says before the start.
type Folder struct {
	// founder is the image that has founded the node, or is about to. It is "" for a node of a version before 0.4.0.
	founder Kind
	saved   node.Identity
}

// FindData sets the data folder of an image's node, once all sources of settings are applied. Unless the node must keep all its files
// together, a volume at Cassandra's place for the commit log counts as a setting. The last parameter is the result of Kind.Strangers.
func (v *Variables) FindData(inMemory, together bool, strangers []string) (Folder, error) {
	v.chooseData()
	if v.kind == "" || inMemory {
		return Folder{founder: v.kind}, nil
	}
	s := volume.Search{Dir: vfs.Slashed(v.cfg.DataDir), Fixed: v.overridden["data_file_directories"], More: namedVolumes(), Strangers: strangers}
	dir, warnings, err := volume.Find(s)
	if err != nil {
		return Folder{}, err
	}
	v.cfg.DataDir, v.warnings = dir, append(v.warnings, warnings...)
	if volume.IsLink(v.cfg.CommitlogDir, path.Clean(dir)) {
		v.cfg.CommitlogDir = ""
	} else if v.cfg.CommitlogDir == "" && !together {
		v.cfg.CommitlogDir = volume.ChosenLog(path.Clean(dir))
	}
	return Folder{Kind(volume.Founder(dir, string(v.kind))), node.SavedIdentity(vfs.OS{}, dir)}, nil
}

// namedVolumes returns the folders for data that Bitnami's variables name. The official image ignores them, but another tag may have obeyed them.
func namedVolumes() (list []string) {
	for name, below := range map[string]string{"DATA_DIR": "", "VOLUME_DIR": "/data"} {
		if dir := os.Getenv(Prefix + name); dir != "" {
			list = append(list, dir+below)
		}
	}
	return list
}

// chooseData decides between the data folder of cassandra.yaml and that of CASSANDRA_DATA_DIR. The first case that applies wins.
func (v *Variables) chooseData() {
	if !v.traits.ObeysBitnami {
		return
	}
	given := v.get("DATA_DIR")
	switch dir := path.Join(given, "data"); {
	case given == "" || v.overridden["data_file_directories"]:
	case volume.IsUsed(CassandraHome+"/data") && !vfs.Same(vfs.OS{}, given, CassandraHome):
		v.warn(given + " is not used, because " + CassandraHome + " has data")
	case !ViaEntryPoint() && volume.IsUsed(v.cfg.DataDir): // a user's own entry point may mean something else by that variable
	case v.mountedFile && v.cfg.IsSet("data_file_directories") && !volume.IsUsed(dir):
	default:
		v.set("DATA_DIR", "data_file_directories", dir)
	}
}

// LeaveFolder is called when the node has closed its data folder.
func (k Kind) LeaveFolder(cfg *config.Config, o *instance.Options) {
	if !o.Memory && k != "" {
		volume.UnlinkLog(path.Clean(vfs.Slashed(cfg.DataDir)))
	}
}

// PrepareFolder makes the data folder ready for the start of a node, and adds to o what the folder needs. The caller calls the result once
// the node has opened the folder.
func (k Kind) PrepareFolder(cfg *config.Config, o *instance.Options, log *slog.Logger) (opened func(), err error) {
	if o.Memory || k == "" {
		return func() {}, nil
	}
	dir := path.Clean(vfs.Slashed(cfg.DataDir))
	s := volume.Start{
		Dir: dir, Image: string(k), Shared: Kind(volume.Founder(dir, string(k))).Traits().sharesFiles,
		LogInside: cfg.CommitlogDir == "", Log: log,
	}
	if s.Shared {
		o.Disk = func(fsys vfs.FS) vfs.FS { return volume.Share(fsys, append([]string{dir}, cfg.MoreDataDirs...)...) }
	}
	return s.Prepare()
}
