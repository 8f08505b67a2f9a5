package storage

import (
	"errors"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql/invariant"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// tableFolders keeps the files in the folders of tables in step with the manifest: it names new SSTables, and tells
// which files are live, left over, or an operator's.
type tableFolders struct {
	*environment
	manifest *manifest // nil in memory
	ended    time.Time // last write of the manifest before this start
	runs     runJournal
}

// makeDir creates the folder of a store's files.
func (tf *tableFolders) makeDir(st *store) error {
	if st.made.Load() {
		return nil
	}
	fsys := tf.opts.FS
	if err := fsys.MkdirAll(st.dir); err != nil {
		return err
	}
	var above []string
	for d := st.dir; d != tf.dir; {
		d = path.Dir(d)
		above = append(above, d)
	}
	if err := vfs.SyncDirs(fsys, above...); err != nil {
		return err
	}
	st.made.Store(true)
	return nil
}

// descriptor returns an unused name for a new SSTable. If a crash leaves files of that name before the table is live,
// the next start removes them.
func (tf *tableFolders) descriptor(st *store) sstable.Descriptor {
	return tf.reserve(st, sstable.Descriptor{Version: "nb", Format: "big"})
}

// reserve returns like with an unused generation number. It skips numbers whose files a user has put into the folder.
func (tf *tableFolders) reserve(st *store, like sstable.Descriptor) sstable.Descriptor {
	for {
		like.ID = strconv.FormatUint(tf.manifest.next(st.id), 10)
		if _, err := tf.opts.FS.Stat(path.Join(st.dir, like.File(sstable.CompData))); err != nil {
			break
		}
	}
	tf.report(tf.manifest.commit(edit(nil).begun(st.id, like)), "manifest") // otherwise a start would take its files for a user's
	return like
}

// abandon releases the name of an SSTable whose files were removed. If their removal may not be durable, the next start
// removes them again.
func (tf *tableFolders) abandon(st *store, d sstable.Descriptor) {
	if tf.opts.FS.SyncDir(st.dir) == nil {
		tf.manifest.forget(st.id, d)
	}
}

// linkTable hard-links the files of an SSTable under a new name. It writes TOC.txt and Checksums.db if they are missing or
// unusable.
func (tf *tableFolders) linkTable(dir, from string, old, d sstable.Descriptor) error {
	fsys := tf.opts.FS
	components, err := sstable.Components(fsys, from, old)
	if err != nil {
		return err
	}
	for _, c := range components {
		if err := fsys.Link(path.Join(from, old.File(c)), path.Join(dir, d.File(c))); err != nil {
			return err
		}
	}
	if err := sstable.AddChecksums(fsys, dir, d); err != nil {
		return err
	}
	if !slices.Contains(components, sstable.CompTOC) {
		if err := sstable.WriteTOC(fsys, dir, d, components); err != nil {
			return err
		}
	}
	return fsys.SyncDir(dir)
}

// removeUnused removes SSTables that never became live.
func (tf *tableFolders) removeUnused(st *store, list []Written) (err error) {
	for _, w := range list {
		one := removeTable(tf.opts.FS, st.dir, w.Descriptor)
		if one == nil {
			tf.manifest.forget(st.id, w.Descriptor)
		}
		err = errors.Join(err, one)
	}
	return err
}

// void extends an edit by the removal of all live SSTables of a table.
func (tf *tableFolders) void(to edit, id schema.UUID) edit {
	tf.manifest.visit(id, func(s *tableState) {
		for d := range s.live {
			to = to.remove(id, d)
		}
	})
	return to
}

// awaitManifest returns when a manifest edit that failed has become durable after all, or when the engine closes. The edit is
// already in effect in memory. The next start may find it made or not, and has the files for both.
func (tf *tableFolders) awaitManifest(err error) {
	for delay := retryDelay; err != nil && !tf.stopped(); delay = min(2*delay, maxRetryDelay) {
		tf.report(err, "manifest")
		select {
		case <-tf.stop:
		case <-time.After(delay):
		}
		err = tf.manifest.sync()
	}
}

// checkLive checks that the next start would find the SSTables that a store reads. The caller holds st.publishing.
func (tf *tableFolders) checkLive(st *store) {
	if !invariant.Enabled {
		return
	}
	for _, t := range st.state.Load().tables {
		invariant.Check(tf.manifest.isLive(st.id, t.Descriptor()), "%s/%v is read, but the manifest lacks it", st.dir, t.Descriptor())
	}
}
