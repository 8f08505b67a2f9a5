package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Operators restore a snapshot by copying files into a table's folder, either while the node runs (Refresh) or before
// it starts (adopt). The manifest lists the engine's own SSTables, including those about to be written or removed; all
// others belong to the operator. They are imported under new generation numbers, because theirs may collide with other
// tables.

// restoredMark is an empty file that an operator creates in a table's folder to confirm that missing SSTables were
// removed on purpose.
const restoredMark = "restored"

// unlisted returns the SSTables in a store's folder that do not belong to the engine.
func (tf *tableFolders) unlisted(st *store) ([]sstable.Descriptor, error) {
	found, err := findTables(tf.opts.FS, st.dir) // list the files before reading the manifest: it names every SSTable that the engine began before
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	tf.manifest.visit(st.id, func(t *tableState) {
		found = slices.DeleteFunc(found, func(d sstable.Descriptor) bool {
			_, live := t.live[d]
			return live || t.dead[d] || t.begun[d]
		})
	})
	return slices.DeleteFunc(found, func(d sstable.Descriptor) bool { // removed since then
		_, err := tf.opts.FS.Stat(path.Join(st.dir, d.File(sstable.CompData)))
		return errors.Is(err, fs.ErrNotExist)
	}), err
}

// checkNames returns an error if a store's folder has an SSTable that unlisted cannot see.
func (tf *tableFolders) checkNames(st *store) error {
	if err := sstable.CheckNames(tf.opts.FS, st.dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Refresh imports the SSTables that an operator put into the table's own folder and returns their number. After an
// error none was imported. Source: nodetool refresh.
func (e *Engine) Refresh(ctx context.Context, table schema.UUID) (int, error) {
	if e.dir == "" {
		return 0, errNoFiles
	}
	st := e.store(table)
	if st == nil {
		return 0, ErrUnknownTable
	}
	fresh, err := e.unlisted(st)
	if err == nil {
		err = e.checkNames(st)
	}
	if err != nil || len(fresh) == 0 {
		return 0, err
	}
	return e.take(ctx, st, st.dir, fresh, ImportOptions{})
}

// adopt imports the SSTables that were put into table folders before the start. It leaves those that cannot be imported
// where they are.
func (e *Engine) adopt(stats *Stats) {
	for st := range e.stores.Load().Values() {
		if st.tidy {
			continue
		}
		fresh, err := e.unlisted(st)
		if err != nil {
			stats.Left = append(stats.Left, fmt.Errorf("%s: %w", st.dir, err))
			continue
		}
		if err := e.checkNames(st); err != nil {
			stats.Left = append(stats.Left, err)
		}
		if t := st.table.Load(); len(fresh) > 0 && !e.opts.Restored && e.needsRewrite(t) {
			stats.ToRefresh = append(stats.ToRefresh, t)
			continue
		}
		var list []Written
		for _, d := range fresh {
			// Like Cassandra at its start, keep level and repair state, and do not read every byte.
			w, err := e.examine(st.table.Load(), st.dir, d, ImportOptions{KeepLevel: true, KeepRepaired: true, NoVerify: true})
			if err != nil {
				stats.Left = append(stats.Left, fmt.Errorf("%s: %w", path.Join(st.dir, d.String()), err))
				continue
			}
			list = append(list, w)
		}
		if len(list) == 0 {
			continue
		}
		if err := e.takeExamined(context.Background(), st, st.dir, list, false); err != nil {
			stats.Left = append(stats.Left, fmt.Errorf("%s: %w", st.dir, err))
			continue
		}
		for range list {
			stats.Taken = append(stats.Taken, st.table.Load())
		}
	}
}

// isTouched reports whether files of live SSTables changed after the node stopped, so an operator has replaced them
// with others of the same names. Then indexes and caches of the old ones are void. A false positive costs little.
func (tf *tableFolders) isTouched(st *store, live map[sstable.Descriptor]liveTable) bool {
	for d := range live {
		info, err := tf.opts.FS.Stat(path.Join(st.dir, d.File(sstable.CompData)))
		if err == nil && info.ModTime.After(tf.ended) {
			return true
		}
	}
	return false
}

// isBrought reports whether an SSTable, whose name the manifest lists as dead or begun, is a different one that an
// operator put there. An SSTable that was live is older than the last write of the manifest, unless the clock went
// back. One that was only begun belongs to another node if it is readable.
func (tf *tableFolders) isBrought(dir string, d sstable.Descriptor, begun bool) bool {
	info, err := tf.opts.FS.Stat(path.Join(dir, d.File(sstable.CompData)))
	if err != nil || !begun {
		return err == nil && info.ModTime.After(tf.ended) && !info.ModTime.After(time.Now())
	}
	if tf.opts.HostID == nil {
		return false
	}
	r, err := sstable.Open(tf.opts.FS, dir, d)
	if err != nil {
		return false
	}
	defer r.Close()
	host := r.Statistics().Stats.HostID
	return host == nil || *host != *tf.opts.HostID
}

// dropReplaced drops the live SSTables of a store whose files are missing because the operator put others in their
// place. It also deletes them from live. here lists the SSTables in the folder. Without a sign that this was intended
// it returns an error, because rows would be lost.
func (tf *tableFolders) dropReplaced(st *store, live map[sstable.Descriptor]liveTable, here map[sstable.Descriptor]bool, meant bool, stats *Stats) error {
	var gone []sstable.Descriptor
	others := false
	for d := range live {
		if !here[d] {
			gone = append(gone, d)
		}
	}
	for d := range here {
		_, known := live[d]
		others = others || !known
	}
	if len(gone) == 0 {
		return nil
	}
	mark := path.Join(st.dir, restoredMark)
	_, err := tf.opts.FS.Stat(mark)
	marked := err == nil
	if !others && !marked && !meant && !st.ofIndex && !tf.isSnapshot(st, here) {
		t := st.table.Load()
		return fmt.Errorf("table %s.%s: %s is missing from %s: restore it from a backup. If it was removed on purpose, "+
			"create an empty file %s there and start again: %w", t.Keyspace, t.Name, gone[0], st.dir, mark, ErrCorrupt)
	}
	var ed edit
	for _, d := range gone {
		ed = ed.remove(st.id, d).forget(st.id, d)
		delete(live, d)
		stats.Replaced = append(stats.Replaced, path.Join(st.dir, d.String()))
	}
	if st.ofIndex { // rebuilt from the rows
		ed = ed.built(st.id, false)
	}
	if err := tf.manifest.commit(ed); err != nil || !marked {
		return err
	}
	return errors.Join(tf.opts.FS.Remove(mark), tf.opts.FS.SyncDir(st.dir))
}

// skipGenerations gives the next SSTables of a restored node numbers that it has never used: the seconds since 2020.
// Backups that were made after the restored one hold other files under the next numbers, and a differential backup
// would take those for the new ones.
func (tf *tableFolders) skipGenerations(tables map[schema.UUID]bool) error {
	if !tf.opts.Restored {
		return nil
	}
	next := max(tf.latest().Sub(time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC))/time.Second, 0)
	var ed edit
	for id := range tables {
		ed = ed.generation(id, uint64(min(next, firstParcel/8*7)))
	}
	return tf.manifest.commit(ed)
}

// noteCleared reports whether the operator has emptied a store's folder together with the commit log, as ccm's clear does.
// It then tells Hooks.Losing, because the other replicas may not have been cleared.
func (e *Engine) noteCleared(st *store, emptied bool) (bool, error) {
	had := false
	e.manifest.visit(st.id, func(t *tableState) { had = len(t.live) > 0 })
	if !emptied || !had || e.opts.Restored {
		return false, nil
	}
	found, err := sstable.List(e.opts.FS, st.dir)
	if cleared := err == nil && len(found) == 0; !cleared {
		return false, nil
	}
	return true, e.losing(st, Loss{Ranges: wholeRing})
}

// isSnapshot reports whether the tables are exactly those of one of the store's snapshots.
func (tf *tableFolders) isSnapshot(st *store, tables map[sstable.Descriptor]bool) bool {
	tags, err := tf.opts.FS.List(path.Join(st.dir, snapshotsDir))
	return err == nil && len(tables) > 0 && slices.ContainsFunc(tags, func(tag string) bool {
		found, err := sstable.List(tf.opts.FS, path.Join(st.dir, snapshotsDir, tag))
		of := map[sstable.Descriptor]bool{}
		for _, d := range found {
			of[d] = true
		}
		return err == nil && maps.Equal(of, tables)
	})
}
