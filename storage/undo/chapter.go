package undo

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A chapter's file is a commitlog.Journal of records in JSON. All times in it are Unix microseconds.

// record is one append to a chapter.
type record struct {
	Marks []mark `json:"marks,omitempty"`
	// Until is a time at which nothing had changed since the last mark.
	Until int64 `json:"until"`
}

// mark is the state of the engine at one instant. A mark that would repeat the one before it is left out.
type mark struct {
	// At is a time just after the instant, so the mark has no write that was sent later.
	At int64 `json:"at"`
	// Sequence is the number of the last log record.
	Sequence uint64 `json:"seq"`
	// Stalled is set if this mark came more than Slack after the last look at the engine. It is then the time of that look.
	Stalled int64 `json:"stalled,omitempty"`
	// Bases has the tables that are new or changed, and Dropped those that are gone. A nil Share removes its key.
	Bases   []*base           `json:"bases,omitempty"`
	Dropped []schema.UUID     `json:"dropped,omitempty"`
	Shares  map[string]*Share `json:"shares,omitempty"`
	Tally   *tally            `json:"tally,omitempty"`
}

// base is what a table had on the disk at a mark.
type base struct {
	Keyspace string      `json:"keyspace"`
	Table    string      `json:"table"`
	ID       schema.UUID `json:"id"`
	// Definition is an encoded schema.PutTable, which was valid at the epoch Epoch.
	Definition []byte `json:"definition"`
	Epoch      uint64 `json:"epoch"`
	// From is the number of the first log record whose writes to the table are not in the SSTables.
	From     uint64 `json:"from"`
	SSTables []file `json:"sstables,omitempty"`
}

// file names an SSTable. Bytes and Newest, its greatest timestamp, tell it from another one that has got its name.
type file struct {
	sstable.Descriptor
	Bytes  int64 `json:"bytes"`
	Newest int64 `json:"newest"`
}

// dir returns the table's folder below the engine's folder.
func (b *base) dir(root string) string {
	return folder.Dir(root, &schema.Table{Keyspace: b.Keyspace, Name: b.Table, ID: b.ID})
}

// chapter is what the Keeper remembers of a chapter. The saved marks are only in its file.
type chapter struct {
	number uint64
	// from is the time of the first mark. "until" is record.Until, and "saved" is its value in the file.
	from, until, saved int64
	// The chapter needs the log records from "need" to "last", and the SSTables in "sstables".
	need, last uint64
	sstables   map[sstableOf]bool
	// unsaved holds the marks that are not in the file yet.
	unsaved []mark
	// logged is the size of the segments that were kept while the chapter was open, and "size" that of its file, in bytes.
	logged, size int64
	// opening is the size of the first record, which has the definitions of all tables.
	opening int64
	dropped bool
}

// sstableOf identifies an SSTable by its table.
type sstableOf struct {
	table schema.UUID
	sstable.Descriptor
}

func newChapter(number uint64) *chapter {
	return &chapter{number: number, need: math.MaxUint64, sstables: map[sstableOf]bool{}}
}

// note takes account of a mark.
func (c *chapter) note(m *mark) {
	if c.from == 0 {
		c.from = m.At
	}
	c.need, c.last = min(c.need, m.Sequence+1), m.Sequence
	for _, b := range m.Bases {
		c.need = min(c.need, b.From)
		for _, f := range b.SSTables {
			c.sstables[sstableOf{b.ID, f.Descriptor}] = true
		}
	}
}

func (k *Keeper) chapterPath(number uint64) string {
	return path.Join(k.dir, fmt.Sprintf("marks-%010d.journal", number))
}

func parseChapterName(name string) (number uint64, ok bool) {
	digits, hasPrefix := strings.CutPrefix(name, "marks-")
	digits, hasSuffix := strings.CutSuffix(digits, ".journal")
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, hasPrefix && hasSuffix && err == nil
}

// read returns the records of a chapter, or none after an error.
func (k *Keeper) read(number uint64) ([]record, error) {
	bodies, err := commitlog.ReadJournal(k.fs, k.chapterPath(number))
	records := make([]record, len(bodies))
	for i, body := range bodies {
		if err := json.Unmarshal(body, &records[i]); err != nil {
			return nil, fmt.Errorf("%s: %w", k.chapterPath(number), err)
		}
	}
	return records, err
}

func (k *Keeper) removeChapters(list []*chapter) (err error) {
	for _, c := range list {
		err = errors.Join(err, k.remove(k.chapterPath(c.number)))
	}
	return err
}

// remove deletes a file, unless it is gone already.
func (k *Keeper) remove(name string) error {
	if err := k.fs.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// saver holds the file of the chapter that was saved last.
type saver struct {
	mu      longlock.Disk // guards the rest; held while marks are saved
	of      *chapter
	journal *commitlog.Journal
}

func (s *saver) close() {
	if s.journal != nil {
		_ = s.journal.Close() // each append was synced
	}
	s.of, s.journal = nil, nil
}

// idleSave is how often a node without writes records that it is still running. A crash loses at most that much of an idle time.
const idleSave = time.Minute

// Save makes the marks durable. After an error, the next call tries again.
func (k *Keeper) Save() error { return k.save(idleSave) }

// save is Save. If the open chapter has no new mark, it is saved only if its file is more than "lag" behind.
func (k *Keeper) save(lag time.Duration) error {
	k.saver.mu.Lock()
	defer k.saver.mu.Unlock()
	k.mu.Lock()
	due := slices.DeleteFunc(slices.Clone(k.chapters), func(c *chapter) bool {
		waits := c == k.open && c.until-c.saved <= lag.Microseconds()
		return len(c.unsaved) == 0 && (c.until == c.saved || waits)
	})
	k.mu.Unlock()
	for _, c := range due {
		if err := k.saveChapter(c); err != nil {
			return err
		}
	}
	return nil
}

func (k *Keeper) saveChapter(c *chapter) error {
	k.mu.Lock()
	r := record{Marks: c.unsaved, Until: c.until}
	k.mu.Unlock()
	body, err := json.Marshal(r)
	// A power cut must not take a record that a saved mark counts, because another write would get its number.
	if err == nil && len(r.Marks) > 0 {
		err = k.host.Log.Sync()
	}
	if err == nil && k.saver.of != c {
		err = k.openJournal(c)
	}
	if err == nil {
		err = k.saver.journal.Append(body)
	}
	k.mu.Lock()
	if err == nil {
		c.unsaved, c.saved, c.size = slices.Clone(c.unsaved[len(r.Marks):]), r.Until, c.size+int64(len(body))
		c.opening = cmp.Or(c.opening, c.size)
	}
	dropped := c.dropped
	k.mu.Unlock()
	if dropped { // Trim may have looked for the file before it existed
		k.saver.close()
		return k.removeChapters([]*chapter{c})
	}
	return err
}

func (k *Keeper) openJournal(c *chapter) (err error) {
	k.saver.close()
	if err := k.makeFolder(k.dir); err != nil {
		return err
	}
	if k.saver.journal, _, err = commitlog.OpenJournal(k.fs, k.chapterPath(c.number)); err == nil {
		k.saver.of = c
	}
	return err
}

// makeFolder durably creates a subfolder, unless it exists.
func (k *Keeper) makeFolder(dir string) error {
	if folder.IsDir(k.fs, dir) {
		return nil
	}
	return vfs.InOrder(func() error { return k.fs.MkdirAll(dir) }, func() error { return k.fs.SyncDir(path.Dir(dir)) })
}
