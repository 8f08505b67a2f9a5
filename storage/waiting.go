package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/table"
)

// A schema can be older than the data. That happens if the metadata log was restored from a backup, or was begun anew on a node that
// lacked the old log's last records. So a table that the schema lacks is deleted only if its DROP is known. Otherwise the table waits: its
// SSTables stay live in the manifest, and its mutations move from the commit log to a journal. The SSTables and the mutations are used
// again when a later schema has the table.

// waitingName is the file name pattern for the journal of a table that the schema does not have yet. The journal keeps the table's
// replayed mutations, in the same record format as the commit log.
const waitingName = "waiting-%x.journal"

// sizeSuffix turns the name of such a journal into the name of its smallfile.WaitingSize.
const sizeSuffix = ".size"

// waitingBatch is how many bytes of mutations a replay collects for a table that the schema lacks, before it appends them to that table's
// journal.
const waitingBatch = 4 << 20

func waitingPath(dir string, table schema.UUID) string {
	return path.Join(dir, fmt.Sprintf(waitingName, table[:]))
}

// This type collects the replayed mutations of tables that the schema lacks, and saves them in journals.
type strays struct {
	root      *folder.Root
	isDropped func(schema.UUID) bool
	tables    map[schema.UUID]*stray
}

// This type collects the replayed mutations of one table that the schema lacks.
type stray struct {
	dropped bool
	// These fields are commit log sequence numbers. The table's mutations up to "done" were already flushed or truncated before the
	// replay. The field "last" is the number of the latest mutation that was replayed, or 0 if there is none.
	done, last uint64
	batch      []byte
	// count is the number of mutations in batch.
	count   uint64
	journal *commitlog.Journal
}

// add collects one encoded mutation, as request.SplitMutations yields it.
func (s *strays) add(seq uint64, one []byte) error {
	id := schema.UUID(one[:16])
	t := s.tables[id]
	if t == nil {
		kept := s.root.Manifest.Entry(id)
		t = &stray{dropped: s.isDropped(id), done: max(kept.Flushed, kept.Truncated)}
		s.tables[id] = t
	}
	if seq <= t.done {
		return nil
	}
	if t.last = seq; t.dropped {
		return nil
	}
	if t.batch, t.count = append(t.batch, one...), t.count+1; len(t.batch) < waitingBatch {
		return nil
	}
	return s.save(id, t)
}

// save appends a table's batch to its journal.
func (s *strays) save(id schema.UUID, t *stray) (err error) {
	if t.count == 0 {
		return nil
	}
	if t.journal == nil {
		if t.journal, _, err = commitlog.OpenJournal(s.root.FS, waitingPath(s.root.Dir, id)); err != nil {
			return err
		}
	}
	err = t.journal.Append(append(binary.AppendUvarint(nil, t.count), t.batch...))
	t.batch, t.count = t.batch[:0], 0
	return err
}

// finish saves the remaining batches of mutations to their journals. It then records in the manifest that later replays must skip these
// mutations in the commit log. Otherwise a replay could apply them to a new table that reuses the old table's id.
func (s *strays) finish() error {
	var ed manifest.Edit
	for id, t := range s.tables {
		if err := s.save(id, t); err != nil {
			return err
		}
		if t.journal != nil {
			size := strconv.AppendInt(nil, t.journal.Size(), 10)
			if err := sizeFile(waitingPath(s.root.Dir, id)).Save(s.root.FS, s.root.Dir, size); err != nil {
				return err
			}
		}
		if t.last > 0 {
			ed = ed.Flushed(id, t.last)
		}
	}
	return s.root.Manifest.Commit(ed)
}

func (s *strays) close() {
	for _, t := range s.tables {
		if t.journal != nil {
			_ = t.journal.Close() // each record was already synced
		}
	}
}

// findWaitingWrites looks for journals that hold the mutations of tables which an earlier schema lacked. It applies each journal whose
// table is now in the schema, and lists the other journals in stats.Waiting. It also finds the writes that the end of the previous run has
// interrupted (see CompleteWrites).
func (e *Engine) findWaitingWrites(stats *Stats) error {
	if err := e.viewWrites.loadIntents(); err != nil {
		return err
	}
	names, err := e.opts.FS.List(e.dir)
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, sizeSuffix)
	}
	for _, name := range slices.Compact(names) {
		var hex []byte
		if _, bad := fmt.Sscanf(name, waitingName, &hex); bad != nil || len(hex) != len(schema.UUID{}) {
			continue
		}
		id := schema.UUID(hex)
		if st := e.tables.Get(id); st != nil {
			err = errors.Join(err, e.applyWaiting(st))
		} else {
			e.waiting[id] = true
			stats.Waiting = append(stats.Waiting, waitingPath(e.dir, id))
		}
	}
	return err
}

// openWaiting opens the SSTables of a table that earlier schemas lacked, before its store is in use. The table's indexes are built again.
func (e *Engine) openWaiting(st *table.Store) error {
	st.BeginRebuild()
	opening := e.tables.NewOpening()
	return errors.Join(e.tables.NoteBuilt(st.Current().Indexes, false), opening.Add(st, true, &folder.Findings{}), opening.Finish(e.unopenable))
}

// This method handles tables that had data on this node but were missing from the schema until now. It replays the mutations that were
// saved for these tables, and builds their indexes. Call it after openWaiting, once the tables' stores accept writes. The caller holds
// e.change.
func (e *Engine) admit(arrived []*table.Store) {
	for _, st := range arrived {
		delete(e.waiting, st.ID)
		for _, s := range st.Current().IndexStores() {
			e.compactions.Add(table.Compactable{Store: s})
		}
		e.bg.Report(e.applyWaiting(st), "replay of "+waitingPath(e.dir, st.ID))
	}
	if len(arrived) > 0 {
		e.buildIndexes()
	}
}

// applyWaiting applies the mutations that were saved in a journal while the schema lacked their table, and removes the journal.
func (e *Engine) applyWaiting(st *table.Store) error {
	name, t := waitingPath(e.dir, st.ID), st.Schema()
	records, err := commitlog.ReadJournal(e.opts.FS, name)
	missing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !missing {
		return err
	}
	if err := forgetSize(&e.opts, name); err != nil || missing {
		return err
	}
	for _, record := range records {
		ms, err := request.DecodeMutations(record, func(schema.UUID) *schema.Table { return t })
		if err != nil {
			return fmt.Errorf("%s: %w: %w", name, err, ErrCorrupt)
		}
		for i := range ms {
			if err := e.applyMakingRoom(context.Background(), ms[i:i+1]); err != nil {
				return err
			}
		}
	}
	if err := e.log.Sync(); err != nil {
		return err
	}
	return errors.Join(e.opts.FS.Remove(name), e.opts.FS.SyncDir(e.dir))
}

// sizeFile returns the file that records a journal's length.
func sizeFile(journal string) smallfile.File {
	return smallfile.WaitingSize.Named(path.Base(journal) + sizeSuffix)
}

// forgetSize removes the file that records a journal's length. If the journal is shorter than recorded, it first reports that writes are
// lost.
func forgetSize(o *Options, journal string) error {
	text, err := sizeFile(journal).Load(o.FS, path.Dir(journal))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// A missing journal counts as having the size 0.
	info, _ := o.FS.Stat(journal)
	if size, _ := strconv.ParseInt(string(text), 10, 64); info.Size < size {
		if o.Log != nil {
			o.Log.Error("A journal of writes that have waited for their table is cut or missing: they are lost here", slog.String("file", journal))
		}
		if o.LogLost != nil {
			if err := o.LogLost(); err != nil {
				return err
			}
		}
	}
	return errors.Join(o.FS.Remove(journal+sizeSuffix), o.FS.SyncDir(path.Dir(journal)))
}
