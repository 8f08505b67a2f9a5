package cluster

import (
	"fmt"
	"log/slog"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// ResolvePaths gives each folder of the options its absolute and clean name, so that all parts of the node spell it alike.
// It refuses data directories that overlap. Open calls it, and so does a caller that needs the names earlier.
func (o *Options) ResolvePaths() (err error) {
	if o.Dir == "" {
		return nil
	}
	o.Disks.More = slices.Clone(o.Disks.More) // the caller keeps its own values
	dirs := []*string{&o.Dir, &o.Storage.CommitLogDir, &o.Storage.SavedCaches.Dir}
	for i := range o.Disks.More {
		dirs = append(dirs, &o.Disks.More[i])
	}
	if o.Storage.CDC != nil {
		o.Storage.CDC = new(*o.Storage.CDC)
		dirs = append(dirs, &o.Storage.CDC.Dir)
	}
	if o.Peers != nil {
		dirs = append(dirs, &o.Peers.Hints.Dir)
	}
	for _, dir := range dirs {
		if *dir == "" {
			continue
		}
		if *dir, err = o.FS.Abs(*dir); err != nil {
			return err
		}
	}
	data := append([]string{o.Dir}, o.Disks.More...)
	for i, dir := range data {
		for _, other := range data[:i] {
			if vfs.Contains(o.FS, dir, other) || vfs.Contains(o.FS, other, dir) {
				return fmt.Errorf("data_file_directories: the folders overlap: %s and %s", other, dir)
			}
		}
	}
	return nil
}

// probe tries what the node needs from the file system of one of its folders, if the options ask for that.
func (d *dataDisks) probe(dir string, hasSSTables bool) error {
	if !d.opts.Disks.Probe {
		return nil
	}
	links, err := vfs.Probe(d.plain, dir)
	if err != nil {
		return fmt.Errorf("%w. Give the node a folder on another file system", err)
	}
	if !links && hasSSTables {
		d.opts.Log.Warn("The file system has no hard links, so snapshots, backups, imports, TRUNCATE and DROP copy their files, which takes time and room",
			slog.String("folder", dir))
	}
	return nil
}

// importSource returns the name under which the engine knows a folder that an operator has spelt. A folder within a data
// directory gets its name in the first one, so that an import takes the parts of a snapshot in all of them.
func (d *dataDisks) importSource(dir string) (string, error) {
	dir, err := d.plain.Abs(dir)
	if err != nil {
		return "", err
	}
	for _, above := range vfs.Lineage(dir) {
		for _, data := range d.Dirs() {
			if vfs.Same(d.plain, above, data) {
				return d.Logical(path.Join(data, strings.TrimPrefix(dir, above))), nil
			}
		}
	}
	return dir, nil
}
