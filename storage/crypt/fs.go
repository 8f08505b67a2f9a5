package crypt

import (
	"errors"
	"io/fs"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// FS is a file system that encrypts. Its keys can be changed while files are open. Without a Keyring it reads no headers, and passes all
// bytes through. It is safe for concurrent use.
type FS struct {
	vfs.FS // the files as they are stored
	keys   atomic.Pointer[Keyring]
	strict bool

	names names
	// distrusted holds the cleaned names of the plain files that are read as damaged.
	distrusted sync.Map
	// rewriting is held while the file vfs.RewriteName is in use in any folder.
	rewriting sync.Mutex
}

// New returns a file system that encrypts the files of another one. The keys may be nil.
func New(stored vfs.FS, keys *Keyring) *FS {
	f := &FS{FS: stored}
	f.keys.Store(keys)
	return f
}

// Strict returns a file system for tools that copy files. Its reads fail at every damaged block. The reads of a node fail only in SSTables,
// and leave the damage of other files to the checksums in those files.
func Strict(stored vfs.FS, keys *Keyring) *FS {
	f := New(stored, keys)
	f.strict = true
	return f
}

// Keys returns the keys that are in use, or nil. The receiver may be nil.
func (f *FS) Keys() *Keyring {
	if f == nil {
		return nil
	}
	return f.keys.Load()
}

// RewrittenBlock returns the number of plain bytes in a block that each append to it encrypts anew, or 0 if no file is encrypted. The receiver
// may be nil.
func (f *FS) RewrittenBlock() int {
	if f.Keys() == nil {
		return 0
	}
	return int(sectors.payload())
}

// SetKeys replaces the keys. They must open all files that are in use, which Survey can check. They may be nil if no file is encrypted.
func (f *FS) SetKeys(keys *Keyring) { f.keys.Store(keys) }

// Create implements vfs.FS.
func (f *FS) Create(name string) (vfs.File, error) {
	role, keys := roleOf(name), f.Keys()
	switch f.trust(name); {
	case role == AlwaysPlain || role == SSTable && keys.KeyName() == "":
		return f.FS.Create(name)
	case role != SSTable:
		return f.createShared(name)
	}
	raw, err := f.FS.Create(name)
	if err != nil {
		return nil, err
	}
	// The header is written at once, so that a Survey finds the key of an SSTable that is still being written.
	b, _, err := newBlocks(raw, name, keys)
	if err == nil {
		err = b.writeHeader()
	}
	if err != nil {
		_ = f.FS.Remove(name) // a start removes what is left of an unfinished SSTable
		return nil, errors.Join(err, raw.Close())
	}
	return b, nil
}

// Open implements vfs.FS. The error is a *KeyError if the file's key is not at hand.
func (f *FS) Open(name string) (vfs.File, error) {
	switch roleOf(name) {
	case AlwaysPlain:
		return f.FS.Open(name)
	case SSTable:
		c, err := f.openContent(name)
		return c.plain, err
	}
	return f.openShared(name)
}

// content is an open file in its two forms.
type content struct {
	// plain is the same as raw if the file is not encrypted. The header is nil then.
	raw, plain vfs.File
	header     *header
}

// openContent opens a file and reads its header.
func (f *FS) openContent(name string) (content, error) {
	raw, err := f.FS.Open(name)
	keys := f.Keys()
	if err != nil || keys == nil {
		return content{raw: raw, plain: raw}, err
	}
	h, err := f.header(raw, name)
	if h == nil && err == nil {
		return content{raw: raw, plain: raw}, nil
	}
	var b *blocks
	if err == nil {
		b, err = openBlocks(raw, name, h, keys)
	}
	if err != nil {
		_ = raw.Close() // only read
		return content{}, err
	}
	b.strict = b.strict || f.strict
	return content{raw, b, h}, nil
}

// Stat implements vfs.FS. It gives the plain size of a file, and sets Info.Stale. A file whose key is not at hand keeps its stored size,
// because callers take a failed Stat for a free name.
func (f *FS) Stat(name string) (vfs.Info, error) {
	info, err := f.FS.Stat(name)
	keys := f.Keys()
	if err != nil || keys == nil || info.Size == 0 {
		return info, err
	}
	var size int64
	var h *header
	switch roleOf(name) {
	case AlwaysPlain:
		return info, nil
	case SSTable: // its size follows from its stored size, so no key is needed
		if h, err = f.headerOf(name); h != nil && h.layout == pages {
			info.Size, _ = (&blocks{layout: pages}).plainSize(info.Size) // this reads nothing
		}
		if err != nil || h == nil || h.layout == pages {
			info.Stale = keys.isStale(h)
			return info, err
		}
	}
	h, size, err = f.describeShared(name)
	if IsKeyError(err) {
		info.Stale = true
		return info, nil
	}
	info.Size, info.Stale = size, keys.isStale(h)
	return info, err
}

// headerOf returns the header of a file, or nil if the file is plain.
func (f *FS) headerOf(name string) (*header, error) {
	raw, err := f.FS.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = raw.Close() }() // only read
	return f.header(raw, name)
}

// Space implements vfs.FS. It leaves out the room that the encryption of SSTables will take.
func (f *FS) Space(dir string) (free, total int64, err error) {
	free, total, err = f.FS.Space(dir)
	if f.Keys().KeyName() != "" {
		free -= free / pages.block() * overhead
	}
	return free, total, err
}

// Link implements vfs.FS. If the file system has no hard links, Link copies an SSTable as it is stored. A copy of its plain bytes would
// fail at a damaged block, and so a damaged SSTable could never be set aside.
func (f *FS) Link(from, to string) error {
	if f.Keys() != nil && roleOf(from) == SSTable {
		return vfs.Copying{FS: f.FS}.Link(from, to)
	}
	return f.FS.Link(from, to)
}

// Remove implements vfs.FS.
func (f *FS) Remove(name string) error {
	var n *named
	if roleOf(name) != SSTable {
		n = f.names.lock(name)
		defer n.unlock()
	}
	err := f.FS.Remove(name)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		if f.trust(name); n != nil {
			n.set(nil)
		}
	}
	return err
}

// renameTries makes a refused rename wait for about a second.
const renameTries = 1000

// Rename implements vfs.FS.
func (f *FS) Rename(from, to string) error {
	err := f.rename(from, to)
	// Some Windows volumes cannot replace an open file. Stat and RewriteFolder open files for a moment, and the owners do not know that.
	for try := 0; try < renameTries && f.Keys() != nil && errors.Is(err, fs.ErrPermission); try++ {
		time.Sleep(time.Millisecond) //nolint:forbidigo // the pauses add up to a second, and nothing tells when the file is closed
		err = f.rename(from, to)
	}
	if err == nil {
		f.passDistrust(from, to)
	}
	return err
}

func (f *FS) rename(from, to string) error {
	if roleOf(from) == SSTable || path.Clean(from) == path.Clean(to) {
		return f.FS.Rename(from, to)
	}
	source, target := f.names.lockBoth(from, to)
	defer source.unlock()
	defer target.unlock()
	err := f.FS.Rename(from, to)
	if err == nil {
		file := source.file
		source.set(nil)
		target.set(file)
	}
	return err
}

// Explain tells a missing key from damage, for a file that could not be parsed. It returns a *KeyError if the file, as the given file
// system shows it, is encrypted. Otherwise it returns nil.
func Explain(fsys vfs.FS, name string) error {
	if h, _ := New(fsys, nil).headerOf(name); h != nil && !h.damaged { // the caller already has an error to report
		return &KeyError{File: name, Key: h.name}
	}
	return nil
}
