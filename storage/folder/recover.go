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
	i := slices.IndexFunc(begun, func(d sstable.Descriptor) bool {
		return t.Begun[d] >= 0 && f.has(d.File(sstable.CompTOC)) && !f.isOverwritten(d, t.Begun[d])
	})
	if i >= 0 && !f.has(RestoredMark) && slices.ContainsFunc(live, func(d sstable.Descriptor) bool { return !f.has(d.File(sstable.CompData)) }) {
		return fmt.Errorf("%s lacks SSTables, and %s there is complete although it is listed as unfinished: %w. %s. If SSTables were removed on "+
			"purpose, create an empty file %s", f.Dir, begun[i], commitlog.ErrCorrupt, advice, path.Join(f.Dir, RestoredMark))
	}
	return nil
}

// This method deletes the files of removed and half-written SSTables in the folder, and sets aside those that the node must not use. The
// result "here" holds the remaining SSTables, which are live or belong to the operator.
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
	if here = f.survey(names); !f.Tidy {
		if err := f.checkKeys(here); err != nil {
			return nil, nil, err
		}
		f.markOlderLeftovers(here)
	}
	t := f.root.Manifest.Entry(f.ID)
	if len(t.Dead)+len(t.Begun) == 0 {
		return here, nil, nil
	}
	// A killed process may have deleted these SSTables without syncing the folder. If the manifest forgot them now, a power cut could
	// bring their files back, and the next start would load them as files of the operator.
	if err := f.root.FS.SyncDir(f.Dir); err != nil {
		return nil, nil, err
	}
	var void []sstable.Descriptor
	for d, mark := range t.Begun {
		switch {
		case mark < 0:
			delete(here, d)
		case f.isOverwritten(d, mark):
			f.root.Manifest.Forget(f.ID, d)
		default:
			void = append(void, d)
		}
	}
	// If the folder has no live SSTable, or a live SSTable is missing, a restore may have replaced the folder's content. Restored files
	// may have their old times.
	replaced := len(t.Live) == 0
	for d := range t.Live {
		replaced = replaced || !here[d]
	}
	for d, retired := range t.Dead {
		_, complete := slices.BinarySearch(names, d.File(sstable.CompTOC))
		switch {
		case here[d] && (f.root.Restored && replaced && !f.OfIndex || f.isBroughtBack(d, retired)):
			f.root.Manifest.Forget(f.ID, d)
		case complete && !f.OfIndex && spare && replaced && len(t.Live) > 0:
			spared = append(spared, d)
		case f.OfIndex || !f.mayBeCopy(d) || f.isInHistory(d) || f.keepDoubtful(d, stats):
			void = append(void, d)
		default: // the files stay where they are, and the manifest still lists them as removed
			delete(here, d)
		}
	}
	if slices.ContainsFunc(void, func(d sstable.Descriptor) bool { return here[d] }) {
		f.root.OfferToHistory(f.Dir, void)
		if err := RemoveSSTables(f.root.FS, f.Dir, void...); err != nil {
			return nil, nil, err
		}
	}
	for _, d := range void {
		if f.root.Manifest.Forget(f.ID, d); here[d] {
			stats.Removed++
		}
		delete(here, d)
	}
	f.moveMarked(whyOlder)
	return here, spared, nil
}

// survey returns the SSTables among the names of the folder's files, and sets f.Tidy. It deletes the half-written index files of live
// SSTables.
func (f *Folder) survey(names []string) map[sstable.Descriptor]bool {
	here := map[sstable.Descriptor]bool{}
	f.Tidy = true
	// These variables describe the SSTable that the loop has seen last. The files of one SSTable are adjacent in the folder's listing.
	prefix, live := "", false
	for _, n := range names {
		if prefix == "" || len(n) <= len(prefix) || !strings.HasPrefix(n, prefix) {
			d, component, err := sstable.ParseFile(n)
			if err != nil {
				f.Tidy = f.Tidy && (n == SnapshotsDir || n == BackupsDir || n == UndoDir)
				continue
			}
			prefix, live, here[d] = strings.TrimSuffix(n, component), f.root.Manifest.IsLive(f.ID, d), true
			f.noteGeneration(manifest.GenerationOf(d))
			f.Tidy = f.Tidy && live
		}
		if live && strings.HasPrefix(n[len(prefix):], sstable.CompAttached) && strings.HasSuffix(n, ".tmp") {
			_ = f.root.FS.Remove(path.Join(f.Dir, n)) // a file that stays is deleted with its SSTable
		}
	}
	return here
}

// keepDoubtful links an obsolete SSTable into the subfolder "doubtful", and reports whether it could. A full disk must not stop the start.
func (f *Folder) keepDoubtful(d sstable.Descriptor, stats *Findings) bool {
	if err := f.linkInto(doubtfulDir, d); err != nil {
		f.root.Background.Report(err, "setting aside of "+path.Join(f.Dir, d.String()))
		return false
	}
	stats.Doubtful = append(stats.Doubtful, path.Join(f.Dir, doubtfulDir, d.String()))
	return true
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
