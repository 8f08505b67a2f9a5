// Package archive copies commit log segments to an archive, and restores their writes up to a point in time.
package archive

import (
	"context"
	"encoding/binary"
	"log/slog"
	"path"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// These constants time the Archiver. archiveEvery is the interval at which it looks for complete commit log segments. archiveRetry is its
// pause after a failure. archiveWithin is how long a segment may hold writes before the Archiver closes it, even if it is not full.
const (
	archiveEvery  = time.Second
	archiveRetry  = background.LongestPause
	archiveWithin = 10 * time.Second
)

// JournalName is the name of a journal in the commit log's folder. The journal's last record is the id of the last archived segment.
const JournalName = "archived.journal"

// archived reads the id of the last archived segment. If the journal is unreadable, all segments are archived again.
func (a *Archiver) archived() (id uint64) {
	journal, records, err := commitlog.OpenJournal(a.opts.FS, path.Join(a.opts.Dir, JournalName))
	a.bg.Report(err, "list of archived segments")
	if journal != nil {
		_ = journal.Close() // only read, so nothing can be lost
	}
	for _, r := range records {
		if len(r) == 8 {
			id = binary.LittleEndian.Uint64(r)
		}
	}
	return id
}

// Archiver passes each complete commit log segment to a function that copies it, oldest first. The log must keep a segment until the copy
// has succeeded. Source: org.apache.cassandra.db.commitlog.CommitLogArchiver.
//
// Deviation: Cassandra does not archive the last segment of a quiet log, so the writes in that segment cannot be restored.
type Archiver struct {
	opts Options
	log  *commitlog.Log
	bg   *background.Group

	upTo atomic.Uint64
	// turn is a semaphore of capacity 1 that is held while segments are archived. It guards the fields below.
	turn chan struct{}
	last uint64 // id of the last archived segment
	// cutAt is the sequence number of the last empty record that was appended to close a segment.
	cutAt uint64
	// This is the time at which writes were first seen in the current segment. It is zero while the segment has no writes.
	since   time.Time
	failing bool
}

// Options configure an Archiver.
type Options struct {
	FS vfs.FS
	// Dir is the folder of the commit log.
	Dir string
	// Folder gives the format version of the node's data folder.
	Folder *format.Folder
	// Copy archives a segment, given by its path and its file name. Archived is called after each success.
	Copy     func(ctx context.Context, path, name string) error
	Archived func()
}

// New returns an archiver that goes on where the previous run has stopped.
func New(log *commitlog.Log, bg *background.Group, o Options) *Archiver {
	a := &Archiver{opts: o, log: log, bg: bg, turn: make(chan struct{}, 1)}
	a.last = min(a.archived(), log.Newest()) // the list may be that of a later log, whose segments were set aside
	for _, s := range log.Closed(0) {
		if s.ID <= a.last {
			a.upTo.Store(s.Last)
		}
	}
	return a
}

// UpTo returns the last sequence number that was archived.
func (a *Archiver) UpTo() uint64 { return a.upTo.Load() }

// Run archives segments until the engine closes. It begins with the segments that were not yet archived when the node last stopped.
func (a *Archiver) Run() {
	for all := true; ; all = false {
		next := archiveEvery
		if !a.CatchUp(a.bg.Context(), all) {
			next = archiveRetry
		}
		select {
		case <-a.bg.Done():
			return
		case <-time.After(next):
		}
	}
}

// CatchUp archives the closed commit log segments, and reports whether it succeeded. It first closes the current segment if that segment
// has held writes for at least archiveWithin. If the parameter "all" is true, CatchUp closes the segment however recent the writes are.
func (a *Archiver) CatchUp(ctx context.Context, all bool) bool {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return false
	}
	if a.log.LastAppended() > a.cutAt {
		if a.since.IsZero() {
			a.since = time.Now()
		}
		if all || time.Since(a.since) >= archiveWithin {
			a.bg.Report(a.cut(), "closing of a commit log segment")
		}
	}
	for _, s := range a.log.Closed(a.last) {
		err := a.archive(ctx, s)
		if err == nil {
			err = a.noteArchived(s.ID)
		}
		if err != nil {
			if !a.failing && !a.bg.Stopped() {
				a.bg.Log.Error("Archiving a commit log segment failed. The segment is kept, and archiving is retried until it succeeds",
					slog.String("segment", s.Path), slog.String("error", err.Error()))
			}
			a.failing = true
			return false
		}
		a.last, a.failing, a.since = s.ID, false, time.Time{}
		a.upTo.Store(s.Last)
		a.opts.Archived() // the segment may be deletable now
	}
	return true
}

// outgoingName is the name of a subfolder of the commit log's folder. The subfolder holds a copy of a segment while the segment is being
// archived.
const outgoingName = "archiving"

// This method passes a segment to Options.Copy. From format.V7 on, it passes a copy of the segment instead, with the data folder's format
// version in the header. The version makes older releases refuse the copy. Those releases would otherwise restore the copy and shorten all
// expiry times that lie after 2038. The version cannot go into the log's own segment, because the first releases with V7 would treat that
// segment as torn and delete it.
func (a *Archiver) archive(ctx context.Context, s commitlog.Segment) error {
	if s.Empty {
		return nil
	}
	segment := s.Path
	fsys, name, v := a.opts.FS, path.Base(segment), a.opts.Folder.Version()
	if v < format.V7 {
		return a.opts.Copy(ctx, segment, name)
	}
	dir := path.Join(a.opts.Dir, outgoingName)
	outgoing := path.Join(dir, name)
	err := vfs.InOrder(
		// A crash may have left an old copy that is hard-linked into the archive. So remove the old copy instead of overwriting it.
		func() error { return vfs.RemoveAll(fsys, dir) },
		func() error { return fsys.MkdirAll(dir) },
		func() error { return commitlog.CopyWithVersion(fsys, segment, outgoing, v) },
		func() error { return a.opts.Copy(ctx, outgoing, name) },
	)
	a.bg.Report(vfs.RemoveAll(fsys, dir), "removal of the copy of an archived segment")
	return err
}

// cut closes the current segment by appending a record without mutations to the next segment.
func (a *Archiver) cut() error {
	before := a.log.LastSequence()
	a.log.Cut()
	seq, _, err := a.log.Append(request.EncodeMutations(nil, nil))
	if err != nil {
		return err
	}
	// Treat the new segment as free of writes only if no other record was appended just before the empty one. Such a record may have
	// landed in the new segment, and must still be archived.
	if a.since = (time.Time{}); seq == before+1 {
		a.cutAt = seq
	}
	return a.log.Sync()
}

// noteArchived durably records that all segments up to id are archived.
func (a *Archiver) noteArchived(id uint64) error {
	journal, err := commitlog.ReplaceJournal(a.opts.FS, path.Join(a.opts.Dir, JournalName), format.V1, [][]byte{binary.LittleEndian.AppendUint64(nil, id)})
	if err != nil {
		return err
	}
	return journal.Close()
}
