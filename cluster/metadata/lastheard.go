package metadata

import (
	"time"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// LastHeard returns the latest time at which the stopped node in a data folder is known to have been in touch with a peer. The result "ok"
// is false if the folder has no record of that.
func LastHeard(fsys vfs.FS, dir string) (at time.Time, ok bool) {
	var record lifeRecord
	if smallfile.Life.LoadJSON(fsys, dir, &record) != nil {
		return at, false
	}
	var latest int64
	for _, beat := range record.Seen {
		latest = max(latest, beat)
	}
	return time.UnixMicro(latest), latest > 0
}
