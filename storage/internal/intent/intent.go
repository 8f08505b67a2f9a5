// Package intent keeps the writes that take several records of the commit log, until their last record is durable. Main type: Log.
//
// Such a write has more updates for materialized views than fit into one record. The updates come first, and the write itself comes last.
// If the node stops in between, the saved intent lets it repeat the whole write.
package intent

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// fileName is the name of an intent's journal. Its joined records hold the number of mutations as a uvarint, each mutation's entry of
// Write.truncated as a uvarint, and the mutations as request.EncodeMutations encodes them.
const fileName = "viewwrite-%d.journal"

// Log holds the intents of one engine. It is safe for concurrent use.
type Log struct {
	FS vfs.FS
	// Dir is the folder of the journals. If it is empty, intents are kept only in memory.
	Dir string
	// Truncated returns a number that changes when a table is truncated, and that a restart preserves. Its second result is false if the
	// table no longer exists.
	Truncated func(*schema.Table) (uint64, bool)

	last atomic.Uint64 // the greatest number of a journal
	// interrupted lists the writes that have failed after their intent was saved. The list is replaced under mu, never changed.
	interrupted atomic.Pointer[[]*Write]
	mu          sync.Mutex
}

// Write is a write whose intent may have been saved. The zero value has no intent.
type Write struct {
	// Whoever repeats an interrupted write must hold its lock.
	longlock.Disk

	number    uint64 // of the journal; 0 without an intent
	mutations []request.Mutation
	// truncated[i] is what Log.Truncated has returned for the table of mutations[i].
	truncated []uint64
	// all and partitions hold the mutations and the partitions of an interrupted write. They do not change.
	all        []request.Mutation
	partitions map[partition]bool
}

type partition struct {
	table schema.UUID
	key   string
}

// Saved reports whether the write has an intent, and so must be completed.
func (w *Write) Saved() bool { return w.number != 0 }

// Mutations returns the mutations of an interrupted write.
func (w *Write) Mutations() []request.Mutation { return w.all }

func (l *Log) path(number uint64) string { return path.Join(l.Dir, fmt.Sprintf(fileName, number)) }

// Save durably records the intent to write some mutations. It does nothing if w already has that intent.
func (l *Log) Save(w *Write, ms []request.Mutation) error {
	truncated := make([]uint64, len(ms))
	for i := range ms {
		truncated[i], _ = l.Truncated(ms[i].Table)
	}
	if w.Saved() && slices.Equal(truncated, w.truncated) {
		return nil
	}
	number := w.number
	if !w.Saved() {
		number = l.last.Add(1)
	}
	if err := l.store(number, ms, truncated); err != nil {
		if !w.Saved() {
			err = errors.Join(err, l.remove(number))
		}
		return err
	}
	w.number, w.mutations, w.truncated = number, ms, truncated
	return nil
}

func (l *Log) store(number uint64, ms []request.Mutation, truncated []uint64) error {
	if l.Dir == "" {
		return nil
	}
	b := binary.AppendUvarint(nil, uint64(len(ms)))
	for _, n := range truncated {
		b = binary.AppendUvarint(b, n)
	}
	head, tail := request.EncodeInTwo(b, ms)
	records := slices.Collect(slices.Chunk(head, commitlog.MaxJournalRecord))
	records = slices.AppendSeq(records, slices.Chunk(tail, commitlog.MaxJournalRecord))
	journal, err := commitlog.ReplaceJournal(l.FS, l.path(number), format.V1, records)
	if err != nil {
		return err
	}
	return journal.Close()
}

func (l *Log) remove(number uint64) error {
	if l.Dir == "" {
		return nil
	}
	if err := l.FS.Remove(l.path(number)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return l.FS.SyncDir(l.Dir)
}

// End removes the intent of a write that is complete and durable.
func (l *Log) End(w *Write) error {
	if err := l.remove(w.number); err != nil {
		return err
	}
	w.number = 0
	l.change(func(list []*Write) []*Write { return slices.DeleteFunc(list, func(x *Write) bool { return x == w }) })
	return nil
}

// Interrupt lists a write as interrupted. It copies the mutations, whose memory belongs to the caller of the write.
func (l *Log) Interrupt(w *Write) {
	w.mutations = request.Clone(w.mutations)
	w.all, w.partitions = w.mutations, map[partition]bool{}
	for _, m := range w.all {
		w.partitions[partition{m.Table.ID, string(m.Key)}] = true
	}
	l.change(func(list []*Write) []*Write { return append(list, w) })
}

func (l *Log) change(edit func([]*Write) []*Write) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.interrupted.Store(new(edit(slices.Clone(l.Interrupted()))))
}

// Interrupted returns the interrupted writes that have not ended.
func (l *Log) Interrupted() []*Write {
	if list := l.interrupted.Load(); list != nil {
		return *list
	}
	return nil
}

// Blocking returns an interrupted write to one of the mutations' partitions, or nil.
func (l *Log) Blocking(ms []request.Mutation) *Write {
	for _, w := range l.Interrupted() {
		if slices.ContainsFunc(ms, func(m request.Mutation) bool { return w.partitions[partition{m.Table.ID, string(m.Key)}] }) {
			return w
		}
	}
	return nil
}

// Due returns the mutations of a write, without those whose table was truncated or dropped after the intent was saved.
func (l *Log) Due(w *Write) (ms []request.Mutation) {
	for i, m := range w.mutations {
		if n, exists := l.Truncated(m.Table); exists && n == w.truncated[i] {
			ms = append(ms, m)
		}
	}
	return ms
}

// Load lists the intents of an earlier run as interrupted. The callback finds a table by its id. Mutations of unknown tables are left out.
// A damaged journal is removed, and its error is passed to "damaged".
func (l *Log) Load(lookup func(schema.UUID) *schema.Table, damaged func(error)) error {
	names, err := l.FS.List(l.Dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		w := &Write{}
		if _, err := fmt.Sscanf(name, fileName, &w.number); err != nil || name != fmt.Sprintf(fileName, w.number) {
			continue
		}
		l.last.Store(max(l.last.Load(), w.number))
		switch err := l.read(w, lookup); {
		case err == nil:
			l.Interrupt(w)
		case errors.Is(err, commitlog.ErrCorrupt) || errors.Is(err, row.ErrEncoding) || errors.Is(err, vfs.ErrDamaged):
			damaged(errors.Join(fmt.Errorf("%s: %w", name, err), l.remove(w.number)))
		default:
			return err
		}
	}
	return nil
}

func (l *Log) read(w *Write, lookup func(schema.UUID) *schema.Table) error {
	records, err := commitlog.ReadJournal(l.FS, l.path(w.number))
	if err != nil {
		return err
	}
	in := row.Reader{B: slices.Concat(records...)}
	var truncated []uint64
	for n := in.Uvarint(); n > 0 && !in.Bad; n-- {
		truncated = append(truncated, in.Uvarint())
	}
	ms, err := request.DecodeMutations(in.B, lookup)
	if err != nil || in.Bad || len(ms) != len(truncated) {
		return row.ErrEncoding
	}
	for i, m := range ms {
		if m.Table != nil {
			w.mutations, w.truncated = append(w.mutations, m), append(w.truncated, truncated[i])
		}
	}
	return nil
}
