package logfolder

import (
	"errors"
	"io/fs"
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
	// Starts has the name of the last start. While the log is moved or gets a new name, it also has the names by which the log was known.
	Starts []string `json:"starts"`
	// Names lists the starts whose segments are the data folder's own. It is nil in a record of version 0.5.0, whose segments have no names.
	Names []string `json:"names"`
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
func (pl place) folders(data string) []string { return []string{path.Join(data, pl.Relative), pl.Dir} }

// placeOf returns the record by which the next start finds the data folder's segments among some contents.
func (p *pair) placeOf(c *contents) place {
	relative, _ := filepath.Rel(p.Data, c.dir) // Windows has no such path between two drives
	next := place{Dir: c.dir, Relative: filepath.ToSlash(relative), Names: startsOf(c.own)}
	if n := len(next.Names); n > 0 {
		next.Starts = append(next.Starts, next.Names[n-1])
	}
	if start := c.mark.value.Start; c.mark.found() && p.place.value.has(start) {
		next.Starts = append(next.Starts, start)
	}
	return next
}

func (p *pair) savePlace(next place) error {
	err := smallfile.LogPlace.SaveJSON(p.FS, p.Data, next)
	if err == nil {
		p.place = record[place]{value: next}
	}
	return err
}

func (p *pair) saveMark(start string) error {
	return smallfile.LogMark.SaveJSON(p.FS, p.Log, mark{Start: start, Home: p.Data})
}
