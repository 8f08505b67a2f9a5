package manifest

import (
	"errors"
	"io/fs"
	"log/slog"
	"maps"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TTLs durably records the longest TTL that each table's values have ever had. That TTL cannot be derived from the SSTables, because
// flushes and compactions drop overwritten values.
type TTLs struct {
	fs  vfs.FS
	dir string
	// These flags are true if the file was missing, or damaged, when it was opened.
	missing, damaged bool

	mu    longlock.Disk // guards saved and the file
	saved map[schema.UUID]int32
}

// Open reads the file in an engine's folder.
func (f *TTLs) Open(fsys vfs.FS, dir string) error {
	f.fs, f.dir, f.saved = fsys, dir, map[schema.UUID]int32{}
	err := smallfile.LongestTTLs.LoadJSON(fsys, dir, &f.saved)
	if f.missing = errors.Is(err, fs.ErrNotExist); f.missing {
		return nil
	}
	if smallfile.LongestTTLs.Fatal(err) {
		return err
	}
	if err != nil || f.saved == nil {
		f.saved, f.damaged = map[schema.UUID]int32{}, true
	}
	return nil
}

// Lost reports whether the record of a table's longest TTL has been lost. The parameter hasSSTables says whether the table has SSTables,
// and "expiring" says whether they have expiring values. If the file is damaged, the record is lost for every table with SSTables. A
// missing file means a loss only for a table with expiring values. For other tables a missing file is normal, because the file is first
// written just before an SSTable gets such a value.
func (f *TTLs) Lost(hasSSTables, expiring bool) bool {
	return f.damaged && hasSSTables || f.missing && expiring
}

// Recover records an unlimited TTL, which is the safe assumption, for each table in "lost". These are the tables whose longest TTL is no
// longer known. The list "names" names those among them that have expiring values, and is used only for the warning in the log.
func (f *TTLs) Recover(lost []schema.UUID, names []string, log *slog.Logger) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range lost {
		f.saved[id] = row.Forever
	}
	if f.damaged || len(names) > 0 {
		log.Warn("The record of the longest TTLs is missing or damaged. Until a table is truncated, its expired values wait for a repair as tombstones do",
			slog.String("file", smallfile.LongestTTLs.Path(f.dir)), slog.Any("tables", names))
		// A failure is only logged, because the next start finds the same file and recovers again.
		if err := f.write(f.saved); err != nil {
			log.Warn("The record of the longest TTLs is not written", slog.Any("reason", err))
		}
	}
}

// Of returns the longest TTL of a table in seconds, or 0 if none is recorded.
func (f *TTLs) Of(table schema.UUID) int32 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.saved[table]
}

// Forget removes the record of a table that was emptied.
func (f *TTLs) Forget(table schema.UUID) error { return f.Set(table, func() int32 { return 0 }) }

// Set durably records the longest TTL of a table. It gets that TTL from the callback "longest". Set holds its lock during that call, so an
// older value never replaces a newer one.
func (f *TTLs) Set(table schema.UUID, longest func() int32) error {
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

func (f *TTLs) write(records map[schema.UUID]int32) error {
	return smallfile.LongestTTLs.SaveJSON(f.fs, f.dir, records)
}
