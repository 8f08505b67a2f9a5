// Package lastbackup remembers when helenus backup has last copied a node, and with which keys. No node can reach the store of the
// backups, so the command tells each node, and the node keeps that in a file.
package lastbackup

import (
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// The file names the last maxKeys keys, and each name has at most maxKeyName bytes.
const maxKeys, maxKeyName = 20, 64

// The file names at most maxPartial keyspaces or tables, and each name has at most maxPartialName bytes.
const maxPartial, maxPartialName = 5, 100

// Record is what a node knows of its backups. It is safe for concurrent use.
type Record struct {
	fs  vfs.FS
	dir string

	writing sync.Mutex // held while the state is replaced
	state   atomic.Pointer[state]
}

// state is the content of the file smallfile.LastBackup. The file is always plain, because it holds no rows or secrets.
type state struct {
	Snapshot time.Time `json:"snapshot,omitzero"`
	Keys     []string  `json:"keys,omitempty"`
	// Partial is admin.BackupNote.Partial of the last partial backup, until a complete one follows.
	Partial []string `json:"partial,omitempty"`
}

// Open reads the record in a data folder, which is "" for a node in memory. A file that cannot be read counts as no backup.
func Open(fsys vfs.FS, dir string, log *slog.Logger) *Record {
	r, saved := &Record{fs: fsys, dir: dir}, new(state)
	if r.state.Store(new(state)); dir == "" {
		return r
	}
	if err := smallfile.LastBackup.LoadJSON(fsys, dir, saved); err == nil {
		r.state.Store(saved)
	} else if !errors.Is(err, fs.ErrNotExist) {
		log.Warn("The age of the last backup is unknown until the next one", slog.String("file", smallfile.LastBackup.Name), slog.Any("reason", err))
	}
	return r
}

// Note durably records a backup.
func (r *Record) Note(n admin.BackupNote) error {
	if len(n.Key) > maxKeyName {
		return operations.Argument("the name of a key has at most %d bytes", maxKeyName)
	}
	r.writing.Lock()
	defer r.writing.Unlock()
	s := *r.state.Load()
	// A time from a clock that is ahead would hide that later backups fail.
	if now := time.Now(); n.Snapshot.After(now) {
		n.Snapshot = now
	}
	// A backup that was continued may end after a newer one.
	if n.Snapshot.After(s.Snapshot) || !n.Snapshot.IsZero() && s.Snapshot.After(time.Now()) {
		s.Snapshot = n.Snapshot
	}
	if len(n.Partial) > 0 || !n.Snapshot.IsZero() {
		s.Partial = sliceutil.Map(n.Partial[:min(len(n.Partial), maxPartial)], func(name string) string { return name[:min(len(name), maxPartialName)] })
	}
	if n.Key != "" && !slices.Contains(s.Keys, n.Key) {
		s.Keys = slices.Concat(s.Keys[max(len(s.Keys)+1-maxKeys, 0):], []string{n.Key})
	}
	r.state.Store(&s)
	if r.dir == "" {
		return nil
	}
	return smallfile.LastBackup.SaveJSON(r.fs, r.dir, s)
}

// Age returns the seconds since the snapshot of the last backup of all data, or nil if there was none.
func (r *Record) Age() *int64 {
	at := r.state.Load().Snapshot
	if at.IsZero() {
		return nil
	}
	return new(max(int64(time.Since(at).Seconds()), 0))
}

// Partial returns some of the keyspaces and tables that the newest backup may lack rows of. The caller must not change the result.
func (r *Record) Partial() []string { return r.state.Load().Partial }

// Keys returns the names of the keys that backups were encrypted with. The caller must not change the result.
func (r *Record) Keys() []string { return r.state.Load().Keys }
