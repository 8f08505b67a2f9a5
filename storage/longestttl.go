package storage

import (
	"encoding/json"
	"errors"
	"io/fs"
	"iter"
	"log/slog"
	"maps"
	"path"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ttlRecord is what the values of a table have shown of their TTLs, also those that are overwritten by now. An expired
// value may go without a repair only if nothing that it hides on another replica can live longer.
type ttlRecord struct {
	longest  atomic.Int32 // row.Forever once a value had none
	expiring atomic.Bool  // a value had one
}

func (r *ttlRecord) note(longest int32, expiring bool) {
	for old := r.longest.Load(); longest > old && !r.longest.CompareAndSwap(old, longest); old = r.longest.Load() {
	}
	if expiring && !r.expiring.Load() {
		r.expiring.Store(true)
	}
}

func (r *ttlRecord) noteFile(f *File) {
	s := &f.reader.Statistics().Stats
	if r.note(s.MaxTTL, s.MaxTTL > 0); s.MaxLocal == row.NoLocal {
		r.note(row.Forever, false)
	}
}

// ttlFileName is a file in the engine's folder with the longest TTL of each table that has expiring values, as
// sealed JSON.
const ttlFileName = "longest-ttl.json"

// ttlFile keeps those records, because flushes and compactions drop the overwritten values that would show them.
type ttlFile struct {
	fs   vfs.FS
	name string
	// missing and damaged say how open has found the file.
	missing, damaged bool

	mu    sync.Mutex // guards saved and the file
	saved map[schema.UUID]int32
}

func (f *ttlFile) open(fsys vfs.FS, dir string) error {
	f.fs, f.name, f.saved = fsys, path.Join(dir, ttlFileName), map[schema.UUID]int32{}
	b, err := vfs.ReadFile(fsys, f.name, 64<<20)
	if f.missing = errors.Is(err, fs.ErrNotExist); f.missing {
		return nil
	}
	if err != nil {
		return err
	}
	if b, err = vfs.Unseal(b); err != nil || json.Unmarshal(b, &f.saved) != nil || f.saved == nil {
		f.saved, f.damaged = map[schema.UUID]int32{}, true
	}
	return nil
}

// recover gives the worst record to the tables whose records are lost, so that their expired values wait for a repair as
// tombstones do. Call it at a start, when the SSTables are open and before the commit log is replayed.
func (f *ttlFile) recover(stores iter.Seq[*store], log *slog.Logger) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var lost []string
	for st := range stores {
		// The file is written before the first SSTable with an expiring value.
		if f.damaged && len(st.state.Load().tables) > 0 || f.missing && st.ttl.expiring.Load() {
			st.ttl.note(row.Forever, false)
			f.saved[st.id] = row.Forever
			if t := st.table.Load(); st.ttl.expiring.Load() {
				lost = append(lost, t.Keyspace+"."+t.Name)
			}
		}
	}
	if f.damaged || len(lost) > 0 {
		log.Warn("The record of the longest TTLs is missing or damaged. Until a table is truncated, its expired values wait for a repair as tombstones do",
			slog.String("file", f.name), slog.Any("tables", lost))
		if err := f.write(f.saved); err != nil { // the next start finds the file as it is now
			log.Warn("The record of the longest TTLs is not written", slog.Any("reason", err))
		}
	}
}

func (f *ttlFile) of(table schema.UUID) int32 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.saved[table]
}

// save makes the record of a store durable. Call it before its SSTables change.
func (f *ttlFile) save(st *store) error {
	if st.ofIndex || !st.ttl.expiring.Load() {
		return nil
	}
	return f.set(st.id, st.ttl.longest.Load)
}

// forget removes the record of a table that was emptied.
func (f *ttlFile) forget(table schema.UUID) error { return f.set(table, func() int32 { return 0 }) }

func (f *ttlFile) set(table schema.UUID, longest func() int32) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	ttl := longest()
	if f.saved[table] == ttl {
		return nil
	}
	next := maps.Clone(f.saved)
	if next[table] = ttl; ttl == 0 {
		delete(next, table)
	}
	if err := f.write(next); err != nil {
		return err
	}
	f.saved = next
	return nil
}

func (f *ttlFile) write(records map[schema.UUID]int32) error {
	b, _ := json.Marshal(records) // it has nothing that could fail
	return vfs.ReplaceFile(f.fs, f.name, vfs.Seal(b))
}
