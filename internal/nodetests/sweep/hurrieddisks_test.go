package sweep

import (
	"bytes"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/vfs"
)

// The key and the value of each row are markers, which consist of a mark and the row's number. A search for these bytes shows what a disk
// has, without relying on what Helenus believes about owners.
const (
	keyMark, valueMark = "@key", "@value"
	markerDigits       = 5
)

func marker(mark string, number int) string { return fmt.Sprintf("%s%0*d", mark, markerDigits, number) }

// rowSet is a set of the numbers of rows.
type rowSet map[int]bool

// diskContents is what a disk has.
type diskContents struct {
	// rows and tombstones are those of the node's tables, whether they are flushed or not. A hint or a snapshot is no copy.
	rows, tombstones rowSet
	// mentioned also has the rows in hints and in the obsolete records of the commit log.
	mentioned rowSet
}

// sighting is a key in a file. A key that is not followed by its value is a tombstone.
type sighting struct {
	file           string
	offset, number int
	live           bool
	// hinted is set in a hint, and in the batch log, through which a node passes on the hints for a former member.
	hinted bool
}

// diskScanner tells the records of a commit log that stand for unflushed data from those that are obsolete. It is safe for concurrent use.
type diskScanner struct {
	// obsolete has the sightings in the commit log whose data were in an SSTable that is gone. Only other SSTables can still have them.
	obsolete sync.Map
}

// beforeRemoval must be called before the node removes a file.
func (d *diskScanner) beforeRemoval(disk *vfs.Mem, name string) {
	if !isTableData(name) {
		return
	}
	rows, tombstones := rowSet{}, rowSet{}
	for _, s := range sightingsIn(disk, name) {
		rows[s.number], tombstones[s.number] = true, !s.live
	}
	for _, s := range sightingsBelow(disk, dataDir, isCommitLog) {
		if s.live && rows[s.number] || tombstones[s.number] {
			d.obsolete.Store(s, nil)
		}
	}
}

// contents searches the machine's disk. The node may be running.
func (m *machine) contents() diskContents {
	c := diskContents{rowSet{}, rowSet{}, rowSet{}}
	wanted := func(name string) bool { return isTableData(name) || isCommitLog(name) || isHints(name) }
	for _, s := range sightingsBelow(m.disk.KillClone(), dataDir, wanted) {
		if s.live {
			c.mentioned[s.number] = true
		}
		switch _, obsolete := m.scanner.obsolete.Load(s); {
		case obsolete || s.hinted:
		case s.live:
			c.rows[s.number] = true
		default:
			c.tombstones[s.number] = true
		}
	}
	return c
}

func isTableData(name string) bool {
	return strings.HasSuffix(name, "-Data.db") && strings.HasPrefix(path.Base(path.Dir(name)), "t-")
}

// isCommitLog is false for the segments that the undo window keeps.
func isCommitLog(name string) bool {
	return strings.HasPrefix(path.Base(name), "commitlog-") && path.Base(path.Dir(name)) != folder.UndoDir
}

func isHints(name string) bool { return strings.Contains(name, "/hints/") }

// sightingsBelow searches the wanted files in a folder and its subfolders.
func sightingsBelow(disk *vfs.Mem, dir string, wanted func(name string) bool) (found []sighting) {
	names, _ := disk.List(dir) // the node may have removed the folder
	for _, name := range names {
		name = path.Join(dir, name)
		if info, err := disk.Stat(name); err == nil && info.Dir {
			found = append(found, sightingsBelow(disk, name, wanted)...)
		} else if wanted(name) {
			found = append(found, sightingsIn(disk, name)...)
		}
	}
	return found
}

func sightingsIn(disk *vfs.Mem, name string) (found []sighting) {
	data, _ := vfs.ReadFile(disk, name, math.MaxInt32) // the node may have removed the file
	offset, batches := 0, batchRecords(disk, name)
	for part := range bytes.SplitSeq(data, []byte(keyMark)) {
		if offset > 0 && len(part) >= markerDigits {
			if n, err := strconv.Atoi(string(part[:markerDigits])); err == nil {
				hinted := isHints(name) || slices.ContainsFunc(batches, func(r commitlog.Record) bool {
					return r.Offset < offset && offset < r.BodyOffset()+len(r.Body)
				})
				found = append(found, sighting{name, offset, n, bytes.Contains(part, []byte(marker(valueMark, n))), hinted})
			}
		}
		offset += len(part) + len(keyMark)
	}
	return found
}

// batchRecords returns the records of a commit log's segment that write to the batch log.
func batchRecords(disk *vfs.Mem, name string) (found []commitlog.Record) {
	batches := schema.TableID("system", "batches")
	_, _ = commitlog.ReadSegment(disk, name, func(r commitlog.Record) error { // any other kind of file has no records
		if bytes.Contains(r.Body, batches[:]) {
			found = append(found, r)
		}
		return nil
	})
	return found
}
