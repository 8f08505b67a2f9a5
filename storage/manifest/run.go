package manifest

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"path"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// RunName is a journal in the engine's folder. Each record is a Run, or says how one differs from the one before. It is
// not part of the manifest, because the first release must be able to open that. It ignores this file.
const RunName = "run.journal"

// A record has the generation, the epoch, one of these kinds, and ids of tables.
const (
	runWhole   = iota // all tables
	runFlushed        // the same, at the end of a run with all its writes in SSTables
	// runChanged has the tables that have come or gone since the previous record. Earlier releases read only the last
	// record, and take this for a runWhole: they learn the epoch, and keep the data of the tables that it does not name.
	runChanged
	// runTruncation has a table and the sequence number of a truncation. It is the first record and never the last, and
	// its length makes earlier releases pass over it. Later truncations are in records of Run.encodeTruncation.
	runTruncation
)

// shortRun is the number of tables up to which each record names them all. They fit into a page of the disk.
const shortRun = 250

// Run is what a start has to know of the previous run.
type Run struct {
	// Generation and Epoch name the schema that the data were written with. Epochs of different generations cannot be
	// compared.
	Generation, Epoch uint64
	// Tables has the tables of that schema, and the tables that the schema has just dropped.
	Tables idSet
	// Flushed says that the run ended with all its writes in SSTables.
	Flushed bool
	// Truncation is the last truncation that was durable in the manifest.
	Truncation Truncation
}

// idSet maps the ids that it holds to themselves.
type idSet = persistent.Map[schema.UUID, schema.UUID]

// LastRun returns the previous run in an engine's folder, or nil if none is recorded. It changes nothing.
func LastRun(fsys vfs.FS, dir string) (*Run, error) {
	records, err := commitlog.ReadJournal(fsys, path.Join(dir, RunName))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, commitlog.ErrCorrupt) { // without it a start only knows less
		return nil, nil
	}
	var run *Run
	var last Truncation
	for _, b := range records {
		run, last = decodeRun(b, run), cmp.Or(decodeTruncation(b), last)
	}
	if run != nil {
		run.Truncation = last
	}
	return run, err
}

// encode returns the record that follows the one of before, which may be nil.
func (r *Run) encode(before *Run) []byte {
	b := binary.AppendUvarint(binary.AppendUvarint(nil, r.Generation), r.Epoch)
	var since idSet
	switch {
	case r.Flushed:
		b = append(b, runFlushed)
	case before == nil || r.Tables.Len() <= shortRun,
		r.Generation != before.Generation || r.Epoch < before.Epoch: // earlier releases would take the tables that have gone for dropped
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

// decodeRun returns nil if b is not a record that can follow the one of before, which may be nil.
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

// encodeTruncation returns a runChanged that has the table twice, and then the sequence number twice in the form of an id.
// To earlier releases that is no change, and a record of another kind would make them forget the tables.
func (r *Run) encodeTruncation(t Truncation) []byte {
	var seq schema.UUID
	binary.LittleEndian.PutUint64(seq[:], t.Seq)
	return slices.Concat(r.encode(r), t.Table[:], t.Table[:], seq[:], seq[:])
}

// decodeTruncation returns the zero value for a record that has none.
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

// IsDropped reports whether a table that a schema lacks is known to be dropped: the run had it, and that schema is a
// later one. r may be nil.
func (r *Run) IsDropped(table schema.UUID, generation, epoch uint64) bool {
	return r != nil && r.Had(table) && generation == r.Generation && epoch >= r.Epoch
}

// RunJournal records the current run. Its methods are safe for concurrent use.
type RunJournal struct {
	FS  vfs.FS
	Dir string // the engine's folder

	mu      sync.Mutex         // guards the rest
	run     *Run               // nil before the first record
	journal *commitlog.Journal // nil before the first record, and after a failure
	// truncation is written whenever the journal begins anew.
	truncation Truncation
}

// Begin records the schema that writes are about to use.
func (j *RunJournal) Begin(r Run) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	r.Flushed = j.run != nil && j.run.Flushed
	before := j.run
	j.run = &r
	return j.write(before)
}

// NoteFlushed records that all writes are in SSTables, and that none follows.
func (j *RunJournal) NoteFlushed() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.run == nil || j.run.Flushed && j.journal != nil {
		return nil
	}
	j.run.Flushed = true
	return j.write(nil)
}

// NoteTruncation records the last truncation, once the manifest has it on disk.
func (j *RunJournal) NoteTruncation(m *Manifest) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	t, durable := m.lastTruncation()
	if !durable || t == j.truncation && j.journal != nil {
		return nil
	}
	if j.truncation = t; j.run == nil { // begin writes it
		return nil
	}
	if j.run.Tables.Len() > shortRun && !j.run.Flushed && j.append(j.run.encodeTruncation(t)) {
		return nil
	}
	return j.rewrite()
}

// write appends the record that follows the one of before, or begins the journal anew.
func (j *RunJournal) write(before *Run) error {
	if j.append(j.run.encode(before)) {
		return nil
	}
	return j.rewrite()
}

// append reports whether the journal has taken a record. One that has grown long takes none.
func (j *RunJournal) append(record []byte) bool {
	whole := int64(j.run.Tables.Len() * len(schema.UUID{}))
	return j.journal != nil && j.journal.Size() <= max(rewriteSize, 4*whole) && j.journal.Append(record) == nil
}

// rewrite begins the journal anew.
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
