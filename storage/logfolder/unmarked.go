package logfolder

import (
	"path"
	"slices"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/offline"
)

// replayAdvice is for an operator who wants the log that outlivesCopy has kept from a copy.
const replayAdvice = "To replay all writes of the original into the copy, replace the log's files by copies of them"

// outlivesCopy reports whether the data folder is a copy, and the log in dir is the original's and has writes that the copy lacks.
//
// It judges the logs of version 0.4.0 and earlier, which have no mark. A copy of a running node can equal its original byte for byte, so only
// the birth of the files tells them apart: a folder has files that are older than each segment that it has begun.
func (p *pair) outlivesCopy(dir string) bool {
	if !p.place.missing() || !loadMark(p.FS, dir).missing() {
		return false
	}
	segment, begun := commitlog.Open(p.FS, dir, commitlog.Options{}).Newest()
	if born := birth(segment); born.IsZero() || born.After(begun) { // a log that is a copy itself may have come with the folder
		return false
	}
	names, err := p.FS.List(p.Data)
	isOlder := func(name string) bool { return !birth(path.Join(p.Data, name)).After(begun) }
	return err == nil && len(names) > 0 && !slices.ContainsFunc(names, isOlder) && offline.OutrunsManifest(p.FS, p.Data, dir)
}
