package disks

import (
	"cmp"
	"path"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Volume holds the free and total disk space of a data directory, in bytes.
type Volume struct {
	Dir         string
	Free, Total int64
}

// Volumes returns the directories in use whose space is known.
func (s *Set) Volumes() (out []Volume) {
	for _, dir := range s.Dirs() {
		if free, total, err := s.FS.Space(dir); err == nil {
			out = append(out, Volume{dir, free, total})
		}
	}
	return out
}

// This method returns the directories that take turns to receive new SSTables. These are the directories with at least 90% as much free
// space as the emptiest one.
func (s *Set) roomiest() []Volume {
	all, most := s.Volumes(), int64(0)
	// The system reports no free space for any directory, so use all of them.
	if len(all) == 0 {
		all = sliceutil.Append(all, s.Dirs(), func(dir string) Volume { return Volume{Dir: dir} })
	}
	for _, v := range all {
		most = max(most, v.Free)
	}
	return slices.DeleteFunc(all, func(v Volume) bool { return v.Free < most-most/10 })
}

// Space implements vfs.FS. For the first data directory, it returns the sums over all directories. For a table's folder, it looks at the
// directories that may receive the next SSTable, and returns the space of the fullest one.
func (s *Set) Space(dir string) (free, total int64, err error) {
	whole := path.Clean(dir) == s.dirs[0]
	if !whole && len(s.Places(dir)) == 1 || len(s.Volumes()) == 0 {
		return s.FS.Space(dir)
	}
	if !whole {
		v := slices.MinFunc(s.roomiest(), func(a, b Volume) int { return cmp.Compare(a.Free, b.Free) })
		return v.Free, v.Total, nil
	}
	for _, v := range s.Volumes() {
		free, total = free+v.Free, total+v.Total
	}
	return free, total, nil
}
