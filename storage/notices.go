package storage

import (
	"context"
	"math"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// FeedOptions tell a starting engine about the change feeds.
type FeedOptions struct {
	// Feeds are the feeds for which the node takes notices, by its metadata at Epoch.
	Feeds []notice.Feed
	Epoch uint64
	// Space limits the bytes of all notices. 0 means 4 GiB or an eighth of the volume, whichever is less.
	Space int64
}

// Notices returns the queues of the change feeds.
func (e *Engine) Notices() *notice.Log { return e.notices }

// The notices may take 1/noticePart of the memtable space in memory. A checkpoint saves them every noticesEvery, so that a start after a crash
// repeats few messages.
const (
	noticePart         = 8
	noticesEvery       = 5 * time.Second
	defaultNoticeSpace = 4 << 30
)

func newNotices(e *Engine) *notice.Log {
	o := notice.Options{FS: e.opts.FS, Memory: e.opts.MemtableSpace / noticePart, Space: e.opts.Feeds.Space, Log: e.opts.Log}
	if o.Space == 0 {
		o.Space = defaultNoticeSpace
		if e.dir != "" {
			if _, total, err := o.FS.Space(e.dir); err == nil {
				o.Space = min(o.Space, total/8)
			}
		}
	}
	if e.dir != "" {
		o.Dir = path.Join(e.dir, notice.DirName)
	}
	o.StepUp = func() error { return e.opts.Folder.StepUp(format.V10) }
	o.Settled = func() (uint64, error) {
		last := e.log.LastSequence()
		e.tables.AwaitWrites()
		return last, e.log.Sync()
	}
	return notice.New(o)
}

// loadNotices must be called before the commit log is replayed.
func loadNotices(e *Engine) {
	o := e.opts.Feeds
	if e.before == nil && e.dir != "" { // a node that has never run has missed no notices
		o.Feeds = slices.Clone(o.Feeds)
		for i := range o.Feeds {
			o.Feeds[i].Expected = false
		}
	}
	if e.opts.Restored {
		o.Epoch = notice.Rewound
	}
	e.notices.Load(o.Epoch, o.Feeds)
}

// saveNotices makes the checkpoints of the notices until the engine stops.
func saveNotices(e *Engine) {
	for {
		var due <-chan time.Time
		if e.notices.Active() {
			due = time.After(noticesEvery)
		}
		select {
		case <-e.notices.Due:
		case <-due:
		case <-e.bg.Done():
			return
		}
		if e.taking.Load() { // a drain promises that the files change no more
			e.bg.Report(e.notices.Checkpoint(), "checkpoint of the change feeds")
		}
	}
}

// purgeLimit returns CompactionOptions.PurgeLimit, except that a table keeps all tombstones while this node has an order for its scan. An
// imported tombstone may be of any age, and only the scan can tell a feed's consumer of it.
func purgeLimit(e *Engine) compaction.PurgeLimit {
	return func(t *schema.Table) compaction.Limit {
		l := compaction.Limit{From: math.MaxInt64}
		if e.opts.Compaction.PurgeLimit != nil {
			l = e.opts.Compaction.PurgeLimit(t)
		}
		if e.notices.HasOrder(t.ID) {
			l.From = min(l.From, row.LongAgo+1)
		}
		return l
	}
}

// rowsToHide implements notice.Rows.
func (h *viewHost) rowsToHide(m *request.Mutation, s row.Slice) (row.Iterator, error) {
	st := h.tables.Serving(m.Table)
	if st == nil {
		return nil, unknownTable(m.Table)
	}
	v := st.Acquire()
	rd := &request.Read{Table: v.Layout.Table, Keys: [][]byte{m.Key}, Slices: []row.Slice{s}, BypassCache: true, AllTombstones: true}
	// At the time 0, no row has expired.
	return releasing{row.LiveFilter(merge.Rows(context.Background(), v.Layout, h.reader.Whole(rd, st, v)), rd.Table, 0), v}, nil
}

// releasing is an iterator that releases a table's state when it is closed.
type releasing struct {
	row.Iterator
	state *table.State
}

// Close implements row.Iterator.
func (r releasing) Close() {
	r.Iterator.Close()
	r.state.Release()
}
