package sstable

import (
	"regexp"
	"slices"
	"strconv"
	"sync"

	"github.com/helenusdb/helenus/storage/vfs"
)

// HiddenByDrop reports whether the DROP of a column at the given time, in microseconds, hides values that the SSTables' own table still
// showed when they were saved. Files that were saved after the DROP may have hidden values too, but those are no loss. A later write in any
// of the SSTables reveals such files, and so does the schema.cql of their snapshot.
func HiddenByDrop(readers []*Reader, column string, droppedAt int64) bool {
	stored := false
	for _, r := range readers {
		s := r.Statistics()
		if s.Stats.MaxTimestamp > droppedAt || r.snapshotKnowsDrop(droppedAt) {
			return false
		}
		stored = stored || slices.ContainsFunc(slices.Concat(s.Header.Static, s.Header.Regular), func(c HeaderColumn) bool { return c.Name == column })
	}
	return stored
}

// dropTime matches the time of a dropped column in a snapshot's schema.cql.
var dropTime = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(` USING TIMESTAMP (\d+);`) })

// maxSchemaFile limits the size of a snapshot's schema.cql, in bytes.
const maxSchemaFile = 16 << 20

// snapshotKnowsDrop reports whether a schema.cql beside the SSTable records a DROP in the same millisecond as the given time. The schema
// tables have no finer times.
func (r *Reader) snapshotKnowsDrop(droppedAt int64) bool {
	described, _ := vfs.ReadFile(r.place.FS, r.path("schema.cql"), maxSchemaFile) // only a snapshot has the file
	return slices.ContainsFunc(dropTime().FindAllSubmatch(described, -1), func(match [][]byte) bool {
		at, err := strconv.ParseInt(string(match[1]), 10, 64)
		return err == nil && at/1000 == droppedAt/1000
	})
}
