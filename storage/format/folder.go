package format

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Mark is the content of the file smallfile.Format, which identifies the owner of a folder. Its first line has the format version. In
// folders outside the data folder, a second line has the node's id. A checksum line follows these two lines:
//
//	helenus format 1
//	node 5b6962dd-3f90-4c93-8f61-eabfa4a803e2
type Mark struct {
	Version Version
	Node    string // "" in the data folder
}

// ReadMark reads the helenus.format file of a folder. It returns nil if there is no such file. The error is a NewerError if this program
// does not know the version.
func ReadMark(fsys vfs.FS, dir string) (*Mark, error) {
	const advice = "Delete it if it is damaged: the node writes it again"
	name := smallfile.Format.Path(dir)
	b, err := smallfile.Format.Load(fsys, dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case errors.Is(err, vfs.ErrDamaged):
		return nil, fmt.Errorf("%w. %s", err, advice)
	case err != nil:
		return nil, err
	}
	m := &Mark{}
	first, rest, _ := strings.Cut(string(b), "\n")
	if _, err := fmt.Sscanf(first, "helenus format %d", &m.Version); err != nil || m.Version == 0 {
		return nil, fmt.Errorf("%s does not contain the folder's format version: expected \"helenus format 1\", found %.40q. %s", name, first, advice)
	}
	id, _, _ := strings.Cut(rest, "\n") // anything after the id is left over from a damaged checksum line
	m.Node, _ = strings.CutPrefix(strings.TrimSpace(id), "node ")
	return m, Check(dir, m.Version)
}

// Write writes the file atomically and durably.
func (m *Mark) Write(fsys vfs.FS, dir string) error {
	text := fmt.Sprintf("helenus format %d\n", m.Version)
	if m.Node != "" {
		text += "node " + m.Node + "\n"
	}
	return smallfile.Format.Save(fsys, dir, []byte(text))
}

// Carrier is an open file that stores its format version.
type Carrier interface {
	// Carry durably records in the file that its later content may use format versions up to v. It does nothing if the file already has a
	// higher version.
	Carry(v Version) error
}

// Folder is a node's data folder with its format version. Methods are safe for concurrent use. A nil Folder always has
// V1.
type Folder struct {
	fs  vfs.FS
	dir string

	mu       sync.Mutex // guards the rest
	version  Version
	carriers []Carrier
}

// Open opens an existing data folder and reads its format version. If the folder has no version file, the version is V1, and Open writes
// such a file.
func Open(fsys vfs.FS, dir string) (*Folder, error) {
	m, err := ReadMark(fsys, dir)
	if err != nil {
		return nil, err
	}
	if m == nil {
		m = &Mark{Version: V1}
		if err := m.Write(fsys, dir); err != nil {
			return nil, err
		}
	}
	return &Folder{fs: fsys, dir: dir, version: m.Version}, nil
}

// Version returns the folder's current version.
func (f *Folder) Version() Version {
	if f == nil {
		return V1
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.version
}

// StepUp raises the folder's version. Call it before writing anything that needs version v, and write only if it returns nil. It records
// the version first in the folder, and then in every open file that stores a version. Older programs then refuse both the folder and those
// files. StepUp costs almost nothing if the folder already has the version.
func (f *Folder) StepUp(v Version) error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if v <= f.version {
		return nil
	}
	if err := (&Mark{Version: v}).Write(f.fs, f.dir); err != nil {
		return fmt.Errorf("step from format %d to %d: %w", f.version, v, err)
	}
	for _, c := range f.carriers {
		if err := c.Carry(v); err != nil {
			return fmt.Errorf("step from format %d to %d: %w", f.version, v, err)
		}
	}
	f.version = v
	return nil
}

// Join registers an open file that stores its format version. Until Leave is called, StepUp records each new version in that file.
func (f *Folder) Join(c Carrier) error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.carriers = append(f.carriers, c)
	return c.Carry(f.version)
}

// Leave unregisters a file that is closed.
func (f *Folder) Leave(c Carrier) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.carriers = slices.DeleteFunc(f.carriers, func(x Carrier) bool { return x == c })
}
