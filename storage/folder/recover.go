package folder

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Findings reports what the node changed in the tables' folders at startup.
type Findings struct {
	// Removed counts the SSTables that were deleted because they were not live. Each had either been retired, or was still unfinished when
	// the node crashed.
	Removed int
	// Replaced names the live SSTables that were dropped because others had been put in their place.
	Replaced []string
	// Overwritten lists the live SSTables whose files now have a different content.
	Overwritten []string
	// Doubtful names the SSTables that were set aside. Each was either left over by a crash or copied in by an operator with its old file
	// times, and a start cannot distinguish the two.
	Doubtful []string
}

// Recover cleans the folder of the table t at startup, and returns the table's live SSTables. The parameter "meant" is true if the
// operator has removed SSTables on purpose. Missing SSTables are then dropped from the manifest instead of causing an error.
func (f *Folder) Recover(t *schema.Table, meant bool, stats *Findings) (map[sstable.Descriptor]manifest.Written, error) {
	live := f.root.Manifest.Entry(f.ID).Live
	here, spared, err := f.sweep(!meant, stats)
	if err == nil {
		err = f.dropReplaced(t, live, here, spared, meant, stats)
	}
	if err != nil || len(live) == 0 {
		return nil, err
	}
	f.made.Store(true)
	var ed manifest.Edit
	for _, w := range f.overwritten(live) {
		ed = ed.Add(f.ID, w)
		stats.Overwritten = append(stats.Overwritten, path.Join(f.Dir, w.Descriptor.String()))
	}
	if f.Touched = ed != nil || f.hasNewer(live); ed != nil {
		err = f.root.Manifest.Commit(ed)
	}
	return live, err
}

// CheckEdits returns an error if the manifest seems to have lost the edit that completed a compaction. Two signs together point to that
// loss: a live SSTable is missing from the folder, and an SSTable listed as unfinished is complete. The parameter "advice" is a text for
// the operator, and is included in the error.
func (f *Folder) CheckEdits(advice string) error {
	t := f.root.Manifest.Entry(f.ID)
	live, begun := slices.Collect(maps.Keys(t.Live)), slices.Collect(maps.Keys(t.Begun))
	has := func(name string) bool {
		_, err := f.root.FS.Stat(path.Join(f.Dir, name))
		return err == nil
	}
	i := slices.IndexFunc(begun, func(d sstable.Descriptor) bool { return has(d.File(sstable.CompTOC)) && !f.isForeign(d) })
	if i >= 0 && !has(RestoredMark) && slices.ContainsFunc(live, func(d sstable.Descriptor) bool { return !has(d.File(sstable.CompData)) }) {
		return fmt.Errorf("%s lacks SSTables, and %s there is complete although it is listed as unfinished: %w. %s. If SSTables were removed on "+
			"purpose, create an empty file %s", f.Dir, begun[i], commitlog.ErrCorrupt, advice, path.Join(f.Dir, RestoredMark))
	}
	return nil
}

// This method deletes the files of removed and half-written SSTables in the folder. The result "here" holds the remaining SSTables, which
// are live or belong to the operator.
//
// If "spare" is true, the method takes care when live SSTables are missing. An operator may then have restored a snapshot with its old
// file times, and the restored SSTables may be ones that the manifest lists as removed. So the method keeps the removed SSTables that are
// complete, and returns them in "spared".
func (f *Folder) sweep(spare bool, stats *Findings) (here map[sstable.Descriptor]bool, spared []sstable.Descriptor, err error) {
	names, err := f.root.FS.List(f.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	here, tidy := map[sstable.Descriptor]bool{}, true
	// This is the common prefix of the file names of the SSTable that the loop has seen last. The files of one SSTable are adjacent in the
	// folder's listing.
	prefix := ""
	for _, n := range names {
		if prefix != "" && len(n) > len(prefix) && strings.HasPrefix(n, prefix) {
			continue
		}
		if d, component, err := sstable.ParseFile(n); err == nil {
			prefix = strings.TrimSuffix(n, component)
			here[d] = true
			f.noteGeneration(manifest.GenerationOf(d))
			tidy = tidy && f.root.Manifest.IsLive(f.ID, d)
		} else {
			tidy = tidy && (n == SnapshotsDir || n == BackupsDir)
		}
	}
	if f.Tidy = tidy; !tidy {
		if err := f.checkKeys(here); err != nil {
			return nil, nil, err
		}
	}
	void := map[sstable.Descriptor]bool{} // the value is true if the SSTable was never finished
	// If the folder has no live SSTable, or a live SSTable is missing, a restore may have replaced the folder's content. Restored files
	// may have their old times.
	t := f.root.Manifest.Entry(f.ID)
	replaced := len(t.Live) == 0
	for d := range t.Live {
		replaced = replaced || !here[d]
	}
	for d := range t.Dead {
		void[d] = false
	}
	maps.Copy(void, t.Begun)
	// A killed process may have deleted these SSTables without syncing the folder. If the manifest forgot them now, a power cut could
	// bring their files back, and the next start would load them as files of the operator.
	if len(void) > 0 {
		if err := f.root.FS.SyncDir(f.Dir); err != nil {
			return nil, nil, err
		}
	}
	for d, begun := range void {
		if here[d] && (begun && f.isForeign(d) || !begun && (f.root.Restored && replaced && !f.OfIndex || f.isBroughtBack(d, t.Dead[d]))) {
			f.root.Manifest.Forget(f.ID, d)
			continue
		}
		if _, complete := slices.BinarySearch(names, d.File(sstable.CompTOC)); complete && !begun && !f.OfIndex && spare && replaced && len(t.Live) > 0 {
			spared = append(spared, d)
			continue
		}
		if !begun && !f.OfIndex && f.mayBeCopy(d) {
			// A full disk must not stop the start. The files then stay where they are, and the manifest still lists them as removed.
			if err := f.linkInto(doubtfulDir, d); err != nil {
				f.root.Background.Report(err, "setting aside of "+path.Join(f.Dir, d.String()))
				delete(here, d)
				continue
			}
			stats.Doubtful = append(stats.Doubtful, path.Join(f.Dir, doubtfulDir, d.String()))
		}
		if here[d] {
			if err := RemoveSSTables(f.root.FS, f.Dir, d); err != nil {
				return nil, nil, err
			}
			stats.Removed++
		}
		f.root.Manifest.Forget(f.ID, d)
		delete(here, d)
	}
	return here, spared, nil
}

// checkKeys returns an error if an operator has copied encrypted SSTables into the folder of a node that has no keys. Such a node does not
// read the headers of its files before it starts, and would serve the table without those rows.
func (f *Folder) checkKeys(here map[sstable.Descriptor]bool) error {
	for d := range here {
		if f.root.Manifest.IsLive(f.ID, d) {
			continue
		}
		if err := crypt.Explain(f.root.FS, path.Join(f.Dir, d.File(sstable.CompStatistics))); err != nil {
			return fmt.Errorf("%w. Add that key to encryption_at_rest, or move the SSTable away", err)
		}
	}
	return nil
}
