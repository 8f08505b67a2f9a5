package logfolder

import (
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/vfs"
)

// contents is what a log's folder holds, as one data folder sees it.
type contents struct {
	dir  string
	mark record[mark]
	// own lists the data folder's segments, oldest first. Of the other segments, "foreign" lists those with records, and "empty" the rest.
	own, foreign, empty []string
	// hasLastStart says that the last start has used this log. hasForeignMark says that the mark names another start.
	hasLastStart, hasForeignMark bool
}

// survey reads a log's folder, which need not exist.
func (p *pair) survey(dir string) (contents, error) {
	c := contents{dir: dir, mark: loadMark(p.FS, dir)}
	segments, err := listSegments(p.FS, dir)
	recorded := p.place.value
	hasOwnMark := c.mark.found() && recorded.has(c.mark.value.Start)
	// If the record is damaged, nothing is known. A log in the data folder has come with that folder.
	c.hasForeignMark = c.mark.found() && !hasOwnMark && (p.place.found() || (p.place.missing() && !vfs.Contains(p.FS, p.Data, dir)))
	believed := p.Restoring || (recorded.Names == nil && len(segments) > 0 && !c.hasForeignMark && !p.outrunsCleanStop(dir))
	for _, name := range segments {
		start := commitlog.StartOf(name)
		if !believed && !slices.Contains(recorded.Names, start) {
			p.addOther(&c, name)
			continue
		}
		c.own = append(c.own, name)
		c.hasLastStart = c.hasLastStart || believed || recorded.has(start)
	}
	c.hasLastStart = c.hasLastStart || hasOwnMark
	return c, err
}

// outrunsCleanStop reports whether the node has stopped cleanly, and the log in dir has later writes.
func (p *pair) outrunsCleanStop(dir string) bool {
	return p.run != nil && p.run.Flushed && offline.OutrunsManifest(p.FS, p.Data, dir)
}

func (p *pair) addOther(c *contents, segment string) {
	if commitlog.HasRecords(p.FS, path.Join(c.dir, segment)) {
		c.foreign = append(c.foreign, segment)
	} else {
		c.empty = append(c.empty, segment)
	}
}

// disown counts the data folder's own segments among the others.
func (p *pair) disown(c *contents) {
	for _, name := range c.own {
		p.addOther(c, name)
	}
	c.own = nil
}

// listSegments returns the names of the segments in a folder, oldest first.
func listSegments(fsys vfs.FS, dir string) ([]string, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return slices.Sorted(slices.Values(sliceutil.Filter(names, commitlog.IsSegment))), err
}

// startsOf returns the names of the starts that have written some sorted segments. The result is never nil.
func startsOf(segments []string) []string {
	return slices.Compact(sliceutil.Append([]string{}, segments, commitlog.StartOf))
}
