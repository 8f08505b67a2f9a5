package crypt

import (
	"cmp"
	"context"
	"path"
	"sync"

	"github.com/helenusdb/helenus/storage/vfs"
)

// Found is a file that a survey has found.
type Found struct {
	Name string
	Role Role
	// Key is the name of the file's key, or "" for a plain file.
	Key string
	// Stale says that a new file would be stored with another key, or without one.
	Stale bool
	// Lost says that the file opens only with a data key that Keyring.Inherit has taken over.
	Lost bool
	// Bytes is the size on the disk.
	Bytes int64
}

// maxDepth limits how deep a survey goes, because symbolic links can form a circle. The deepest file of a node belongs to an index in a
// snapshot, and lies five folders down.
const maxDepth = 7

// Survey reads the header of each file below some folders, and changes nothing. It calls "found" for each encrypted file, and for each
// plain file whose role says that a node has written it. The calls come one at a time.
//
// Survey stops with a *KeyError at the first file that the given keys cannot open. It goes on after other errors, and returns the first.
func (f *FS) Survey(ctx context.Context, keys *Keyring, dirs []string, found func(Found)) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	s := &survey{fs: f, keys: cmp.Or(keys, Reading()), found: found, stop: stop}
	for _, dir := range dirs {
		s.walk(ctx, dir, 0)
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	return s.failure
}

// SyncFolders syncs the given folders and all folders below them.
func (f *FS) SyncFolders(dirs []string) error { return f.syncFolders(dirs, 0) }

func (f *FS) syncFolders(names []string, depth int) error {
	for _, dir := range names {
		if info, err := f.FS.Stat(dir); err != nil || !info.Dir || depth > maxDepth || path.Base(dir) == "lost+found" {
			continue // the node may have removed it
		}
		below, err := f.List(dir)
		for i, name := range below {
			below[i] = path.Join(dir, name)
		}
		if err = unlessMissing(cmp.Or(err, f.SyncDir(dir))); err == nil {
			err = f.syncFolders(below, depth+1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// survey is one call of FS.Survey.
type survey struct {
	fs   *FS
	keys *Keyring
	stop context.CancelCauseFunc

	mu      sync.Mutex // guards the rest
	found   func(Found)
	failure error
}

func (s *survey) walk(ctx context.Context, dir string, depth int) {
	names, err := s.fs.List(dir)
	s.note(err)
	folders := make([]bool, len(names))
	vfs.Each(s.fs, len(names), func(i int) {
		name := path.Join(dir, names[i])
		if ctx.Err() != nil || names[i] == "lost+found" || roleOf(name) == AlwaysPlain {
			return
		}
		info, err := s.fs.FS.Stat(name)
		// An encrypted SSTable gets its header at once. So an empty one may be a plain SSTable that is about to be written.
		if folders[i] = info.Dir; err == nil && (info.Size > 0 || !info.Dir && roleOf(name) == SSTable) {
			err = s.examine(name, info.Size)
		}
		s.note(err)
	})
	for i, name := range names {
		if folders[i] && depth < maxDepth && ctx.Err() == nil {
			s.walk(ctx, path.Join(dir, name), depth+1)
		}
	}
}

func (s *survey) examine(name string, size int64) error {
	h, err := s.fs.headerOf(name)
	file := Found{Name: name, Role: roleOf(name), Bytes: size}
	switch {
	case h == nil && file.Role == Unknown, h != nil && h.damaged:
		return nil
	case err != nil:
		return err
	case h != nil:
		k, err := s.keys.unwrap(name, h.wrappedKey)
		if err != nil {
			s.stop(err)
			return nil
		}
		file.Key, file.Lost = h.name, k.lost
	}
	file.Stale = s.keys.isStale(h)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.found(file)
	return nil
}

// note records an error, unless it only says that the node has removed a file meanwhile.
func (s *survey) note(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil {
		s.failure = unlessMissing(err)
	}
}

// Check returns a *KeyError if the file with the given name is encrypted with a key that is not at hand. Otherwise it returns nil, even if
// the file cannot be read.
func (f *FS) Check(name string) error {
	h, _ := f.headerOf(name) // the owner of the file reports a failure
	if h == nil || h.damaged {
		return nil
	}
	_, err := cmp.Or(f.Keys(), Reading()).unwrap(name, h.wrappedKey)
	return err
}
