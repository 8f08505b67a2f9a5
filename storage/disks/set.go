// Package disks spreads SSTables over several data directories, and presents these directories to the storage engine as one. The engine
// uses only paths in the first directory. That directory holds every folder, and all files other than SSTables. The other directories get
// a copy of a table's folder when they need it. An SSTable may be in any of the directories, so an operator can move SSTables while the
// node is stopped.
package disks

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Set is a file system that presents several data directories as one. Paths outside of these directories go unchanged to the underlying
// file system.
type Set struct {
	vfs.FS
	dirs []string
	lost []atomic.Bool

	making sync.Mutex      // guards made
	made   map[string]bool // folders that are known to be durable

	mu sync.Mutex // guards the rest
	// This map holds the round-robin position for each folder, so that every table is spread over the directories.
	turns  map[string]int
	chosen map[string]int // the directory that was chosen for each recent new SSTable
}

// maxRemembered limits the entries in the maps Set.made and Set.chosen. Forgetting an entry is harmless. At worst it causes an extra sync,
// or puts the files of one SSTable into different directories.
const maxRemembered = 1024

// New returns a Set over the given data directories. There must be at least one directory.
func New(fsys vfs.FS, dirs ...string) *Set {
	s := &Set{FS: fsys, lost: make([]atomic.Bool, len(dirs)), chosen: map[string]int{}, made: map[string]bool{}, turns: map[string]int{}}
	s.dirs = sliceutil.Append(s.dirs, dirs, path.Clean)
	return s
}

// Within reports whether a path is the directory dir itself or lies below it. It also returns the path relative to dir.
func Within(dir, name string) (string, bool) {
	dir, name = path.Clean(dir), path.Clean(name)
	if dir == "." {
		return name, fs.ValidPath(name)
	}
	rel, ok := strings.CutPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
	return path.Clean(rel), ok
}

// Of returns the index of the data directory that contains a real path, or -1.
func (s *Set) Of(name string) int {
	return slices.IndexFunc(s.dirs, func(dir string) bool {
		_, ok := Within(dir, name)
		return ok
	})
}

// GiveUp stops using the i-th data directory, which must not be the first. Its files count as missing from now on. GiveUp reports whether
// the directory was still in use.
func (s *Set) GiveUp(i int) bool { return !s.lost[i].Swap(true) }

// Dirs returns the directories in use.
func (s *Set) Dirs() []string { return s.inEach(".") }

func (s *Set) inEach(rel string) (out []string) {
	for i, dir := range s.dirs {
		if !s.lost[i].Load() {
			out = append(out, path.Join(dir, rel))
		}
	}
	return out
}

// Places returns the real paths that a name stands for. A name within a table's folder has one path in each data directory. Any other name
// stands only for itself.
func (s *Set) Places(name string) []string {
	const idLength = 32
	rel, ok := Within(s.dirs[0], name)
	if parts := strings.SplitN(rel, "/", 3); ok && len(parts) > 1 && len(parts[1]) > idLength && strings.IndexByte(parts[1], '-') == len(parts[1])-idLength-1 {
		return s.inEach(rel)
	}
	return []string{name}
}

// IsFolder reports whether the path "name" refers to the same folder as tableDir, however the path is spelled. If fsys is a Set, the
// table's folders in all data directories count.
func IsFolder(fsys vfs.FS, tableDir, name string) bool {
	s, ok := fsys.(*Set)
	if !ok {
		return vfs.Same(fsys, tableDir, name)
	}
	return slices.ContainsFunc(s.Places(tableDir), func(place string) bool { return vfs.Same(s.FS, place, name) })
}

// Logical converts a real path to the name by which the engine knows the file, which is the corresponding path in the first data
// directory.
func (s *Set) Logical(name string) string {
	if i := s.Of(name); i > 0 {
		if rel, _ := Within(s.dirs[i], name); len(s.Places(path.Join(s.dirs[0], rel))) > 1 {
			return path.Join(s.dirs[0], rel)
		}
	}
	return name
}

// Real returns the real path of a file, in whichever data directory holds it. If the file is missing, Real returns its argument unchanged.
func (s *Set) Real(name string) string {
	if at, err := s.find(name); err == nil {
		return at
	}
	return name
}

func (s *Set) find(name string) (string, error) {
	return first(s, name, func(at string) (string, error) {
		_, err := s.FS.Stat(at)
		return at, err
	})
}

// This method reports whether err means only that the file is not in the data directory of the real path "at". A file also counts as
// absent if the node has given up that directory, possibly because of this very error.
func (s *Set) absent(at string, err error) bool {
	i := s.Of(at)
	return errors.Is(err, fs.ErrNotExist) || i > 0 && s.lost[i].Load()
}

// This function looks for a file in each data directory. It calls f with each real path that the file can have, and returns the first
// successful result. It reports the file as missing only if it is missing in every directory.
func first[T any](s *Set, name string, f func(at string) (T, error)) (none T, worst error) {
	for _, at := range s.Places(name) {
		v, err := f(at)
		if err == nil {
			return v, nil
		}
		if worst == nil || !s.absent(at, err) {
			worst = err
		}
	}
	return none, worst
}

// This method calls f with the real path of a file or folder in each data directory. The file or folder must exist in at least one
// directory.
func (s *Set) all(name string, f func(at string) error) error {
	var missing, failed error
	found := false
	for _, at := range s.Places(name) {
		switch err := f(at); {
		case err == nil:
			found = true
		case !s.absent(at, err):
			failed = err
		case missing == nil:
			missing = err
		}
	}
	if failed != nil || found {
		return failed
	}
	return missing
}

// Open implements vfs.FS.
func (s *Set) Open(name string) (vfs.File, error) { return first(s, name, s.FS.Open) }

// Shared implements vfs.FS.
func (s *Set) Shared(name string) bool { return slices.ContainsFunc(s.Places(name), s.FS.Shared) }

// Stat implements vfs.FS.
func (s *Set) Stat(name string) (vfs.Info, error) { return first(s, name, s.FS.Stat) }

// Remove implements vfs.FS.
func (s *Set) Remove(name string) error { return s.all(name, s.FS.Remove) }

// RemoveDir implements vfs.FS.
func (s *Set) RemoveDir(dir string) error { return s.all(dir, s.FS.RemoveDir) }

// SyncDir implements vfs.FS.
func (s *Set) SyncDir(dir string) error { return s.all(dir, s.FS.SyncDir) }

// List implements vfs.FS.
func (s *Set) List(dir string) (names []string, err error) {
	err = s.all(dir, func(at string) error {
		some, err := s.FS.List(at)
		names = append(names, some...)
		return err
	})
	slices.Sort(names)
	return slices.Compact(names), err
}

// prepare returns the real path that a new file will have in the i-th data directory. It durably creates the file's folder there.
func (s *Set) prepare(i int, name string) (string, error) {
	if i <= 0 || len(s.Places(name)) == 1 {
		return name, nil
	}
	rel, _ := Within(s.dirs[0], name)
	s.making.Lock()
	defer s.making.Unlock()
	at := path.Join(s.dirs[i], rel)
	if _, err := s.FS.Stat(path.Dir(at)); err == nil && s.made[path.Dir(at)] {
		return at, nil
	}
	err := s.FS.MkdirAll(path.Dir(at))
	for dir := path.Dir(rel); err == nil && dir != "."; dir = path.Dir(dir) {
		err = s.FS.SyncDir(path.Join(s.dirs[i], path.Dir(dir)))
	}
	if len(s.made) == maxRemembered {
		clear(s.made)
	}
	s.made[path.Dir(at)] = err == nil
	return at, err
}

// Create implements vfs.FS. The files of an SSTable stay together.
func (s *Set) Create(name string) (vfs.File, error) {
	d, _, notSSTable := sstable.ParseFile(path.Base(name))
	if notSSTable != nil || len(s.Places(name)) == 1 {
		return s.FS.Create(name)
	}
	at, err := s.find(name)
	if err != nil {
		if at, err = s.prepare(s.choose(path.Join(path.Dir(name), d.File(sstable.CompData))), name); err != nil {
			return nil, err
		}
	}
	return s.FS.Create(at)
}

// choose returns the index of the data directory for a new SSTable, given the name of the SSTable's data file.
func (s *Set) choose(data string) int {
	if at, err := s.find(data); err == nil {
		return s.Of(at)
	}
	// As in Cassandra, system.local is in the first directory, because no other node can replace the records that a failed disk takes.
	if rel, _ := Within(s.dirs[0], data); strings.HasPrefix(rel, "system/local-") {
		return 0
	}
	roomy := s.roomiest()
	s.mu.Lock()
	defer s.mu.Unlock()
	if i, ok := s.chosen[data]; ok && !s.lost[i].Load() {
		return i
	}
	if len(s.chosen) == maxRemembered {
		clear(s.chosen)
		clear(s.turns)
	}
	folder := path.Dir(data)
	s.turns[folder] = cmp.Or(s.turns[folder], len(s.turns)) + 1
	s.chosen[data] = s.Of(roomy[s.turns[folder]%len(roomy)].Dir)
	return s.chosen[data]
}

// Link implements vfs.FS. If the source is in none of the data directories, the link goes into the first data directory that is on
// the same volume as the source.
func (s *Set) Link(from, to string) error {
	if len(s.Places(to)) == 1 {
		return s.FS.Link(s.Real(from), to)
	}
	if _, err := s.find(to); err == nil {
		return &fs.PathError{Op: "link", Path: to, Err: fs.ErrExist}
	}
	from, err := s.find(from)
	if err != nil {
		return err
	}
	dirs := s.Dirs()
	if i := s.Of(from); i >= 0 {
		dirs = s.dirs[i : i+1]
	}
	for _, dir := range dirs {
		var at string
		if at, err = s.prepare(s.Of(dir), to); err == nil {
			if err = s.FS.Link(from, at); err == nil {
				break
			}
		}
	}
	return err
}

// Rename implements vfs.FS. The file stays in its directory.
func (s *Set) Rename(from, to string) error {
	if len(s.Places(from)) == 1 {
		return s.FS.Rename(from, to)
	}
	from = s.Real(from)
	target, err := s.prepare(s.Of(from), to)
	if err != nil {
		return err
	}
	if err := s.FS.Rename(from, target); err != nil {
		return err
	}
	return s.all(to, func(at string) error {
		if at == target {
			return nil
		}
		return s.FS.Remove(at)
	})
}
