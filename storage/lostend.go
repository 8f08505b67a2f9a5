package storage

import (
	"cmp"
	"fmt"
	"path"
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/storage/manifest"
)

// A log that damage has cut short looks the same as a log whose end was torn by a power cut. Checksums cannot distinguish the two cases.
// So the commit log and the manifest are checked against each other. Each of them implies a minimum length for the other.

// The manifest records the last sequence number of the commit log once per sync period, but no more often than every minNotePeriod.
const minNotePeriod, defaultNotePeriod = time.Second, 10 * time.Second

// noteLogEnd periodically syncs the commit log and records its last sequence number in the manifest. A start refuses a commit log that
// ends before that number.
func noteLogEnd(e *Engine) {
	for pulse.Sleep(e.bg.Context(), max(cmp.Or(e.opts.SyncPeriod, defaultNotePeriod), minNotePeriod)) == nil {
		noted, _ := e.manifest.Log()
		// A failed sync needs no report here, because the log returns the error to its writers.
		if last := e.log.LastSequence(); last > noted && e.log.Sync() == nil {
			e.bg.Report(e.manifest.Commit(manifest.Edit(nil).Reached(last)), "note of the commit log's end")
		}
	}
}

// manifestAdvice returns instructions for starting a node without its manifest. The operator must empty the commit log too, because only
// the manifest says which log records belong to truncated data.
func manifestAdvice(e *Engine) string {
	return fmt.Sprintf("If %s is damaged, delete it and set aside the files in %s: the node then takes in all SSTables that it finds, and gives up "+
		"the writes which were not flushed", path.Join(e.dir, manifest.Name), e.logDir)
}

// checkManifestEnd returns an error if the manifest has lost its last edits. It must run before the startup deletes any file. Such a
// manifest may list an SSTable as unfinished although that SSTable has become the only copy of its rows.
func checkManifestEnd(e *Engine, emptied bool) error {
	if err := e.log.CheckBeginning(); err != nil {
		return fmt.Errorf("%w. %s", err, manifestAdvice(e))
	}
	if emptied || e.opts.DiskLost || e.opts.Restored {
		return nil
	}
	if e.before != nil && e.manifest.Lacks(e.before.Truncation) {
		return fmt.Errorf("the manifest lacks the truncation of table %s that %s has, so deleted rows would come back: %w. %s",
			e.before.Truncation.Table, manifest.RunName, ErrCorrupt, manifestAdvice(e))
	}
	for st := range e.tables.All().Values() {
		if err := st.CheckEdits(manifestAdvice(e)); err != nil {
			return err
		}
	}
	return nil
}
