package instance

import (
	"os"
	"path/filepath"
)

// maxLogBytes is the size at which Cassandra too begins a new system.log.
const maxLogBytes = 50 << 20

// LogFile is Cassandra's system.log. When it is full, it replaces system.log.1. It is not safe for concurrent use.
type LogFile struct {
	path        string
	file        *os.File // nil after a failed attempt to begin a new one
	size, limit int64
}

// OpenLogFile appends to the system.log of a folder.
func OpenLogFile(dir string) (*LogFile, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	l := &LogFile{path: filepath.Join(dir, "system.log"), limit: maxLogBytes}
	return l, l.open()
}

func (l *LogFile) open() (err error) {
	if l.file, err = os.OpenFile(l.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644); err != nil {
		return err
	}
	info, err := l.file.Stat()
	if err == nil {
		l.size = info.Size()
	}
	return err
}

// Write implements io.Writer.
func (l *LogFile) Write(line []byte) (int, error) {
	if l.file != nil && l.size >= l.limit {
		_ = l.Close()                      // all of it was written
		_ = os.Rename(l.path, l.path+".1") // after a failure the file grows, and the next line tries again
	}
	if l.file == nil {
		if err := l.open(); err != nil {
			return 0, err
		}
	}
	n, err := l.file.Write(line)
	l.size += int64(n) // lines that a full disk refuses must not push the old file out
	return n, err
}

// Close closes the file until the next Write.
func (l *LogFile) Close() error {
	file := l.file
	l.file = nil
	return file.Close()
}
