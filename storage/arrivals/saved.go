package arrivals

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// saved is the entry of a table in the file smallfile.Arrivals.
type saved struct {
	// SSTables is a checksum of the table's list of SSTables. The baselines are valid only for exactly that list. So they become invalid
	// if the SSTables change and the baselines are not saved again. That happens in a restore, in a run that crashes, and in a run of an
	// older version.
	SSTables  uint64     `json:"sstables"`
	Baselines []Baseline `json:"baselines"`
}

// checksumOf returns the checksum of a store's SSTables. It does not depend on their order.
func checksumOf(st *table.Store) (sum uint64) {
	moment := table.Compactable{Store: st}.Acquire()
	defer moment.Release()
	for _, l := range moment.Tables() {
		h := sha256.Sum256(fmt.Appendln(nil, l.ID, l.Size, l.Keys, l.MinTimestamp, l.MaxTimestamp))
		sum += binary.LittleEndian.Uint64(h[:])
	}
	return sum
}

// Save writes the baselines of the tables whose data are all in SSTables. Call it when no SSTables change any more.
func (t *Tracker) Save(fsys vfs.FS, dir string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[schema.UUID]saved{}
	for id, rec := range t.records {
		if v := rec.store.Current(); rec.store.Gone() || !v.Mem.Empty() || len(v.Frozen) > 0 {
			continue
		}
		if rec = t.observeLocked(rec.store); len(rec.settled) > 0 {
			out[id] = saved{checksumOf(rec.store), rec.settled}
		}
	}
	if len(out) == 0 {
		return nil
	}
	return smallfile.Arrivals.SaveJSON(fsys, dir, out)
}

// Load takes over the saved baselines of the tables whose SSTables are unchanged. Call it before compactions start.
func (t *Tracker) Load(fsys vfs.FS, dir string) {
	var in map[schema.UUID]saved
	if smallfile.Arrivals.LoadJSON(fsys, dir, &in) != nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, s := range in {
		st := t.tables.Get(id)
		if st == nil {
			continue
		}
		// Compute the checksum after observing the store. If a flush happens in between, the checksums differ and the baselines are
		// dropped.
		if rec := t.observeLocked(st); checksumOf(st) == s.SSTables {
			rec.settled = s.Baselines
		}
	}
}
