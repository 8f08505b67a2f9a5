package bulk

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"slices"
	"sync"
)

// appliedLines records each conditional change as soon as the server has made it. A continued run repeats the last lines of its file, and
// would otherwise take its own changes for those of the application. It is safe for concurrent use.
type appliedLines struct {
	path string
	// earlier has the lines that interrupted runs have applied.
	earlier map[int]bool

	mu   sync.Mutex // guards file
	file *os.File   // nil before the first change
}

const lineNumberBytes = 8

// read reads the lines of interrupted runs that follow the given one.
func (a *appliedLines) read(after int64) error {
	numbers, err := os.ReadFile(a.path)
	a.earlier = map[int]bool{}
	for n := range slices.Chunk(numbers, lineNumberBytes) {
		if len(n) == lineNumberBytes && int64(binary.BigEndian.Uint64(n)) > after {
			a.earlier[int(binary.BigEndian.Uint64(n))] = true
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// add does not sync the file. After a power cut, more rows are listed as skipped.
func (a *appliedLines) add(line int) (err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.file == nil {
		if a.file, err = os.OpenFile(a.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666); err != nil {
			return err
		}
	}
	_, err = a.file.Write(binary.BigEndian.AppendUint64(nil, uint64(line)))
	return err
}

// close removes the record if the run has made all changes.
func (a *appliedLines) close(complete bool) {
	_ = a.file.Close() // it may be nil, and nothing is buffered
	if complete {
		_ = os.Remove(a.path) // most runs have no such file
	}
}
