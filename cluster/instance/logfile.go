package instance

import (
	"os"
	"path/filepath"
)

// maxLogBytes is the size at which a new system.log is started. Cassandra uses the same size.
const maxLogBytes = 50 << 20

// LogFile writes system.log, as Cassandra does. When the file is full, it is renamed to system.log.1, which replaces the previous file of
// that name. A LogFile is not safe for concurrent use.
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
		// The error can be ignored, because writes are not buffered.
		_ = l.Close()
		// If the rename fails, the file keeps growing, and the next call of Write tries again.
		_ = os.Rename(l.path, l.path+".1")
	}
	if l.file == nil {
		if err := l.open(); err != nil {
			return 0, err
		}
	}
	n, err := l.file.Write(line)
	// Count only the bytes that were written. On a full disk, the failed writes would otherwise trigger a rotation, which deletes the
	// older file.
	l.size += int64(n)
	return n, err
}

// Close closes the file until the next Write.
func (l *LogFile) Close() error {
	file := l.file
	l.file = nil
	return file.Close()
}
