package notice

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// DirName is the name of the queues' folder in a node's folder. No keyspace can have this name.
const DirName = "feed.notices"

// The folder has one file for the state of all queues, and one for each full chunk. Each file is a journal with a single record, and is
// written once. A file that is missing or damaged costs a scan, and never stops a start.
const stateName = "queues.journal"

// state is the content of the file stateName, in JSON.
type state struct {
	Covered uint64       `json:"covered"`
	Queues  []savedQueue `json:"queues"`
}

type savedQueue struct {
	Feed
	Acked uint64 `json:"acked"`
	// Bounds holds the place at which each chunk begins, and that of Tail as its last element.
	Bounds []uint64 `json:"bounds"`
	Tail   []byte   `json:"tail,omitempty"`
	Orders []Order  `json:"orders,omitempty"`
}

func chunkName(feed schema.UUID, start uint64) string {
	return fmt.Sprintf("notices-%x-%d.journal", feed[:], start)
}

func (l *Log) read(name string) ([]byte, error) {
	records, err := commitlog.ReadJournal(l.opts.FS, path.Join(l.opts.Dir, name))
	if err == nil && len(records) != 1 {
		err = fmt.Errorf("%s is cut short: %w", path.Join(l.opts.Dir, name), commitlog.ErrCorrupt)
	}
	if err != nil {
		return nil, err
	}
	return records[0], nil
}

func (l *Log) write(name string, content []byte) error {
	j, err := commitlog.ReplaceJournal(l.opts.FS, path.Join(l.opts.Dir, name), format.V10, [][]byte{content})
	if err != nil {
		return err
	}
	return j.Close()
}

// readChunk reads a chunk from its file. If the file is lost, the queue is replaced by scans.
func (l *Log) readChunk(q *queue, c chunk) ([]byte, error) {
	data, err := l.read(chunkName(q.ID, c.start))
	if err == nil && uint64(len(data)) != c.end-c.start {
		err = commitlog.ErrCorrupt
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if lost := errors.Is(err, commitlog.ErrCorrupt) || errors.Is(err, fs.ErrNotExist); lost && c.end > q.acked {
		l.opts.Log.Warn("A change feed has lost notices, and will scan its tables instead", slog.Any("reason", err))
		q.giveUpLocked()
	}
	return data, err
}

// Load reads the queues of a starting node, whose metadata at the given epoch have the given feeds.
func (l *Log) Load(epoch uint64, feeds []Feed) {
	var s state
	if l.opts.Dir != "" {
		b, err := l.read(stateName)
		if err == nil {
			err = json.Unmarshal(b, &s)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.opts.Log.Warn("The change feeds have lost this node's notices, and will scan their tables instead", slog.Any("reason", err))
			s = state{}
		}
	}
	l.covered, l.hasFiles = s.Covered, s.Queues != nil
	l.set(follow(sliceutil.Map(s.Queues, savedQueue.queue), epoch, feeds))
}

func (s savedQueue) queue() *queue {
	q := &queue{ID: s.ID, acked: s.Acked, inMemory: len(s.Tail), saved: true}
	q.feed.Store(&s.Feed)
	for i, start := range s.Bounds {
		if q.chunks = append(q.chunks, chunk{start, start + uint64(len(s.Tail)), s.Tail}); i > 0 {
			q.chunks[i-1].end, q.chunks[i-1].data = start, nil
		}
	}
	for _, o := range s.Orders {
		q.showLocked(q.hideLocked(o))
	}
	return q
}

// Replay makes the notices of a record of the commit log again, unless the files have them. The callback finds a table by its id.
func (l *Log) Replay(rec commitlog.Record, table func(schema.UUID) *schema.Table) {
	if !l.Active() || rec.Sequence <= l.covered {
		return
	}
	hasTrailer := false
	ms := request.DecodeReadable(rec.Body, func(id schema.UUID) *schema.Table {
		if hasTrailer = id == Trailer.ID; l.Follows(id) {
			return table(id)
		}
		return nil
	})
	var w Write
	if hasTrailer {
		w = decodeWrite(ms[len(ms)-1].Data)
	}
	l.Add(ms, &w)
	select {
	case <-l.Due:
		_ = l.Save(0) // if the disk fails, the queue is given up when its memory is full
	default:
	}
}

// Start ends the replay. The commit log has lost its records up to the sequence number "released", and ends at the number "last".
func (l *Log) Start(released, last uint64) {
	if l.hasFiles && (released > l.covered || last < l.covered) {
		l.opts.Log.Warn("This node's notices do not fit its commit log, so the change feeds will scan their tables")
		l.orderAll(Missed)
	}
	if l.covered = 0; l.Active() || l.hasFiles {
		_ = l.Save(last) // the next checkpoint reports a failure
	}
}

// Checkpoint saves the queues if they have changed, so that the next start need not make their notices again.
func (l *Log) Checkpoint() error {
	l.saving.Lock()
	changed := l.hasFiles != l.Active() || l.savedQueues != len(l.all()) || slices.ContainsFunc(l.all(), func(q *queue) bool {
		q.mu.Lock()
		defer q.mu.Unlock()
		return q.changed
	})
	if l.saving.Unlock(); !changed || l.opts.Dir == "" {
		return nil
	}
	settled, err := l.opts.Settled()
	if err != nil {
		return err
	}
	return l.Save(settled)
}

// Save saves the queues. All writes up to the given sequence number must have called Add, and be durable. After a success, the commit log may
// release those writes. If it releases them after a failure, the next start orders scans.
func (l *Log) Save(settled uint64) (err error) {
	l.saving.Lock()
	defer l.saving.Unlock()
	all, o := l.all(), &l.opts
	if o.Dir == "" || all == nil && !l.hasFiles {
		return nil
	}
	if all == nil {
		err = vfs.RemoveAll(o.FS, o.Dir)
		l.hasFiles, l.savedQueues = err != nil, 0
		return err
	}
	if !l.hasFiles {
		if err := vfs.InOrder(o.StepUp, func() error { return o.FS.MkdirAll(o.Dir) }, func() error { return o.FS.SyncDir(path.Dir(o.Dir)) }); err != nil {
			return err
		}
	}
	s := state{Covered: max(l.covered, settled)}
	for _, q := range all {
		s.Queues = append(s.Queues, l.spill(q))
	}
	b, err := json.Marshal(&s)
	if err == nil {
		err = l.write(stateName, b)
	}
	for _, q := range all {
		q.mu.Lock()
		q.changed, q.saved = q.changed || err != nil, q.saved || err == nil
		q.mu.Unlock()
	}
	if err != nil {
		return err
	}
	l.covered, l.hasFiles, l.savedQueues = s.Covered, true, len(all)
	return l.removeUnused(&s)
}

// spill writes the full chunks of a queue into files, and returns the rest of the queue. If the disk does not take a chunk, the queue is
// replaced by scans, so that a feed never keeps the commit log from being released.
func (l *Log) spill(q *queue) savedQueue {
	q.mu.Lock()
	s, chunks := q.snapshotLocked(), slices.Clone(q.chunks)
	q.mu.Unlock()
	for _, c := range chunks[:len(chunks)-1] {
		if c.data == nil {
			continue
		}
		err := l.write(chunkName(q.ID, c.start), c.data)
		q.mu.Lock()
		if err != nil {
			defer q.mu.Unlock()
			l.opts.Log.Warn("A change feed cannot save its notices, and will scan its tables instead", slog.Any("reason", err))
			q.giveUpLocked()
			return q.snapshotLocked()
		}
		if i := slices.IndexFunc(q.chunks, func(x chunk) bool { return x.start == c.start }); i >= 0 {
			q.chunks[i].data, q.inMemory = nil, q.inMemory-len(c.data)
		}
		q.mu.Unlock()
	}
	return s
}

func (q *queue) snapshotLocked() savedQueue {
	q.changed = false
	s := savedQueue{Feed: *q.feed.Load(), Acked: q.acked, Tail: q.tail().data}
	s.Bounds, s.Orders = sliceutil.Map(q.chunks, func(c chunk) uint64 { return c.start }), sliceutil.Map(q.orders, func(o *order) Order { return o.Order })
	if start := s.Bounds[0]; len(q.chunks) == 1 {
		s.Bounds[0], s.Tail = q.acked, s.Tail[q.acked-start:]
	}
	return s
}

// removeUnused removes the files that a saved state does not name.
func (l *Log) removeUnused(s *state) error {
	used := map[string]bool{stateName: true}
	for _, q := range s.Queues {
		for _, start := range q.Bounds[:len(q.Bounds)-1] {
			used[chunkName(q.ID, start)] = true
		}
	}
	names, err := l.opts.FS.List(l.opts.Dir)
	for _, name := range names {
		if !used[name] && !vfs.IsClutter(name) {
			err = errors.Join(err, l.opts.FS.Remove(path.Join(l.opts.Dir, name)))
		}
	}
	return err
}
