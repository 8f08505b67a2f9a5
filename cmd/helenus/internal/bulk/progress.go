package bulk

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/helenusdb/helenus/storage/vfs"
)

// fingerprint returns a hash of everything that must be equal for one run to continue another.
func fingerprint(facts ...any) string {
	b, _ := json.Marshal(facts) // the callers pass plain data
	return fmt.Sprintf("%.6x", sha256.Sum256(b))
}

// saveProgress replaces a file by the JSON of a state, with a checksum.
func saveProgress(file string, state any) error {
	b, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return vfs.ReplaceFile(vfs.OS{}, vfs.Slashed(file), vfs.Seal(append(b, '\n')))
}

// readProgress reads what saveProgress has written. A missing file is no error.
func readProgress(file string, state any) (found bool, err error) {
	const limit = 64 << 20
	b, err := vfs.ReadFile(vfs.OS{}, vfs.Slashed(file), limit)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil {
		b, err = vfs.Unseal(b)
	}
	if err = cmp.Or(err, json.Unmarshal(b, state)); err != nil {
		return false, fmt.Errorf("the progress in %s cannot be read: %w", file, err)
	}
	return true, nil
}

// fileMode returns the mode of a new file with rows. A private one is a change file or its like, which nobody has asked to be exported.
func fileMode(private bool) fs.FileMode {
	if private {
		return 0o600
	}
	return 0o666
}

// continueFile opens a file for writing after its first bytes, and removes the rest. Those bytes must exist.
func continueFile(name string, size int64, mode fs.FileMode) (*os.File, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, mode)
	if err != nil {
		return nil, err
	}
	end, err := f.Seek(0, io.SeekEnd)
	switch {
	case err == nil && end < size:
		err = fmt.Errorf("%s is shorter than the interrupted run has left it", name)
	case err == nil && end > size:
		_, err = f.Seek(size, io.SeekStart)
		err = cmp.Or(err, f.Truncate(size))
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
