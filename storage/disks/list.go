package disks

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Listed returns the other data directories that a node has used. The file smallfile.Directories in the first one lists them, one per line.
// Without the list, a starting node could not know whether SSTables are missing because a disk is unmounted or because an operator has
// removed them. A start fails if the file lists a directory that is missing from the settings.
//
// The file begins and ends with an empty line, to show that the list is complete. Older versions did not write these lines.
func Listed(fsys vfs.FS, dir string) ([]string, error) {
	b, err := smallfile.Directories.Load(fsys, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text := string(b)
	end := "\n"
	if strings.HasPrefix(text, "\n") {
		end = "\n\n"
	}
	if !strings.HasSuffix(text, end) || strings.Contains(text, "\x00") {
		return nil, fmt.Errorf("%s is cut or zeroed. Delete it if it is damaged, and start with all data_file_directories mounted", smallfile.Directories.Path(dir))
	}
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' }), nil
}

// WriteList durably writes the file that lists the other data directories (see Listed).
func (s *Set) WriteList() error {
	return smallfile.Directories.Save(s.FS, s.dirs[0], []byte("\n"+strings.Join(s.dirs[1:], "\n")+"\n\n"))
}
