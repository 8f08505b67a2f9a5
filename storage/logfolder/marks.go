package logfolder

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// place is the content of smallfile.LogPlace, in the data folder.
type place struct {
	// Dir is the log's folder. Relative leads there from the data folder, for a volume that is mounted at another path later.
	Dir      string `json:"dir"`
	Relative string `json:"relative"`
	// Within says that a copy of the data folder includes the log.
	Within bool `json:"within"`
	// Parent is the result of parentOf.
	Parent uint64 `json:"parent,omitempty"`
	// Starts has the name of the last start. Until the log's mark has that name too, it also has the name in the mark, which is "" if there
	// is none.
	Starts []string `json:"starts"`
}

// mark is the content of smallfile.LogMark, in the log's folder.
type mark struct {
	Start string `json:"start"`
	// Home is the path that the data folder had at that start.
	Home string `json:"home"`
}

// record is the result of loading a file. A damaged file is neither found nor missing.
type record[T any] struct {
	value T
	err   error
}

func (r record[T]) found() bool   { return r.err == nil }
func (r record[T]) missing() bool { return errors.Is(r.err, fs.ErrNotExist) }

func load[T any](fsys vfs.FS, file smallfile.File, dir string) record[T] {
	var value T
	if err := file.LoadJSON(fsys, dir, &value); err != nil {
		return record[T]{err: err}
	}
	return record[T]{value: value}
}

func loadPlace(fsys vfs.FS, data string) record[place] {
	return load[place](fsys, smallfile.LogPlace, data)
}

func loadMark(fsys vfs.FS, log string) record[mark] { return load[mark](fsys, smallfile.LogMark, log) }

// Home returns the path of the data folder that has last used an external folder, or "".
func Home(fsys vfs.FS, dir string) string {
	text, _ := smallfile.Home.Load(fsys, dir) // without the file, the home is unknown
	if home, whole := strings.CutSuffix(string(text), "\n"); whole {
		return home
	}
	return ""
}

func (pl place) has(start string) bool { return slices.Contains(pl.Starts, start) }

// folders returns the paths at which the log of a data folder may be now.
func (pl place) folders(data string) []string {
	if pl.Within {
		return []string{path.Join(data, pl.Relative)}
	}
	return []string{pl.Dir, path.Join(data, pl.Relative)}
}

// names reports whether dir is one of the folders.
func (pl place) names(fsys vfs.FS, data, dir string) bool {
	return slices.ContainsFunc(pl.folders(data), func(known string) bool { return vfs.Same(fsys, known, dir) })
}

// isWithin reports whether a copy of the data folder includes dir, which need not exist.
func (p *pair) isWithin(dir string) bool {
	return vfs.Contains(p.FS, p.Data, dir) && (path.Clean(dir) == p.Data || !leadsAway(vfs.Native(dir)))
}

// parentOf returns the inode of the folder in which dir is an ordinary subfolder, or 0. If that stays the same, no volume is missing there.
func parentOf(dir string) uint64 {
	if leadsAway(vfs.Native(dir)) {
		return 0
	}
	return inode(path.Dir(dir))
}

// leadsAway reports whether a name is a symbolic link or a mount point. Only the operating system has those.
func leadsAway(name string) bool {
	if _, err := os.Readlink(name); err == nil {
		return true
	}
	resolved, err := filepath.EvalSymlinks(name)
	if err != nil {
		return false
	}
	// Two volumes of a container often share a device, so only this list tells them apart. Its fifth field is the mount point.
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // other systems have no containers
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Fields(line); len(fields) > 4 && strings.ReplaceAll(fields[4], `\040`, " ") == resolved {
			return true
		}
	}
	return false
}

// claim records in both folders that this start uses the log in dir. The records fit each other after each step.
func (p *pair) claim(dir string) error {
	relative, _ := filepath.Rel(p.Data, dir) // Windows has no such path between two drives
	next := place{Dir: dir, Relative: filepath.ToSlash(relative), Within: p.isWithin(dir)}
	if was := p.place.value; next.Within && was.Within && was.Relative == next.Relative && len(was.Starts) == 1 && p.isMarkedOwn(dir) {
		return nil
	}
	if err := errors.Join(p.FS.MkdirAll(dir), p.FS.SyncDir(p.Data)); err != nil {
		return err
	}
	start := rand.Text()
	next.Parent = parentOf(dir)
	next.Starts = []string{start, loadMark(p.FS, dir).value.Start}
	if err := smallfile.LogPlace.SaveJSON(p.FS, p.Data, next); err != nil {
		return err
	}
	if err := smallfile.LogMark.SaveJSON(p.FS, dir, mark{start, p.Data}); err != nil {
		return err
	}
	next.Starts = next.Starts[:1]
	p.place = record[place]{value: next}
	return smallfile.LogPlace.SaveJSON(p.FS, p.Data, next)
}
