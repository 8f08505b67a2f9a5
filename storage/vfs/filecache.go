package vfs

// Cacheable is the part of a File that deals with the system's file cache. Its methods never change what is read or stored, so they have no
// errors. Only Linux acts on them.
type Cacheable interface {
	// WillRead lets the disk begin to read n bytes into the cache, and does not wait for them.
	WillRead(off, n int64)
	// StartSync lets the disk begin to write what the next Sync will wait for.
	StartSync()
	// Evict drops the file's synced pages from the cache.
	Evict()
	// Cached estimates the fraction of the file that is in the cache. The result is 1 if that is unknown.
	Cached() float64
	// Bypass makes the reads of this File go straight to the disk, so that they neither add pages to the cache nor keep pages there. The
	// system then reads nothing ahead, so each read should be large. The File must not be written afterwards.
	Bypass()
}

// NoAdvice implements Cacheable for a file that has no cache to manage.
type NoAdvice struct{}

// WillRead implements Cacheable.
func (NoAdvice) WillRead(int64, int64) {}

// StartSync implements Cacheable.
func (NoAdvice) StartSync() {}

// Evict implements Cacheable.
func (NoAdvice) Evict() {}

// Cached implements Cacheable.
func (NoAdvice) Cached() float64 { return 1 }

// Bypass implements Cacheable.
func (NoAdvice) Bypass() {}

// Cold reports whether reading all of a file would push other data out of the cache. If nearly all of the file is cached, little is pushed
// out, and the disk has less to do if the reads use the cache.
func Cold(f Cacheable) bool { return f.Cached() < 7.0/8 }

// Buffered is a file system whose files are never Cold, so all their reads use the system's cache.
type Buffered struct{ FS }

// Open implements FS.
func (b Buffered) Open(name string) (File, error) {
	f, err := b.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return bufferedFile{f}, nil
}

// bufferedFile is a file of a Buffered.
type bufferedFile struct{ File }

// Cached implements Cacheable.
func (bufferedFile) Cached() float64 { return 1 }

// OpenOnce opens a file that will be read once, in pieces of about BulkRead bytes. The reads of a Cold file bypass the cache.
func OpenOnce(fsys FS, name string) (File, error) {
	f, err := fsys.Open(name)
	if err == nil && Cold(f) {
		f.Bypass()
	}
	return f, err
}

// BulkRead is the size of a read that keeps a disk busy enough without the system's read-ahead.
const BulkRead = 256 << 10

// A trickling file starts the disk after each startStep bytes, and waits for it after each syncStep bytes. That wait is short, because the
// disk has by then written all but the last bytes.
const (
	startStep = 1 << 20
	syncStep  = 16 << 20
)

// Trickle returns a File that goes to the disk while it is written. A large file that is synced only at its end fills the disk's queue, and
// the syncs of the commit log wait behind all of it. If "evict" is true, each sync also drops the file from the cache.
//
// The result is not safe for concurrent use. Its WriteAt also returns the errors of these syncs.
func Trickle(f File, evict bool) File { return &trickling{File: f, evict: evict} }

type trickling struct {
	File
	evict    bool
	unsynced int64
}

// WriteAt implements io.WriterAt.
func (f *trickling) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.File.WriteAt(p, off)
	before := f.unsynced
	switch f.unsynced += int64(n); {
	case err != nil:
	case f.unsynced >= syncStep:
		err = f.Sync()
	case f.unsynced/startStep > before/startStep:
		f.StartSync()
	}
	return n, err
}

// Sync implements File.
func (f *trickling) Sync() error {
	err := f.File.Sync()
	if f.unsynced = 0; err == nil && f.evict {
		f.Evict()
	}
	return err
}
