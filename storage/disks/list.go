package disks

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// ListName is the name of a file in the first data directory. The file lists the other data directories, one per line. Without the list, a
// starting node could not know whether SSTables are missing because a disk is unmounted or because an operator has removed them. A start
// fails if the file lists a directory that is missing from the settings.
//
// The file has no checksum line (vfs.Seal), because older versions would read that line as a directory. Instead, the file begins and ends
// with an empty line, to show that the list is complete. Older versions did not write these lines.
const ListName = "data.directories"

const maxList = 1 << 20 // bytes

// Listed reads the list of data directories from a node's first data directory. It returns the other directories that the node has used.
func Listed(fsys vfs.FS, dir string) ([]string, error) {
	f, err := fsys.Open(path.Join(dir, ListName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.NewSectionReader(f, 0, maxList))
	if err := errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	text := string(b)
	end := "\n"
	if strings.HasPrefix(text, "\n") {
		end = "\n\n"
	}
	if !strings.HasSuffix(text, end) || strings.Contains(text, "\x00") {
		return nil, fmt.Errorf("%s is cut or zeroed. Delete it if it is damaged, and start with all data_file_directories mounted", path.Join(dir, ListName))
	}
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' }), nil
}

// WriteList durably writes the file that lists the other data directories (see ListName).
func (s *Set) WriteList() error {
	return vfs.ReplaceFile(s.FS, path.Join(s.dirs[0], ListName), []byte("\n"+strings.Join(s.dirs[1:], "\n")+"\n\n"))
}
