package crypt

import (
	"io/fs"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/vfs"
)

// shared is an open file other than an SSTable. All who have opened the file share it, for two reasons. A read must not see a block while
// an append encrypts that block again. And a rewrite must move all users to the new file.
type shared struct {
	vfs.NoAdvice // only SSTables are large enough to need any

	fs    *FS
	name  string // "" if the file has been removed or replaced
	users atomic.Int32

	// syncing is held shared during a sync, and exclusively while the file is replaced. A sync does not hold mu, so that appends go on.
	syncing longlock.SharedDisk
	mu      longlock.SharedDisk // guards the rest; taken after syncing
	content
	// reserved is the size for which the file's owner has reserved disk space.
	reserved int64
	// unsyncedDir is the file's folder, as long as a power cut could bring back the file that a rewrite has replaced.
	unsyncedDir string
}

// handle is one user's reference to a shared file.
type handle struct {
	*shared
	closed atomic.Bool
}

func (s *shared) newHandle() *handle {
	s.users.Add(1)
	return &handle{shared: s}
}

// createShared creates a file that stays empty until its first write. So it gets the key of that moment, and an empty file needs neither
// a key nor room.
func (f *FS) createShared(name string) (vfs.File, error) {
	n := f.names.lock(name)
	defer n.unlock()
	raw, err := f.FS.Create(name)
	if err != nil {
		return nil, err
	}
	n.set(&shared{fs: f, content: content{raw: raw, plain: raw}})
	return n.file.newHandle(), nil
}

func (f *FS) openShared(name string) (vfs.File, error) {
	n := f.names.lock(name)
	defer n.unlock()
	if n.file == nil {
		c, err := f.openContent(name)
		if err != nil {
			return nil, err
		}
		n.set(&shared{fs: f, content: c})
	}
	return n.file.newHandle(), nil
}

// describeShared returns the header of a file, which is nil for a plain one, and its plain size.
func (f *FS) describeShared(name string) (*header, int64, error) {
	file, err := f.openShared(name)
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = file.Close() }() // only read
	s := file.(*handle).shared
	s.mu.RLock()
	defer s.mu.RUnlock()
	size, err := s.plain.Size()
	return s.header, size, err
}

// Close implements io.Closer.
func (h *handle) Close() error {
	if h.closed.Swap(true) {
		return fs.ErrClosed
	}
	n := h.fs.names.lockFile(h.shared)
	last := h.users.Add(-1) == 0
	if n != nil {
		if last {
			n.set(nil)
		}
		n.unlock()
	}
	if !last {
		return nil
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.raw.Close()
}

// ReadAt implements io.ReaderAt.
func (s *shared) ReadAt(p []byte, off int64) (int, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.plain.ReadAt(p, off)
}

// Size implements vfs.File.
func (s *shared) Size() (int64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.plain.Size()
}

// WriteAt implements io.WriterAt. While new files are encrypted, it adds nothing to a plain file, but encrypts that file first.
func (s *shared) WriteAt(p []byte, off int64) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if keys := s.fs.Keys(); s.header == nil && len(p) > 0 && keys.KeyName() != "" {
		if err := s.encryptLocked(keys); err != nil {
			return 0, err
		}
	}
	return s.plain.WriteAt(p, off)
}

// encryptLocked makes a plain file an encrypted one. It may release s.mu for a while.
func (s *shared) encryptLocked(keys *Keyring) error {
	size, err := s.raw.Size()
	if err != nil {
		return err
	}
	if size > 0 {
		s.mu.Unlock()
		defer s.mu.Lock()
		return s.rewrite()
	}
	b, h, err := newBlocks(s.raw, s.fs.names.nameOf(s), keys)
	if err == nil && s.reserved > 0 {
		err = b.Reserve(s.reserved)
	}
	if err == nil {
		s.plain, s.header = b, h
	}
	return err
}

// Truncate implements vfs.File.
func (s *shared) Truncate(size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	// A file whose header is damaged can only begin again, with a new header at its next write.
	if s.reserved = 0; size == 0 && s.header != nil && s.header.damaged {
		err := s.raw.Truncate(0)
		if err == nil {
			s.plain, s.header = s.raw, nil
			s.fs.trust(s.fs.names.nameOf(s))
		}
		return err
	}
	return s.plain.Truncate(size)
}

// Reserve implements vfs.File.
func (s *shared) Reserve(size int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	stored := size
	if s.header != nil || s.fs.Keys().KeyName() != "" {
		stored = sectors.stored(size)
	}
	err := s.raw.Reserve(stored)
	if err != nil {
		return err
	}
	s.reserved = max(s.reserved, size)
	// The commit log reserves a segment's space in the background. The sync of the header is done then too, so that no client waits for it.
	if keys := s.fs.Keys(); s.header == nil && keys.KeyName() != "" && isSegment(s.fs.names.nameOf(s)) {
		if err := s.encryptLocked(keys); err != nil {
			return err
		}
		if b, ok := s.plain.(*blocks); ok {
			return b.writeHeader()
		}
	}
	return nil
}

// Sync implements vfs.File.
func (s *shared) Sync() error {
	s.syncing.RLock()
	defer s.syncing.RUnlock()
	s.mu.RLock()
	raw, dir := s.raw, s.unsyncedDir
	s.mu.RUnlock()
	if err := raw.Sync(); err != nil || dir == "" {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.syncDirLocked()
}
