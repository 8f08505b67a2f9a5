package manifest

import (
	"encoding/json"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// The history keeps a completed compaction for the duration historyAge, and holds at most historySize compactions. Source:
// org.apache.cassandra.db.SystemKeyspace, the time to live of compaction_history.
const (
	historyAge  = 7 * 24 * time.Hour
	historySize = 8192
)

// History lists completed compactions. It is a journal of JSON records, loaded on first use. It only informs operators:
// if the file cannot be read or written, the error is logged and nothing else fails.
type History struct {
	fs     vfs.FS
	name   string
	now    func() time.Time
	report func(err error, doing string)

	mu      longlock.Disk // guards the rest
	read    bool
	journal *commitlog.Journal // nil before it is loaded, and after a failure
	entries []compaction.Entry // oldest first
	records int                // number of records in the journal
}

// NewHistory returns the compaction history that is kept in an engine's folder. If the file cannot be read or written, the History passes
// the error to the callback "report".
func NewHistory(fsys vfs.FS, dir string, now func() time.Time, report func(err error, doing string)) *History {
	return &History{fs: fsys, name: path.Join(dir, "compactions.journal"), now: now, report: report}
}

// Entries returns the compactions of the last week, oldest first.
func (h *History) Entries() []compaction.Entry {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.load()
	return slices.Clone(h.entries)
}

// Add records a compaction.
func (h *History) Add(e compaction.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.load()
	h.entries = append(h.entries, e)
	h.forget()
	h.report(h.append(e), "history of compactions")
}

// load reads the journal, once, and skips records that it cannot parse.
func (h *History) load() {
	defer h.forget()
	if h.read {
		return
	}
	h.read = true
	journal, records, err := commitlog.OpenJournal(h.fs, h.name)
	h.report(err, "history of compactions")
	h.journal, h.records = journal, len(records)
	for _, r := range records {
		var e compaction.Entry
		if json.Unmarshal(r, &e) == nil {
			h.entries = append(h.entries, e)
		}
	}
}

// forget drops entries that are too old.
func (h *History) forget() {
	old, now := max(0, len(h.entries)-historySize), h.now()
	for old < len(h.entries) && now.Sub(h.entries[old].At) > historyAge {
		old++
	}
	h.entries = slices.Delete(h.entries, 0, old)
}

// append adds one entry to the history's file. It rewrites the whole file instead if the file was lost, or if the file has more than twice
// as many records as it needs.
func (h *History) append(e compaction.Entry) error {
	if h.journal != nil && h.records <= 2*len(h.entries) {
		b, err := json.Marshal(e)
		if err != nil {
			return err
		}
		h.records++
		if h.journal.Append(b) == nil {
			return nil
		}
	}
	h.Close()
	all := make([][]byte, len(h.entries))
	var err error
	for i := range h.entries {
		if all[i], err = json.Marshal(h.entries[i]); err != nil {
			return err
		}
	}
	h.journal, err = commitlog.ReplaceJournal(h.fs, h.name, format.V1, all)
	h.records = len(all)
	return err
}

// Close closes the journal.
func (h *History) Close() {
	if h.journal != nil {
		_ = h.journal.Close() // each record was already synced
		h.journal = nil
	}
}
