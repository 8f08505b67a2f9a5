package undo

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
)

// sstableAt identifies an SSTable by the folder of its table.
type sstableAt struct {
	dir string
	sstable.Descriptor
}

// segment is a kept segment of the commit log. It has the records from "first" to "last", and takes "bytes" on the disk.
type segment struct {
	first, last uint64
	bytes       int64
}

const segmentForm = "commitlog-%016x-%016x.log"

func (s segment) name() string { return fmt.Sprintf(segmentForm, s.first, s.last) }

// neededLocked reports whether a chapter needs an SSTable.
func (k *Keeper) neededLocked(at sstableAt) bool {
	_, id, ok := folder.ParseTableDir(path.Base(at.dir))
	return ok && slices.ContainsFunc(k.chapters, func(c *chapter) bool { return c.sstables[sstableOf{id, at.Descriptor}] })
}

// Knows implements folder.History.
func (k *Keeper) Knows(dir string, d sstable.Descriptor) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, kept := k.sstables[sstableAt{dir, d}]
	return kept || k.neededLocked(sstableAt{dir, d})
}

// KeepSSTables implements folder.History.
func (k *Keeper) KeepSSTables(dir string, tables []sstable.Descriptor) {
	k.mu.Lock()
	tables = slices.DeleteFunc(slices.Clone(tables), func(d sstable.Descriptor) bool { return !k.neededLocked(sstableAt{dir, d}) })
	k.mu.Unlock()
	if len(tables) == 0 {
		return
	}
	sub := path.Join(dir, folder.UndoDir)
	defer k.host.Root.Use(sub)()
	names, err := k.fs.List(dir)
	if err == nil {
		err = k.makeFolder(sub)
	}
	for _, name := range names {
		// A copy has no indexes, so it does not need their file.
		if d, component, bad := sstable.ParseFile(name); bad == nil && err == nil && component != sstable.CompAttached && slices.Contains(tables, d) {
			err = k.link(path.Join(dir, name), path.Join(sub, name))
		}
	}
	k.report(errors.Join(err, k.fs.SyncDir(sub), k.findIn(dir, tables)))
}

// link links a file. A link that exists is from an attempt that a crash or an error has interrupted.
func (k *Keeper) link(from, to string) error {
	if err := k.fs.Link(from, to); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// findSSTables takes account of the kept SSTables of all tables, also of dropped ones.
func (k *Keeper) findSSTables() error {
	var failed error
	err := folder.EachTableDir(k.fs, k.host.Root.Dir, func(_, _ string, _ schema.UUID, dir string) error {
		if err := k.findIn(dir, nil); !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
		return nil
	})
	return errors.Join(failed, err)
}

// findIn takes account of the given kept SSTables of a table's folder, or of all if "only" is nil.
func (k *Keeper) findIn(dir string, only []sstable.Descriptor) error {
	sub := path.Join(dir, folder.UndoDir)
	names, err := k.fs.List(sub)
	sizes := map[sstableAt]int64{}
	for _, name := range names {
		if d, _, bad := sstable.ParseFile(name); bad == nil && (only == nil || slices.Contains(only, d)) {
			info, _ := k.fs.Stat(path.Join(sub, name)) // a file that is gone has no size
			sizes[sstableAt{dir, d}] += info.Size
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for at, size := range sizes {
		k.tableBytes.Add(size - k.sstables[at])
		k.sstables[at] = size
		k.unswept = k.unswept || !k.neededLocked(at)
	}
	return err
}

// KeepSegment is the callback for commitlog.Log.OnRelease.
func (k *Keeper) KeepSegment(name string, first, last uint64) {
	k.mu.Lock()
	i := k.segmentAtLocked(first)
	paused, kept := k.paused, i < len(k.segments) && k.segments[i].first == first
	k.mu.Unlock()
	if paused || kept || first > last {
		return
	}
	s := segment{first: first, last: last}
	err := k.makeFolder(k.dir)
	if err == nil {
		err = k.link(name, path.Join(k.dir, s.name()))
	}
	if err == nil {
		k.addSegment(s)
		err = k.fs.SyncDir(k.dir)
	}
	k.report(err)
}

// findSegments takes account of the kept segments among the files of Keeper.dir.
func (k *Keeper) findSegments(names []string) {
	for _, name := range names {
		var s segment
		if _, err := fmt.Sscanf(name, segmentForm, &s.first, &s.last); err == nil && name == s.name() {
			k.addSegment(s)
		}
	}
}

func (k *Keeper) addSegment(s segment) {
	info, _ := k.fs.Stat(path.Join(k.dir, s.name())) // a file that is gone has no size
	s.bytes = info.Size
	k.mu.Lock()
	defer k.mu.Unlock()
	k.segments = slices.Insert(k.segments, k.segmentAtLocked(s.last), s)
	k.logBytes.Add(s.bytes)
	k.unswept = k.unswept || s.last < k.firstNeededLocked()
	if k.open != nil {
		k.open.logged += s.bytes
	}
}

// firstNeededLocked returns the number of the oldest log record that must be kept.
func (k *Keeper) firstNeededLocked() uint64 {
	if len(k.chapters) == 0 && !k.paused { // the first mark may be under way
		return 0
	}
	first := uint64(math.MaxUint64)
	for _, c := range k.chapters {
		first = min(first, c.need)
	}
	return first
}

// sweep deletes the kept files that no chapter needs. After an error, the next call tries again.
func (k *Keeper) sweep() (err error) {
	tables, segments := k.unneeded()
	for _, s := range segments {
		failed := k.remove(path.Join(k.dir, s.name()))
		if err = errors.Join(err, failed); failed == nil {
			k.mu.Lock()
			k.segments = slices.DeleteFunc(k.segments, func(x segment) bool { return x == s })
			k.logBytes.Add(-s.bytes)
			k.mu.Unlock()
		}
	}
	for dir, list := range tables {
		err = errors.Join(err, k.removeSSTables(dir, list))
	}
	if err != nil {
		k.mu.Lock()
		k.unswept = true
		k.mu.Unlock()
	}
	return err
}

// unneeded returns the kept files that no chapter needs. The SSTables are grouped by the folders of their tables.
func (k *Keeper) unneeded() (tables map[string][]sstable.Descriptor, segments []segment) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.unswept {
		return nil, nil
	}
	k.unswept, tables = false, map[string][]sstable.Descriptor{}
	for at := range k.sstables {
		if !k.neededLocked(at) {
			tables[at.dir] = append(tables[at.dir], at.Descriptor)
		}
	}
	first := k.firstNeededLocked()
	return tables, slices.DeleteFunc(slices.Clone(k.segments), func(s segment) bool { return s.last >= first })
}

func (k *Keeper) removeSSTables(dir string, list []sstable.Descriptor) error {
	sub := path.Join(dir, folder.UndoDir)
	if err := folder.RemoveSSTables(k.fs, sub, list...); err != nil {
		return err
	}
	k.host.Root.RemoveEmpty(sub)
	k.host.Root.RemoveDropped(dir) // this does nothing while the table exists
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, d := range list {
		k.tableBytes.Add(-k.sstables[sstableAt{dir, d}])
		delete(k.sstables, sstableAt{dir, d})
	}
	return nil
}
