package transfer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// These constants name files and folders below a table's folder. The folder staging/<job>/<attempt> holds the received files. An empty
// marker file beside that folder records that the files were imported. The name of another one, which begins with newestMark, holds the
// newest timestamp in the received files.
const (
	stagingDir   = "staging"
	importedMark = ".imported"
	noneMark     = ".none"
	partialMark  = ".partial."
	newestMark   = "newest."
)

// Staging collects SSTables for a table, across restarts, and then makes all of them live at once. If they became live
// one by one, compaction could purge a tombstone before the rows that it deletes have arrived.
type Staging struct {
	service *Service
	store   *table.Store
	dir     string
	// newest is the beginning of the name of the job's newestMark. A mark from before a truncation has another beginning.
	newest string
}

// Staging returns the staging area for one attempt of a job. An attempt is named by the node's token ranges and by the time at which the
// table was last truncated or dropped. It does not reuse the files of other attempts.
func (tr *Service) Staging(id schema.UUID, job, ranges string, emptiedAt int64) (*Staging, error) {
	attempt := fmt.Sprintf("%s_%d", ranges, emptiedAt)
	st, err := tr.find(id)
	if err = errors.Join(err, folder.CheckName(job), folder.CheckName(attempt)); err != nil {
		return nil, err
	}
	return &Staging{tr, st, path.Join(st.Dir, stagingDir, job, attempt), fmt.Sprintf("%s%d.", newestMark, emptiedAt)}, nil
}

func (s *Staging) has(name string) bool {
	_, err := s.service.root.FS.Stat(name)
	return err == nil
}

// Occupied reports whether the table holds data that the job has not brought. The job's rows come by its import, or by a repair from a
// replica that has imported them earlier. Either way they are no newer than the files that this node has received, unlike the rows that
// clients write after the job was abandoned.
func (s *Staging) Occupied() bool {
	newest, known := newestOf(s.service.root.FS, path.Dir(s.dir), s.newest)
	if !known { // older versions wrote no newestMark
		return s.service.holds(s.store.ID) && !s.has(s.dir+importedMark)
	}
	return holdsNewer(s.store, newest)
}

// Largest returns the size in bytes above which an SSTable must be divided before it is sent, or 0 for no limit.
func (s *Staging) Largest() int64 { return s.service.largest(s.store) }

// Begun reports whether some attempt of the job has begun, and the job has not ended.
func (s *Staging) Begun() bool { return s.has(path.Dir(s.dir)) }

// newestOf returns the greatest timestamp in those marks of a job's folder whose names have the given beginning.
func newestOf(fsys vfs.FS, job, beginning string) (newest int64, known bool) {
	newest = row.NoTimestamp
	names, _ := fsys.List(job) // a job that has not begun has no folder
	for _, name := range names {
		if at, err := strconv.ParseInt(name[strings.LastIndex(name, ".")+1:], 10, 64); err == nil && strings.HasPrefix(name, beginning) {
			newest, known = max(newest, at), true
		}
	}
	return newest, known
}

func holdsNewer(st *table.Store, timestamp int64) bool {
	v := st.Acquire()
	defer v.Release()
	return v.MaxTimestamp() > timestamp
}

// Begin begins or continues the attempt. It returns the names of the files received so far, and reports whether the attempt has already
// imported its files. A job calls Begin on all nodes again once they have all files, and before any of them imports.
func (s *Staging) Begin(ctx context.Context) (files []string, imported bool, err error) {
	err = s.inTurn(ctx, func() (err error) {
		files, imported, err = s.begin()
		return err
	})
	return files, imported, err
}

func (s *Staging) begin() (files []string, imported bool, err error) {
	fsys, job := s.service.root.FS, path.Dir(s.dir)
	marked := s.has(s.dir + importedMark)
	if marked && s.service.holds(s.store.ID) || s.has(s.dir+noneMark) {
		return nil, true, nil
	}
	if marked || !s.has(s.dir) {
		if err := removeAttempts(fsys, job, s.newest); err != nil {
			return nil, false, err
		}
	} else if err := s.noteNewest(); err != nil {
		return nil, false, err
	}
	if err := errors.Join(fsys.MkdirAll(s.dir), fsys.SyncDir(job), fsys.SyncDir(path.Dir(job)), fsys.SyncDir(path.Dir(path.Dir(job)))); err != nil {
		return nil, false, err
	}
	files, err = fsys.List(s.dir)
	return slices.DeleteFunc(files, func(name string) bool { return strings.Contains(name, partialMark) }), false, err
}

// noteNewest records the newest timestamp of the SSTables that have arrived.
func (s *Staging) noteNewest() error {
	fsys, job := s.service.root.FS, path.Dir(s.dir)
	found, err := sstable.List(fsys, s.dir)
	noted, _ := newestOf(fsys, job, s.newest)
	newest := noted
	for _, d := range found {
		// An SSTable that does not open is incomplete or damaged, and none of its rows will become live.
		if r, err := sstable.Open(fsys, s.dir, d, sstable.OpenOptions{Table: s.store.Schema()}); err == nil {
			newest = max(newest, r.Statistics().Stats.MaxTimestamp)
			r.Close()
		}
	}
	if err != nil || newest == noted {
		return err
	}
	return vfs.WriteFile(fsys, path.Join(job, s.newest+strconv.FormatInt(newest, 10)), nil)
}

// ErrDiscarded says that the files of an attempt are gone.
var ErrDiscarded = errors.New("the table was truncated, dropped or restored by somebody else meanwhile, or the disk had no room")

// inTurn runs a step while no other import works on the table.
func (s *Staging) inTurn(ctx context.Context, step func() error) error {
	end, err := s.service.imports.Take(ctx, s.store.ID)
	if err != nil {
		return err
	}
	defer end()
	return s.unlessDropped(step())
}

// unlessDropped returns err, the result of a step, if the table still exists. If the table was dropped during the step, it removes the
// staged files and returns ErrDiscarded.
func (s *Staging) unlessDropped(err error) error {
	tr := s.service
	if tr.tables.Get(s.store.ID) == s.store {
		return err
	}
	// Remove nothing if a new table has the same id, because that table may be using the folder.
	if tr.tables.Get(s.store.ID) == nil {
		tr.Abandon(s.store)
		tr.root.RemoveDropped(s.store.Dir)
	}
	return ErrDiscarded
}

// Put stores a file of the given size durably. After an error the file is not there.
func (s *Staging) Put(name string, size int64, r io.Reader) error {
	if err := s.unlessDropped(s.put(name, size, r)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return ErrDiscarded
}

func (s *Staging) put(name string, size int64, r io.Reader) error {
	if err := folder.CheckName(name); err != nil {
		return err
	}
	fsys := s.service.root.FS
	if room, _, err := s.service.host.Room(s.dir); err == nil && room < size {
		s.giveRoomBack()
		return fmt.Errorf("%s needs %d bytes, but the disk has only %d free", name, size, room)
	}
	partial := path.Join(s.dir, name+partialMark+rand.Text())
	f, err := fsys.Create(partial)
	if err != nil {
		return err
	}
	if _, err = io.CopyN(io.NewOffsetWriter(vfs.Trickle(f, false), 0), r, size); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, fsys.Remove(partial))
	}
	return errors.Join(fsys.Rename(partial, path.Join(s.dir, name)), fsys.SyncDir(s.dir))
}

// giveRoomBack removes the received files of an attempt that does not fit. The node would otherwise refuse all writes until they expire.
func (s *Staging) giveRoomBack() {
	if end, free := s.service.imports.TryTake(s.store.ID); free {
		defer end()
		_ = removeReceived(s.service.root.FS, s.dir) // the caller reports the lack of room, and what stays expires
	}
}

// Import verifies the SSTables, makes them live, and finally calls the callback "then". Import can be repeated after an error or a crash.
// If an SSTable is damaged, all files are dropped, so that the next attempt receives them again.
func (s *Staging) Import(ctx context.Context, then func() error) error {
	return s.inTurn(ctx, func() error { return s.importAll(ctx, then) })
}

func (s *Staging) importAll(ctx context.Context, then func() error) error {
	fsys := s.service.root.FS
	if !s.has(s.dir) {
		return ErrDiscarded
	}
	if _, err := s.service.importFolder(ctx, s.store, s.dir, ImportOptions{Copy: true, Again: true, SameTable: true}); errors.Is(err, sstable.ErrCorrupt) {
		return errors.Join(err, removeReceived(fsys, s.dir))
	} else if err != nil {
		return err
	}
	if err := then(); err != nil {
		return err
	}
	mark := noneMark
	if s.service.holds(s.store.ID) {
		mark = importedMark
	}
	if err := errors.Join(vfs.WriteFile(fsys, s.dir+mark, nil), fsys.SyncDir(path.Dir(s.dir))); err != nil {
		return err
	}
	return removeReceived(fsys, s.dir)
}

// End removes the table's staged files, both those of this job and those of all abandoned jobs.
func (s *Staging) End(ctx context.Context) error {
	return s.inTurn(ctx, func() error { return s.service.removeJobs(s.store) })
}
