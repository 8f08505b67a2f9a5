package instance

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/vfs"
)

// volume describes the file system that holds the commit log.
type volume struct {
	// bytes is the total size, or 0 if that is unknown.
	bytes int64
	// inMemory is true for a tmpfs, whose files count against the memory of the container.
	inMemory bool
}

// logVolume returns the volume of the commit log. The log's folder need not exist yet.
func logVolume(cfg *config.Config) volume {
	return volumeOf(cmp.Or(cfg.CommitlogDir, filepath.Join(cfg.DataDir, "commitlog")))
}

func volumeOf(dir string) volume {
	for {
		if _, total, err := (vfs.OS{}).Space(dir); err == nil {
			return volume{total, isTmpfs(dir)}
		}
		if dir == filepath.Dir(dir) {
			return volume{}
		}
		dir = filepath.Dir(dir)
	}
}

const (
	// The log allocates two segments at once, and the engine keeps room for a third. So a segment gets only 1/segmentPart of the room for the
	// log, and only 1/sharedPart of a volume that the SSTables may need too.
	segmentPart, sharedPart = 32, 128
	leastSegment            = 256 << 10
	// A log in memory gets 1/logPart of the memory limit, and at most 1/logVolumePart of its volume, as any log does.
	logPart, logVolumePart = 8, 4
)

// sizeLog fits the commit log to its volume. The sizes that the operator has set are kept.
func (b *Budget) sizeLog(cfg *config.Config, v volume) {
	room := v.bytes
	if v.inMemory {
		room = min(cmp.Or(room, b.limit), b.limit)
	}
	// Cassandra's cassandra.yaml spells out the default size of a segment, so that size does not count as a choice.
	if short := max(min(room/segmentPart, cmp.Or(v.bytes/sharedPart, room)), leastSegment); room > 0 && cfg.CommitlogSegmentBytes == commitlog.DefaultSegmentSize {
		b.logSegment = min(short/leastSegment*leastSegment, cfg.CommitlogSegmentBytes)
	}
	if b.logSpace = cfg.CommitlogTotalBytes; !v.inMemory {
		return
	}
	b.logSpace = cmp.Or(b.logSpace, min(b.limit/logPart, room/logVolumePart, max(b.memtables, maxMemtables)))
	b.reserveForFiles(cfg, b.logSpace)
}

// historyPart says that an undo window on a volume in memory gets 1/historyPart of the memory limit.
const historyPart = 8

// sizeHistory limits the undo window if any of its volumes is in memory.
func (b *Budget) sizeHistory(cfg *config.Config, volumes ...volume) {
	if !slices.ContainsFunc(volumes, func(v volume) bool { return v.inMemory }) {
		return
	}
	b.history = b.limit / historyPart
	if cfg.Tuning.Of(tuning.UndoWindow) > 0 {
		b.reserveForFiles(cfg, b.history)
	}
}

// reserveForFiles takes the memory for files on a tmpfs from the room for garbage. Taking it from the shares would refuse requests that a
// node on a disk serves.
func (b *Budget) reserveForFiles(cfg *config.Config, bytes int64) {
	b.heap -= min(bytes, max(b.heap-b.memtables-b.cache-cfg.RowCacheBytes, 0)/4)
}
