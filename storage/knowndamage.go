package storage

import (
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/smallfile"
)

// SaveDamage records which SSTables are known to be damaged, for RecallDamage after a restart. It writes only if that has changed.
func (e *Engine) SaveDamage() error {
	known := e.compactions.DamagedSSTables()
	switch {
	case maps.EqualFunc(known, e.savedDamage(), slices.Equal):
		return nil
	case len(known) == 0:
		return e.opts.FS.Remove(smallfile.DamagedSSTables.Path(e.dir))
	}
	return smallfile.DamagedSSTables.SaveJSON(e.opts.FS, e.dir, known)
}

// RecallDamage marks the SSTables that SaveDamage has recorded as damaged again. It reports whether there is such a record.
func (e *Engine) RecallDamage() bool {
	if !e.HasFiles() {
		return false
	}
	saved := e.savedDamage()
	for table, ids := range saved {
		for _, id := range ids {
			e.compactions.MarkDamaged(table, id)
		}
	}
	return len(saved) > 0
}

// savedDamage returns the ids of SSTables by their table, or nil if the record is missing or unreadable.
func (e *Engine) savedDamage() (saved map[schema.UUID][]string) {
	if smallfile.DamagedSSTables.LoadJSON(e.opts.FS, e.dir, &saved) != nil {
		return nil
	}
	return saved
}
