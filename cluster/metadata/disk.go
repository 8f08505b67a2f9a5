package metadata

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// The log file is a commitlog.Journal. The first byte of a record gives its kind:
//
//	identity  the node's host id, 16 bytes; the first record of every file
//	raft      a raftpb.Message: hard state (term, vote, commit), entries, and a snapshot where the file begins anew
//	state     a State that is known while the node waits to be taken into a log that was begun anew
const (
	recordIdentity byte = iota + 1
	recordRaft
	recordState
)

// recordSize limits how many bytes of entries go into one record when the file is rewritten. A larger entry gets its own record.
const recordSize = 4 << 20

// disk holds the Raft log twice: in a file, and as a copy in memory that Raft reads.
type disk struct {
	fs     vfs.FS
	path   string
	folder *format.Folder
	// journal is the open file. It is nil after a failed rewrite, when the file may differ from the copy in memory.
	journal *commitlog.Journal
	host    schema.UUID
	hard    *raftpb.HardState
	storage *raft.MemoryStorage
	// This is the number of bytes that were appended since the file was last rewritten.
	grown int
	// size is the size of the snapshot's state, in bytes.
	size int
	// This field is the encoded State from a record of the kind recordState. A node has such a record while it waits to receive a Raft
	// log. The field is nil once there is a snapshot.
	state []byte
}

// openDisk opens the log file and reads it. If the file is new, it calls newID to make the node's host id.
func openDisk(fsys vfs.FS, path string, folder *format.Folder, newID func() schema.UUID) (*disk, error) {
	d := newDisk(fsys, path, folder)
	journal, records, err := commitlog.OpenJournal(fsys, path)
	if err != nil {
		return nil, err
	}
	d.journal = journal
	if err := folder.Join(journal); err != nil {
		return nil, errors.Join(err, journal.Close())
	}
	if len(records) == 0 {
		d.host = newID()
		if err := journal.Append(d.identity()); err != nil {
			return nil, errors.Join(err, journal.Close())
		}
		return d, nil
	}
	if err := d.loadAll(records); err != nil {
		return nil, errors.Join(err, journal.Close())
	}
	return d, nil
}

func newDisk(fsys vfs.FS, path string, folder *format.Folder) *disk {
	return &disk{fs: fsys, path: path, folder: folder, hard: new(raftpb.HardState), storage: raft.NewMemoryStorage()}
}

func (d *disk) loadAll(records [][]byte) error {
	for i, r := range records {
		if err := d.load(r, i == 0); err != nil {
			return fmt.Errorf("%s, record %d: %w", d.path, i, err)
		}
	}
	return d.storage.SetHardState(d.hard)
}

func (d *disk) identity() []byte { return append([]byte{recordIdentity}, d.host[:]...) }

func (d *disk) load(r []byte, first bool) error {
	switch {
	case first && len(r) == 17 && r[0] == recordIdentity:
		copy(d.host[:], r[1:])
		return nil
	case !first && len(r) > 0 && r[0] == recordState:
		d.state = r[1:]
		return nil
	case first || len(r) == 0 || r[0] != recordRaft:
		return errors.New("not a metadata log of this version")
	}
	m := new(raftpb.Message)
	if err := proto.Unmarshal(r[1:], m); err != nil {
		return err
	}
	if d.grown += len(r); m.Snapshot != nil {
		d.grown = 0
	}
	return d.keep(m)
}

// aloneUntil returns the last log index up to which this node was the only member of the Raft group. All entries up to that index are
// committed. It returns 0 if the group already had other members at the start of the log.
func (d *disk) aloneUntil() uint64 {
	snapshot, err := d.storage.Snapshot()
	members := snapshot.GetMetadata().GetConfState()
	if err != nil || !slices.Equal(members.GetVoters(), []uint64{raftID(d.host)}) || len(members.GetLearners())+len(members.GetVotersOutgoing()) > 0 {
		return 0
	}
	for _, e := range d.entriesAfter(d.snapshotAt()) {
		if e.GetType() != raftpb.EntryNormal {
			return e.GetIndex() - 1
		}
	}
	return d.last()
}

// last returns the index of the last entry.
func (d *disk) last() uint64 {
	last, _ := d.storage.LastIndex() // never fails
	return last
}

// entriesAfter returns the entries after an index, which must not be before the snapshot.
func (d *disk) entriesAfter(index uint64) []*raftpb.Entry {
	if index >= d.last() {
		return nil
	}
	entries, _ := d.storage.Entries(index+1, d.last()+1, math.MaxUint64) // fails only outside of the log
	return entries
}

// keep adds a record to the copy in memory.
func (d *disk) keep(m *raftpb.Message) error {
	if m.Term != nil {
		d.hard = &raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
		if err := d.storage.SetHardState(d.hard); err != nil {
			return err
		}
	}
	if m.Snapshot != nil {
		d.state, d.size = nil, len(m.Snapshot.GetData())
		if err := d.storage.ApplySnapshot(m.Snapshot); err != nil {
			return err
		}
	}
	return d.storage.Append(m.Entries)
}

// This method makes Raft's state durable. Saving a snapshot rewrites the whole file. If "hard" is nil, the last hard state in memory is
// written instead. That one may not be on disk yet, and Raft never hands it over a second time.
func (d *disk) save(hard *raftpb.HardState, entries []*raftpb.Entry, snapshot *raftpb.Snapshot) error {
	m := &raftpb.Message{Entries: entries, Snapshot: snapshot}
	hard = cmp.Or(hard, d.hard)
	m.Term, m.Vote, m.Commit = hard.Term, hard.Vote, hard.Commit
	if snapshot != nil {
		if err := d.replace(m); err != nil {
			return err
		}
		return d.keep(m)
	}
	b, err := encodeRaft(m)
	if err != nil {
		return err
	}
	if d.journal == nil {
		if err := d.rewrite(); err != nil {
			return err
		}
	}
	if err := d.journal.Append(b); err != nil {
		return err
	}
	d.grown += len(b)
	return d.keep(m)
}

// snapshotAt returns the index of the snapshot that the log begins with.
func (d *disk) snapshotAt() uint64 {
	first, _ := d.storage.FirstIndex() // never fails
	return first - 1
}

// compact replaces all entries up to the given index with a snapshot of the state.
func (d *disk) compact(index uint64, members *raftpb.ConfState, state []byte) error {
	if _, err := d.storage.CreateSnapshot(index, members, state); err != nil {
		return err
	}
	d.size = len(state)
	return d.storage.Compact(index)
}

// rewrite replaces the file with the contents of the log in memory. That drops the entries which were compacted or overwritten.
func (d *disk) rewrite() error {
	snapshot, err := d.storage.Snapshot()
	if err != nil {
		return err
	}
	last, err := d.storage.LastIndex()
	if err != nil {
		return err
	}
	if raft.IsEmptySnap(snapshot) {
		snapshot = nil
	}
	parts := []*raftpb.Message{{Term: d.hard.Term, Vote: d.hard.Vote, Commit: d.hard.Commit, Snapshot: snapshot}}
	for next := d.snapshotAt() + 1; next <= last; {
		entries, err := d.storage.Entries(next, last+1, recordSize)
		if err != nil {
			return err
		}
		parts = append(parts, &raftpb.Message{Entries: entries})
		next += uint64(len(entries))
	}
	return d.replace(parts...)
}

// This method rewrites the log file to make it smaller after a compaction. Unlike disk.rewrite, it recovers from a failure such as a full
// disk: it reopens whichever file is in place, the old or the new. That is safe because both files have all entries.
func (d *disk) shrink() error {
	whole := d.journal != nil
	err := d.rewrite()
	if err != nil && whole && d.journal == nil {
		if j, _, failed := commitlog.OpenJournal(d.fs, d.path); failed == nil {
			err = errors.Join(err, d.use(j))
		}
	}
	return err
}

func (d *disk) replace(parts ...*raftpb.Message) error {
	var records [][]byte
	if d.state != nil && parts[0].Snapshot == nil {
		records = append(records, append([]byte{recordState}, d.state...))
	}
	for _, m := range parts {
		b, err := encodeRaft(m)
		if err != nil {
			return err
		}
		records = append(records, b)
	}
	return d.begin(records...)
}

// begin replaces the file with one that holds the node's identity and the given records.
func (d *disk) begin(records ...[]byte) error {
	// An error from closing loses nothing, because each record was already synced.
	_ = d.close()
	d.grown = 0
	j, err := commitlog.ReplaceJournal(d.fs, d.path, d.folder.Version(), append([][]byte{d.identity()}, records...))
	if err != nil {
		return err
	}
	return d.use(j)
}

// use makes j the journal to which new records are appended.
func (d *disk) use(j *commitlog.Journal) error {
	d.journal = j
	if err := d.folder.Join(j); err != nil {
		return errors.Join(err, d.close())
	}
	return nil
}

// close closes the file, if it is open.
func (d *disk) close() error {
	j := d.journal
	if j == nil {
		return nil
	}
	d.folder.Leave(j)
	d.journal = nil
	return j.Close()
}

// forget discards the log, and keeps only the given encoded state. After an error, the copy in memory is unchanged.
func (d *disk) forget(state []byte) error {
	if err := d.begin(append([]byte{recordState}, state...)); err != nil {
		return err
	}
	d.hard, d.storage, d.state = new(raftpb.HardState), raft.NewMemoryStorage(), state
	return nil
}

// adopt replaces the log with a snapshot and the entries after it. After an error, the copy in memory is unchanged.
func (d *disk) adopt(log *raftpb.Message) error {
	old := *d
	d.storage = raft.NewMemoryStorage()
	err := d.keep(log)
	if err == nil {
		err = d.rewrite()
	}
	if err != nil {
		d.hard, d.storage, d.state, d.size = old.hard, old.storage, old.state, old.size
	}
	return err
}

func encodeRaft(m *raftpb.Message) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.MarshalAppend([]byte{recordRaft}, m)
}
