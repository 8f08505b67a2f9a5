package storage

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/storage/sstable"
)

// A log that damage has cut short looks like one that a power cut has torn. Checksums cannot tell the two apart, so the
// commit log and the manifest vouch for each other's ends.

// The manifest notes the end of the commit log once in a sync period, but at most every minNotePeriod.
const minNotePeriod, defaultNotePeriod = time.Second, 10 * time.Second

// noteLogEnd keeps telling the manifest up to where the commit log is synced. A start refuses a log that ends earlier.
func noteLogEnd(e *Engine) {
	tick := time.NewTicker(max(cmp.Or(e.opts.SyncPeriod, defaultNotePeriod), minNotePeriod))
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-e.stop:
			return
		}
		e.manifest.mu.Lock()
		noted := e.manifest.state.reached
		e.manifest.mu.Unlock()
		if last := e.log.LastSequence(); last > noted && e.log.Sync() == nil { // a failed log tells its writers
			e.report(e.manifest.commit(edit(nil).reached(last)), "note of the commit log's end")
		}
	}
}

// manifestAdvice says how to start without the manifest. The commit log must go too, because only the manifest knows
// which of its records were truncated.
func manifestAdvice(e *Engine) string {
	return fmt.Sprintf("If %s is damaged, delete it and empty %s: the node then takes in all SSTables that it finds, and gives up the writes which "+
		"were not flushed", path.Join(e.dir, manifestName), e.logDir)
}

// checkManifestEnd refuses a manifest that lacks edits, before the start removes any file by it: the SSTables that it
// lists as unfinished may have become the only copies of their rows.
func checkManifestEnd(e *Engine, emptied bool) error {
	if err := e.log.CheckBeginning(); err != nil {
		return fmt.Errorf("%w. %s", err, manifestAdvice(e))
	}
	if emptied || e.opts.DiskLost || e.opts.Restored {
		return nil
	}
	if e.before != nil && e.manifest.lacks(e.before.truncation) {
		return fmt.Errorf("the manifest lacks the truncation of table %s that %s has, so deleted rows would come back: %w. %s",
			e.before.truncation.table, RunName, ErrCorrupt, manifestAdvice(e))
	}
	for st := range e.stores.Load().Values() {
		var live, begun []sstable.Descriptor
		e.manifest.visit(st.id, func(t *tableState) {
			live, begun = slices.Collect(maps.Keys(t.live)), slices.Collect(maps.Keys(t.begun))
		})
		has := func(name string) bool {
			_, err := e.opts.FS.Stat(path.Join(st.dir, name))
			return err == nil
		}
		// That is what a compaction leaves whose edit is lost.
		i := slices.IndexFunc(begun, func(d sstable.Descriptor) bool { return has(d.File(sstable.CompTOC)) && !e.isBrought(st.dir, d, true) })
		if i >= 0 && !has(restoredMark) && slices.ContainsFunc(live, func(d sstable.Descriptor) bool { return !has(d.File(sstable.CompData)) }) {
			return fmt.Errorf("%s lacks SSTables, and %s there is complete although it is listed as unfinished: %w. %s. If SSTables were removed on "+
				"purpose, create an empty file %s", st.dir, begun[i], ErrCorrupt, manifestAdvice(e), path.Join(st.dir, restoredMark))
		}
	}
	return nil
}
