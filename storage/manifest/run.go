package manifest

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"path"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// RunName is the name of the run journal in the engine's folder. Each record is a Run, or the difference between a Run and the previous
// one. The journal is separate from the manifest, because the first release must be able to open the manifest. That release ignores the
// run journal.
const RunName = "run.journal"

// These are the kinds of records in the run journal. A record consists of the schema's generation, its epoch, the kind, and a list of
// table ids.
const (
	// runWhole lists all tables.
	runWhole = iota
	// runFlushed also lists all tables. It is written at the end of a run whose writes are all in SSTables.
	runFlushed
	// runChanged lists the tables that were added or removed since the previous record. Older releases read only the last record, and
	// treat this kind as runWhole. That does no harm: they learn the right epoch, and they keep the data of tables that the record does
	// not name.
	runChanged
	// runTruncation holds a table and the sequence number of a truncation. It does not change the Run of the previous record.
	runTruncation
)

// shortRun is the largest number of tables for which every record lists all tables. That many ids fit into one disk page.
const shortRun = 250

// Run holds what a starting node has to know about its previous run. A run lasts from a start of the node until it stops or crashes.
type Run struct {
	// Generation and Epoch name the schema that the data were written with. Epochs of different generations cannot be
	// compared.
	Generation, Epoch uint64
	// Tables holds the ids of the tables in the run's schema, and also the ids of the tables that this schema has just dropped.
	Tables idSet
	// Flushed says that the run ended with all its writes in SSTables.
	Flushed bool
	// Truncation is the last truncation that was durable in the manifest.
	Truncation Truncation
}

// idSet is a set of table ids. It is stored as a map in which each id is its own value.
type idSet = immutable.Map[schema.UUID, schema.UUID]

// LastRun reads the record of the previous run from an engine's folder. It returns nil if no run is recorded. It changes no file.
func LastRun(fsys vfs.FS, dir string) (*Run, error) {
	records, err := commitlog.ReadJournal(fsys, path.Join(dir, RunName))
	// A node can start without the journal. The node then just knows less about its previous run.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, commitlog.ErrCorrupt) {
		return nil, nil
	}
	var run *Run
	var last Truncation
	for _, b := range records {
		if t := decodeTruncation(b); t != (Truncation{}) {
			last = t
		} else {
			run = decodeRun(b, run)
		}
	}
	if run != nil {
		run.Truncation = last
	}
	return run, err
}

// This method returns the journal record for r. The parameter "before" is the Run that the previous record holds, or nil if there is no
// previous record.
func (r *Run) encode(before *Run) []byte {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, r.Generation), r.Epoch)
	var since idSet
	switch {
	case r.Flushed:
		b = append(b, runFlushed)
	case before == nil || r.Tables.Len() <= shortRun,
		// The new schema is not a successor of the previous one, so list all tables. A list of changes would name the tables that the new
		// schema lacks, and older releases would conclude that they were dropped.
		r.Generation != before.Generation || r.Epoch < before.Epoch:
		b = append(b, runWhole)
	default:
		b, since = append(b, runChanged), before.Tables
	}
	for was, is := range r.Tables.Diff(since) {
		id := cmp.Or(was, is)
		b = append(b, id[:]...)
	}
	return b
}

// decodeRun decodes the journal record b. The parameter "before" is the Run that the previous record holds, or nil if there is no previous
// record. The result is nil if b is not a valid record at this position.
func decodeRun(b []byte, before *Run) *Run {
	in := row.Reader{B: b}
	r := &Run{Generation: in.Uvarint(), Epoch: in.Uvarint()}
	kind := in.Byte()
	const size = len(schema.UUID{})
	if in.Bad || len(in.B)%size != 0 || kind == runChanged && before == nil {
		return nil
	}
	if r.Flushed = kind == runFlushed; kind == runChanged {
		r.Tables = before.Tables
	}
	for ; len(in.B) > 0; in.B = in.B[size:] {
		if id := schema.UUID(in.B); r.Had(id) {
			r.Tables = r.Tables.Without(id)
		} else {
			r.Tables = r.Tables.With(id, id)
		}
	}
	return r
}

func (t Truncation) encode() []byte {
	return binary.LittleEndian.AppendUint64(append([]byte{0, 0, runTruncation}, t.Table[:]...), t.Seq)
}

// decodeTruncation returns the truncation in a journal record, or the zero value if the record has none. Versions up to 0.5.0 have also
// written a truncation as a record of the kind runChanged, with the table's id twice, and then twice the sequence number, padded to the
// size of an id.
func decodeTruncation(b []byte) Truncation {
	const size = len(schema.UUID{})
	in := row.Reader{B: b}
	_, _ = in.Uvarint(), in.Uvarint()
	switch kind := in.Byte(); {
	case kind == runTruncation && len(in.B) == size+8:
		return Truncation{schema.UUID(in.B), binary.LittleEndian.Uint64(in.B[size:])}
	case kind == runChanged && len(in.B) == 4*size && schema.UUID(in.B) == schema.UUID(in.B[size:]):
		return Truncation{schema.UUID(in.B), binary.LittleEndian.Uint64(in.B[2*size:])}
	}
	return Truncation{}
}

// Had reports whether the run's last schema had a table, or had just dropped it.
func (r *Run) Had(table schema.UUID) bool { return r.Tables.Has(table) }

// Dropped returns the tables of the run that a later schema lacks.
func (r *Run) Dropped(generation uint64, s *schema.Snapshot) (ids []schema.UUID) {
	for id := range r.Tables.Keys() {
		if !s.ByID.Has(id) && r.IsDropped(id, generation, s.Epoch) {
			ids = append(ids, id)
		}
	}
	return ids
}

// IsDropped reports whether a table is known to have been dropped. The caller has found the table missing from a schema, and passes that
// schema's generation and epoch. The table counts as dropped if it was in the run r, the generation equals r.Generation, and the epoch is
// at least r.Epoch. r may be nil.
func (r *Run) IsDropped(table schema.UUID, generation, epoch uint64) bool {
	return r != nil && r.Had(table) && generation == r.Generation && epoch >= r.Epoch
}

// RunJournal records the current run. Its methods are safe for concurrent use.
type RunJournal struct {
	FS  vfs.FS
	Dir string // the engine's folder

	mu      longlock.Disk      // guards the rest
	run     *Run               // nil before the first record
	journal *commitlog.Journal // nil before the first record, and after a failure
	// truncation is the last truncation. It is written first whenever the journal is rewritten.
	truncation Truncation
}

// Begin records a schema in the journal, before any write uses that schema.
func (j *RunJournal) Begin(r Run) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	r.Flushed = j.run != nil && j.run.Flushed
	before := j.run
	j.run = &r
	return j.write(before)
}

// NoteFlushed records that all writes are in SSTables, and that no more writes will follow.
func (j *RunJournal) NoteFlushed() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.run == nil || j.run.Flushed && j.journal != nil {
		return nil
	}
	j.run.Flushed = true
	return j.write(nil)
}

// NoteTruncation records the last truncation in the journal, provided that the manifest already has that truncation on disk.
func (j *RunJournal) NoteTruncation(m *Manifest) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	t, durable := m.lastTruncation()
	if !durable || t == j.truncation && j.journal != nil {
		return nil
	}
	// Begin will write the truncation with its first record.
	if j.truncation = t; j.run == nil {
		return nil
	}
	if j.run.Tables.Len() > shortRun && !j.run.Flushed && j.append(t.encode()) {
		return nil
	}
	return j.rewrite()
}

// This method appends a record for the current run, or rewrites the journal if it cannot append. The parameter "before" is the Run that
// the previous record holds, or nil if there is no previous record.
func (j *RunJournal) write(before *Run) error {
	if j.append(j.run.encode(before)) {
		return nil
	}
	return j.rewrite()
}

// This method appends a record and reports whether it did. It refuses when the journal has grown long enough to be rewritten.
func (j *RunJournal) append(record []byte) bool {
	whole := int64(j.run.Tables.Len() * len(schema.UUID{}))
	return j.journal != nil && j.journal.Size() <= max(rewriteSize, 4*whole) && j.journal.Append(record) == nil
}

// rewrite replaces the journal with a new one that holds only the last truncation and the current run.
func (j *RunJournal) rewrite() (err error) {
	j.Close()
	var records [][]byte
	if j.truncation.Seq > 0 {
		records = append(records, j.truncation.encode())
	}
	j.journal, err = commitlog.ReplaceJournal(j.FS, path.Join(j.Dir, RunName), format.V1, append(records, j.run.encode(nil)))
	return err
}

// Close closes the journal. No other method may be running.
func (j *RunJournal) Close() {
	if j.journal != nil {
		_ = j.journal.Close() // each record was already synced
		j.journal = nil
	}
}
