// Package scratch holds data that are too large for memory in temporary files.
//
// A file loses its name as soon as it is open, so its space comes back when it is closed or the process ends. Its content is a series of
// AES-256-GCM blocks, whose nonces are their numbers. The key exists only in memory. So the disk never has readable rows, whether or not
// the node encrypts its files, and damage is noticed.
package scratch

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// blockBytes is the size of a block's content, and storedBytes includes its authentication tag.
	blockBytes  = 128 << 10
	storedBytes = blockBytes + 16
	keyBytes    = 32
	nonceBytes  = 12
)

// Name is the name that each file has while it is being opened.
const Name = "scratch.tmp"

// ErrNoRoom says that the files would take more than their share of the disk.
var ErrNoRoom = errors.New("temporary files may take at most half of the free disk space")

// Folder creates the temporary files of a node. Together they take no more space than they leave free. It is safe for concurrent use.
type Folder struct {
	fs  vfs.FS
	dir string
	// Space measures the folder's volume. It is fs.Space unless the user replaces it before the first call.
	Space func(dir string) (free, total int64, err error)
	// naming is held while a file has a name, because all files have the same.
	naming longlock.Disk
	// used is the size of all open files in bytes.
	used atomic.Int64
}

// New returns a Folder whose files lie in the given folder, which no other process may use for them.
func New(fsys vfs.FS, dir string) *Folder {
	if _, err := fsys.Stat(path.Join(dir, Name)); err == nil {
		_ = fsys.Remove(path.Join(dir, Name)) // a crash has left this empty file, which Create would replace anyway
	}
	return &Folder{fs: fsys, dir: dir, Space: fsys.Space}
}

// checkRoom returns an error unless the files may grow by n bytes.
func (d *Folder) checkRoom(n int64) error {
	free, _, err := d.Space(d.dir)
	if err == nil && d.used.Load()+n > free-n {
		return ErrNoRoom
	}
	return err
}

// Create returns an empty file, unless there is no room for the expected number of bytes.
func (d *Folder) Create(expected int64) (*File, error) {
	if err := d.checkRoom(expected); err != nil {
		return nil, err
	}
	key := make([]byte, keyBytes)
	_, _ = rand.Read(key) // never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	d.naming.Lock()
	defer d.naming.Unlock()
	name := path.Join(d.dir, Name)
	file, err := d.fs.Create(name)
	if err != nil {
		return nil, err
	}
	if err := d.fs.Remove(name); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &File{folder: d, file: file, aead: aead, open: make([]byte, 0, blockBytes), stored: make([]byte, storedBytes)}, nil
}

// File is a temporary file that is written once and then read once. It takes the memory of two blocks. After an error it can only be
// closed. It is not safe for concurrent use.
type File struct {
	folder *Folder
	file   vfs.File
	aead   cipher.AEAD
	// written counts the blocks on the disk, and read counts those that were fetched again.
	written, read int64
	// open holds the bytes after the last full block. They never go to the disk.
	open []byte
	// stored is room for one encrypted block. unread is the part of it that was decrypted, and that Read has yet to return.
	stored, unread []byte
}

func nonce(block int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, nonceBytes-8, nonceBytes), uint64(block))
}

// Write implements io.Writer.
func (f *File) Write(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		more := min(len(p)-n, blockBytes-len(f.open))
		f.open = append(f.open, p[n:n+more]...)
		n += more
		if len(f.open) == blockBytes {
			err = f.writeBlock()
		}
	}
	return n, err
}

func (f *File) writeBlock() error {
	if err := f.folder.checkRoom(storedBytes); err != nil {
		return err
	}
	if _, err := f.file.WriteAt(f.aead.Seal(f.stored[:0], nonce(f.written), f.open, nil), f.written*storedBytes); err != nil {
		return err
	}
	f.folder.used.Add(storedBytes)
	f.written++
	f.open = f.open[:0]
	return nil
}

// Read implements io.Reader. Nothing may be written after its first call.
func (f *File) Read(p []byte) (int, error) {
	switch {
	case len(f.unread) > 0:
	case f.read < f.written:
		if err := f.readBlock(); err != nil {
			return 0, fmt.Errorf("block %d of a temporary file in %s: %w", f.read, f.folder.dir, err)
		}
	case len(f.open) > 0:
		f.unread, f.open = f.open, nil
	default:
		return 0, io.EOF
	}
	n := copy(p, f.unread)
	f.unread = f.unread[n:]
	return n, nil
}

func (f *File) readBlock() error {
	if n, err := f.file.ReadAt(f.stored, f.read*storedBytes); n < storedBytes {
		return err
	}
	plain, err := f.aead.Open(f.stored[:0], nonce(f.read), f.stored, nil)
	if err != nil {
		return err
	}
	f.unread = plain
	f.read++
	return nil
}

// Close frees the file's space. It must be called exactly once.
func (f *File) Close() error {
	f.folder.used.Add(-f.written * storedBytes)
	return f.file.Close()
}
