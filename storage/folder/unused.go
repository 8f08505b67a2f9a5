package folder

import (
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Each start loads the SSTables that the manifest does not list. One that stayed in a table's folder could be loaded months later, when the
// tombstones that cover its rows are gone. So the SSTables that a start, a TRUNCATE or a DROP leaves unused move into a numbered folder
// below UnusedDir. One edit of the manifest marks them all first, so that a start after a crash finishes the move and loads none of them.

// UnusedDir is the subfolder of a table's folder for the SSTables that were set aside. The engine never reads or deletes them.
const UnusedDir = "unused"

// These are the reasons for setting SSTables aside, as the log gives them.
const (
	WhyNotLoaded = "the start could not load them"
	WhyTruncated = "they were not loaded before the table was truncated"
	WhyDropped   = "they were not loaded before the table was dropped"
	whyOlder     = "an earlier run has left them unused"
)

// Claim keeps a TRUNCATE from setting the folder's unlisted SSTables aside, because the caller is loading them. The claim lasts until the
// returned function is called. One caller at a time may claim a folder.
func (f *Folder) Claim() (release func()) {
	f.claimed.Store(true)
	return func() { f.claimed.Store(false) }
}

// Claimed reports whether Claim is in force.
func (f *Folder) Claimed() bool { return f.claimed.Load() }

// SetUnlistedAside sets aside the SSTables that the manifest does not list, even incomplete ones. It logs the result, and reports whether
// they have all left the folder.
func (f *Folder) SetUnlistedAside(why string) bool {
	found, err := f.unlisted()
	if err != nil {
		f.root.Background.Report(err, "search for unused SSTables")
		return false
	}
	f.mark(found)
	return f.moveMarked(why)
}

// FinishSettingAside moves the SSTables that an earlier attempt has failed to move, for example on a full disk.
func (f *Folder) FinishSettingAside() { f.moveMarked(whyOlder) }

// unlisted returns the SSTables that have some file in the folder, and that the manifest does not list.
func (f *Folder) unlisted() ([]sstable.Descriptor, error) {
	// List the files before reading the manifest. Then each SSTable that the engine is writing is already in the manifest.
	found, err := sstablesIn(f.root.FS, f.Dir)
	t := f.root.Manifest.Entry(f.ID)
	if maps.DeleteFunc(found, func(d sstable.Descriptor, _ bool) bool { return t.Lists(d) }); len(found) == 0 {
		return nil, err
	}
	// Leave out the SSTables that the engine has deleted since the listing.
	still, err := sstablesIn(f.root.FS, f.Dir)
	maps.DeleteFunc(found, func(d sstable.Descriptor, _ bool) bool { return !still[d] })
	return slices.Collect(maps.Keys(found)), err
}

// sstablesIn returns the SSTables that have some file in a folder. The folder need not exist.
func sstablesIn(fsys vfs.FS, dir string) (map[sstable.Descriptor]bool, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	found := map[sstable.Descriptor]bool{}
	for _, name := range names {
		if d, _, err := sstable.ParseFile(name); err == nil {
			found[d] = true
		}
	}
	return found, err
}

// markOlderLeftovers marks the SSTables that versions up to 0.3.0 may have left in the folder. Those versions did not record the digests of
// their new SSTables, and took the remains of an interrupted stream for an operator's files. If a start could not load them, it left them
// in place and removed them from the manifest.
func (f *Folder) markOlderLeftovers(here map[sstable.Descriptor]bool) {
	if f.OfIndex {
		return
	}
	var old []sstable.Descriptor
	t := f.root.Manifest.Entry(f.ID)
	for d := range here {
		if mark, begun := t.Begun[d]; begun && mark == manifest.Unmarked && f.has(d.File(sstable.CompTOC)) ||
			!t.Lists(d) && f.root.KnowsOwnSSTables() && ArrivedBefore(f.root.FS, f.Dir, d, f.root.OlderStart) {
			old = append(old, d)
		}
	}
	f.mark(old)
}

// ArrivedBefore reports whether an SSTable is known to have been in a table's folder before the given time. It does not rely on the time of
// the last write, which "cp -p" preserves.
func ArrivedBefore(fsys vfs.FS, dir string, d sstable.Descriptor, at time.Time) bool {
	if at.IsZero() || at.After(time.Now()) { // the clock has gone back, so a new file would look old
		return false
	}
	data, err := fsys.Stat(path.Join(dir, d.File(sstable.CompData)))
	if err != nil || data.Changed.IsZero() || !data.Changed.Before(at) {
		return false
	}
	// A file keeps its times if it arrives together with the folder of its table or keyspace.
	return !slices.ContainsFunc([]string{dir, path.Dir(dir)}, func(above string) bool {
		info, err := fsys.Stat(above)
		return err != nil || info.Handled && !info.Changed.Before(at)
	})
}

// mark records in the manifest that some SSTables go into a new folder below UnusedDir.
func (f *Folder) mark(tables []sstable.Descriptor) {
	if len(tables) == 0 {
		return
	}
	number := nextUnused(f.root.FS, f.Dir)
	for _, mark := range f.root.Manifest.Entry(f.ID).Begun { // an earlier move may have failed before it made its folder
		number = max(number, 1-int(min(mark, 0)))
	}
	var ed manifest.Edit
	for _, d := range tables {
		ed = ed.Begun(f.ID, d, manifest.Mark(-number))
	}
	f.root.Background.Report(f.root.Manifest.Commit(ed), "manifest")
}

// nextUnused returns a number that no folder below the UnusedDir of a table's folder has.
func nextUnused(fsys vfs.FS, dir string) int {
	names, _ := fsys.List(path.Join(dir, UnusedDir)) // the folder is usually missing, and linkAll finds any other fault
	highest := 0
	for _, name := range names {
		if n, err := strconv.ParseInt(name, 10, 31); err == nil {
			highest = max(highest, int(n))
		}
	}
	return highest + 1
}

// moveMarked moves the SSTables that are marked for it, and reports whether none is left. After a failure the marks stay, so nothing loads
// those SSTables, and the next start tries again.
func (f *Folder) moveMarked(why string) bool {
	groups := map[manifest.Mark][]sstable.Descriptor{}
	for d, mark := range f.root.Manifest.Entry(f.ID).Begun {
		if mark < 0 {
			groups[mark] = append(groups[mark], d)
		}
	}
	done := true
	for mark, tables := range groups {
		to := path.Join(UnusedDir, strconv.Itoa(int(-mark)))
		if err := vfs.InOrder(f.root.Manifest.Sync, func() error { return f.move(to, tables) }); err != nil {
			f.root.Background.Report(err, "setting aside of unused SSTables in "+f.Dir)
			done = false
			continue
		}
		f.root.Background.Log.Warn("SSTables are set aside, and no start will load them. nodetool checkup names the command that does",
			slog.String("reason", why), slog.Int("sstables", len(tables)), slog.String("folder", path.Join(f.Dir, to)))
	}
	return done
}

// move moves marked SSTables into a subfolder, and removes them from the manifest. Cassandra's transaction logs go with them, because those
// logs say which of the SSTables count.
func (f *Folder) move(subfolder string, tables []sstable.Descriptor) error {
	fsys := f.root.FS
	names, err := fsys.List(f.Dir)
	if err != nil {
		return err
	}
	files := slices.Concat(filesOf(names, tables...), slices.DeleteFunc(names, func(name string) bool { return !sstable.IsTransactionLog(name) }))
	if err := linkAll(fsys, f.Dir, subfolder, files); err != nil {
		return err
	}
	for _, name := range files {
		if err := fsys.Remove(path.Join(f.Dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := fsys.SyncDir(f.Dir); err != nil {
		return err
	}
	for _, d := range tables {
		f.root.Manifest.Forget(f.ID, d)
	}
	return f.root.Manifest.Commit(nil)
}

// LinkUnused links some SSTables of a table's folder into a new folder below UnusedDir, and returns that folder. The caller removes the
// originals.
func LinkUnused(fsys vfs.FS, dir string, tables ...sstable.Descriptor) (string, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return "", err
	}
	to := path.Join(UnusedDir, strconv.Itoa(nextUnused(fsys, dir)))
	return path.Join(dir, to), linkAll(fsys, dir, to, filesOf(names, tables...))
}

// filesOf returns those file names that belong to the given SSTables.
func filesOf(names []string, tables ...sstable.Descriptor) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		d, _, err := sstable.ParseFile(name)
		return err != nil || !slices.Contains(tables, d)
	})
}

// linkAll durably hard-links some files of a folder into a folder that lies one or two levels below it. It can be repeated.
func linkAll(fsys vfs.FS, dir, subfolder string, names []string) error {
	to := path.Join(dir, subfolder)
	if err := fsys.MkdirAll(to); err != nil {
		return err
	}
	for _, name := range names {
		if err := fsys.Link(path.Join(dir, name), path.Join(to, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return vfs.SyncDirs(fsys, slices.Compact([]string{to, path.Dir(to), dir})...)
}
