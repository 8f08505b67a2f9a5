package vfs

// Watched is an FS that reports the errors of operations on files and folders, after they have happened.
type Watched struct {
	FS
	// Failed is called with each operation that has failed, and its error. It must be safe for concurrent use.
	Failed func(op Op, name string, err error)
}

func (w *Watched) note(op Op, name string, err error) error {
	if err != nil {
		w.Failed(op, name, err)
	}
	return err
}

func (w *Watched) file(op Op, name string, open func(string) (File, error)) (File, error) {
	f, err := open(name)
	if err != nil {
		return nil, w.note(op, name, err)
	}
	return &watchedFile{f, w, name}, nil
}

// Create implements FS.
func (w *Watched) Create(name string) (File, error) { return w.file(OpCreate, name, w.FS.Create) }

// Open implements FS.
func (w *Watched) Open(name string) (File, error) { return w.file(OpOpen, name, w.FS.Open) }

// Remove implements FS.
func (w *Watched) Remove(name string) error { return w.note(OpRemove, name, w.FS.Remove(name)) }

// Rename implements FS.
func (w *Watched) Rename(from, to string) error { return w.note(OpRename, to, w.FS.Rename(from, to)) }

// Link implements FS.
func (w *Watched) Link(from, to string) error { return w.note(OpLink, from, w.FS.Link(from, to)) }

// MkdirAll implements FS.
func (w *Watched) MkdirAll(dir string) error { return w.note(OpMkdir, dir, w.FS.MkdirAll(dir)) }

// SyncDir implements FS.
func (w *Watched) SyncDir(dir string) error { return w.note(OpSyncDir, dir, w.FS.SyncDir(dir)) }

// List implements FS.
func (w *Watched) List(dir string) ([]string, error) {
	names, err := w.FS.List(dir)
	return names, w.note(OpList, dir, err)
}

// Stat implements FS.
func (w *Watched) Stat(name string) (Info, error) {
	info, err := w.FS.Stat(name)
	return info, w.note(OpStat, name, err)
}

type watchedFile struct {
	File
	w    *Watched
	name string
}

// ReadAt implements io.ReaderAt.
func (f *watchedFile) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(p, off)
	return n, f.w.note(OpRead, f.name, err)
}

// WriteAt implements io.WriterAt.
func (f *watchedFile) WriteAt(p []byte, off int64) (int, error) {
	n, err := f.File.WriteAt(p, off)
	return n, f.w.note(OpWrite, f.name, err)
}

// Sync implements File.
func (f *watchedFile) Sync() error { return f.w.note(OpSync, f.name, f.File.Sync()) }
