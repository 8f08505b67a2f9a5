package storage

import (
	"context"
	"encoding/binary"
	"log/slog"
	"path"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
)

// The engine looks for complete segments every archiveEvery, and retries a failed one after archiveRetry. A segment
// that does not fill up is closed once it has had a write for archiveWithin.
const (
	archiveEvery  = time.Second
	archiveRetry  = maxRetryDelay
	archiveWithin = 10 * time.Second
)

// archivedName is a journal in the commit log's folder. Its last record is the id of the last archived segment.
const archivedName = "archived.journal"

// archived reads the id of the last archived segment. If the journal is unreadable, all segments are archived again.
func (e *Engine) archived() (id uint64) {
	journal, records, err := commitlog.OpenJournal(e.opts.FS, path.Join(e.logDir, archivedName))
	e.report(err, "list of archived segments")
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

// archiver passes each complete commit log segment to Options.Archive, oldest first. A segment is not removed until
// that has succeeded. Source: org.apache.cassandra.db.commitlog.CommitLogArchiver.
//
// Deviation: Cassandra leaves the last segment of a quiet log alone, so its writes cannot be restored.
type archiver struct {
	// upTo is the last sequence number that was archived.
	upTo atomic.Uint64
	// turn, of capacity 1, is full while segments are archived. It guards the rest.
	turn chan struct{}
	last uint64 // id of the last archived segment
	// cutAt is the sequence number of the empty record that has closed a segment last. since is the time when writes in
	// the current segment were first seen, zero while it has none.
	cutAt   uint64
	since   time.Time
	failing bool
}

func (a *archiver) open(e *Engine) {
	a.turn, a.last = make(chan struct{}, 1), e.archived()
	for _, s := range e.log.Closed(0) {
		if s.ID <= a.last {
			a.upTo.Store(s.Last)
		}
	}
}

// archive runs the archiver until the engine closes. It begins with what the previous run has left.
func (e *Engine) archive() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	e.kept.Go(func() {
		<-e.stop
		cancel()
	})
	for all := true; ; all = false {
		next := archiveEvery
		if !e.archiver.catchUp(ctx, e, all) {
			next = archiveRetry
		}
		select {
		case <-e.stop:
			return
		case <-time.After(next):
		}
	}
}

// catchUp archives the closed segments, and reports whether that has succeeded. It first closes the current one if that
// is due, or with all.
func (a *archiver) catchUp(ctx context.Context, e *Engine, all bool) bool {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return false
	}
	if e.log.LastSequence() > a.cutAt {
		if a.since.IsZero() {
			a.since = time.Now()
		}
		if all || time.Since(a.since) >= archiveWithin {
			e.report(a.cut(e.log), "closing of a commit log segment")
		}
	}
	for _, s := range e.log.Closed(a.last) {
		err := e.opts.Archive(ctx, s.Path, path.Base(s.Path))
		if err == nil {
			err = e.noteArchived(s.ID)
		}
		if err != nil {
			if !a.failing && !e.stopped() {
				e.opts.Log.Error("Archiving a commit log segment failed. The segment is kept, and archiving is retried until it succeeds",
					slog.String("segment", s.Path), slog.String("error", err.Error()))
			}
			a.failing = true
			return false
		}
		a.last, a.failing, a.since = s.ID, false, time.Time{}
		a.upTo.Store(s.Last)
		e.kick() // the segment may be deletable now
	}
	return true
}

// cut closes the current segment by a record without mutations in the next one.
func (a *archiver) cut(log *commitlog.Log) error {
	before := log.LastSequence()
	log.Cut()
	seq, _, err := log.Append(request.EncodeMutations(nil, nil))
	if err != nil {
		return err
	}
	if a.since = (time.Time{}); seq == before+1 { // else a write may have begun the new segment
		a.cutAt = seq
	}
	return log.Sync()
}

// noteArchived durably records that all segments up to id are archived.
func (e *Engine) noteArchived(id uint64) error {
	journal, err := commitlog.ReplaceJournal(e.opts.FS, path.Join(e.logDir, archivedName), format.V1, [][]byte{binary.LittleEndian.AppendUint64(nil, id)})
	if err != nil {
		return err
	}
	return journal.Close()
}
