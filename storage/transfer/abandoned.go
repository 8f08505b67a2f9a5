package transfer

import (
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// DiscardStaged removes the files that restores have staged for a table that was truncated. If an import is reading them, it leaves them
// to ExpireStaged.
func (tr *Service) DiscardStaged(st *table.Store) error {
	end, free := tr.imports.TryTake(st.ID)
	if !free {
		return nil
	}
	defer end()
	return tr.removeJobs(st)
}

// ExpireStaged removes the files of each job that has received nothing since the given time. The job can still be continued, and then
// sends them again. Its empty marks stay as long as the table holds only the job's rows, because they let the job accept those rows.
func (tr *Service) ExpireStaged(idleSince time.Time, log *slog.Logger) (err error) {
	if tr.root.Dir == "" {
		return nil
	}
	for st := range tr.tables.All().Values() {
		if end, free := tr.imports.TryTake(st.ID); free {
			err = errors.Join(err, tr.eachJob(st, func(job string) error { return tr.expire(st, job, idleSince, log) }))
			end()
		}
	}
	return err
}

func (tr *Service) expire(st *table.Store, job string, idleSince time.Time, log *slog.Logger) error {
	fsys := tr.root.FS
	if changed, err := changedSince(fsys, job, idleSince); changed || err != nil {
		return err
	}
	err := eachIn(fsys, job, func(attempt string) error {
		if info, err := fsys.Stat(attempt); err != nil || !info.Dir {
			return err
		}
		log.Info("The files of an abandoned restore are deleted", slog.String("folder", attempt))
		return removeReceived(fsys, attempt)
	})
	if newest, _ := newestOf(fsys, job, newestMark); err != nil || tr.holds(st.ID) && !holdsNewer(st, newest) {
		return err
	}
	return vfs.RemoveAll(fsys, job)
}

// changedSince reports whether a file, or any file below a folder, was written after the given time.
func changedSince(fsys vfs.FS, name string, since time.Time) (changed bool, err error) {
	info, err := fsys.Stat(name)
	if err != nil || info.ModTime.After(since) || !info.Dir {
		return info.ModTime.After(since), err
	}
	err = eachIn(fsys, name, func(inner string) (err error) {
		if !changed {
			changed, err = changedSince(fsys, inner, since)
		}
		return err
	})
	return changed, err
}

// removeJobs removes everything that restores have staged for a table.
func (tr *Service) removeJobs(st *table.Store) error {
	return tr.eachJob(st, func(job string) error {
		if err := removeAttempts(tr.root.FS, job, newestMark); err != nil {
			return err
		}
		return vfs.RemoveAll(tr.root.FS, job)
	})
}

// ofJob matches the names in the folder of a job: attempts and marks.
var ofJob = regexp.MustCompile(`^(\w+_\d+(\.imported|\.none)?|newest\.\d+\.-?\d+)$`)

// eachJob calls f with the folder of each job of a table, and then removes the folder "staging" if it is empty. It skips other content,
// because an operator may have chosen the same name for a folder of files to import.
func (tr *Service) eachJob(st *table.Store, f func(job string) error) error {
	dir, found := path.Join(st.Dir, stagingDir), false
	err := eachIn(tr.root.FS, dir, func(job string) error {
		if names, err := tr.root.FS.List(job); err == nil && (len(names) == 0 || slices.ContainsFunc(names, ofJob.MatchString)) {
			found = true
			return f(job)
		}
		return nil
	})
	if found {
		_ = tr.root.FS.RemoveDir(dir) // this fails if a job is left
	}
	return err
}

// removeAttempts empties the folder of a job, except for the marks whose names begin with "keep".
func removeAttempts(fsys vfs.FS, job, keep string) error {
	return eachIn(fsys, job, func(name string) error {
		info, err := fsys.Stat(name)
		switch {
		case err != nil || strings.HasPrefix(path.Base(name), keep):
			return err
		case info.Dir:
			return removeReceived(fsys, name)
		}
		return fsys.Remove(name)
	})
}

// removeReceived removes the folder of an attempt. The files that belong to no SSTable go first, because they are the sender's receipts.
// If a crash left a receipt without its SSTable, the continued restore would skip that SSTable.
func removeReceived(fsys vfs.FS, dir string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	receipts := slices.DeleteFunc(names, func(name string) bool {
		_, _, err := sstable.ParseFile(name)
		return err == nil
	})
	for _, name := range receipts {
		if err := fsys.Remove(path.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	return vfs.RemoveAll(fsys, dir)
}

// eachIn calls f with the path of each entry of a folder, until f fails. The folder need not exist.
func eachIn(fsys vfs.FS, dir string, f func(name string) error) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for i := 0; i < len(names) && err == nil; i++ {
		err = f(path.Join(dir, names[i]))
	}
	return err
}
