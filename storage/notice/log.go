package notice

import (
	"cmp"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options configure a Log.
type Options struct {
	FS vfs.FS
	// Dir is the folder of the queues, which exists only while there are feeds. If it is "", the queues are only in memory.
	Dir string
	// Memory and Space limit the bytes of all queues, in memory and altogether. A queue that exceeds its share is replaced by scans.
	Memory, Space int64
	// Settled returns a sequence number of the commit log. All writes up to that number have called Add, and are durable.
	Settled func() (uint64, error)
	// StepUp durably raises the format of the node's folder, so that older versions refuse it.
	StepUp func() error
	Log    *slog.Logger
}

// Log holds the queues of a node. A node calls Load, then Replay for each record of its commit log, and then Start. After that, a Log is safe
// for concurrent use.
type Log struct {
	opts   Options
	queues atomic.Pointer[[]*queue] // nil if there are no feeds
	// deleting is held shared from the moment in which a deletion lists its hidden rows until it is applied. Fetch waits for it. Otherwise
	// a row that is written meanwhile could be sent to the consumer before the deletion hides it, and the deletion would not list it.
	deleting sync.RWMutex
	// Due receives a value when there are new feeds, and when a checkpoint should move notices out of memory.
	Due chan struct{}

	saving longlock.Disk // guards the files and the fields below, and is held while the set of queues changes; taken before the lock of a queue
	// covered is the sequence number of the commit log up to which the files have all notices.
	covered uint64
	// hasFiles is true if the folder has a state, and savedQueues is the number of queues in that state.
	hasFiles    bool
	savedQueues int
}

// New returns a Log without feeds. It touches no file.
func New(o Options) *Log { return &Log{opts: o, Due: make(chan struct{}, 1)} }

func (l *Log) all() []*queue {
	if all := l.queues.Load(); all != nil {
		return *all
	}
	return nil
}

func (l *Log) set(all []*queue) {
	if len(all) == 0 {
		l.queues.Store(nil)
	} else {
		l.queues.Store(&all)
	}
}

// Active reports whether the node takes notices for any feed.
func (l *Log) Active() bool { return l.queues.Load() != nil }

// Follows reports whether the node takes notices for a table.
func (l *Log) Follows(table schema.UUID) bool {
	return slices.ContainsFunc(l.all(), func(q *queue) bool { return slices.Contains(q.tables(), table) })
}

// HasOrder reports whether a queue has an order for the scan of a table.
func (l *Log) HasOrder(table schema.UUID) bool {
	return slices.ContainsFunc(l.all(), func(q *queue) bool {
		q.mu.Lock()
		defer q.mu.Unlock()
		return slices.ContainsFunc(q.orders, func(o *order) bool { return o.Table == table })
	})
}

// SetFeeds gives the node the feeds of the metadata at an epoch.
func (l *Log) SetFeeds(epoch uint64, feeds []Feed) {
	if !l.Active() && len(feeds) == 0 {
		return
	}
	l.saving.Lock()
	defer l.saving.Unlock()
	if next := follow(l.all(), epoch, feeds); !slices.Equal(next, l.all()) {
		l.set(next)
		wake.Up(l.Due)
	}
}

// Rewound is the epoch of a node that was set back to a snapshot. Its metadata hold even where its queues are newer.
const Rewound = math.MaxUint64

// follow returns the queues of the given feeds. It keeps a queue whose feed is newer than the epoch, because a starting node may not have
// applied all of its metadata yet.
func follow(old []*queue, epoch uint64, feeds []Feed) []*queue {
	next := sliceutil.Filter(old, func(q *queue) bool {
		return q.feed.Load().Epoch > epoch || slices.ContainsFunc(feeds, func(f Feed) bool { return f.ID == q.ID })
	})
	for _, f := range feeds {
		switch q := sliceutil.Find(next, func(q *queue) bool { return q.ID == f.ID }); {
		case q == nil:
			q = newQueue(f)
			if next = append(next, q); f.Expected {
				q.orderAllLocked(Missed)
			}
		case f.Revision > q.feed.Load().Revision || epoch == Rewound:
			q.setFeed(f)
		}
	}
	return next
}

// Add makes the notices of a write. The memtables must have the write already, because a runner may read its rows at once. A mutation
// without a table is skipped.
func (l *Log) Add(ms []request.Mutation, w *Write) {
	all := l.all()
	for _, q := range all {
		for i := range ms {
			if ms[i].Table == nil {
				continue
			}
			if table := slices.Index(q.tables(), ms[i].Table.ID); table >= 0 {
				l.add(q, &ms[i], table, w.of(i), int64(len(all)))
			}
		}
	}
}

func (l *Log) add(q *queue, m *request.Mutation, table int, hidden *hiddenRows, queues int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	emit(m, table, hidden, func(n Notice) { q.addLocked(&n) })
	memory := max(l.opts.Memory/queues, minMemory)
	switch {
	case int64(q.inMemory) > memory || q.tail().end-q.acked > uint64(l.opts.Space/queues): //nolint:gosec // the space is positive
		l.opts.Log.Warn("A change feed is so far behind that this node gives up its notices. The feed will scan its tables instead")
		q.giveUpLocked()
	case int64(q.inMemory) > memory/4:
		wake.Up(l.Due)
	}
}

// minMemory is the least memory of a queue. It has room for the notices of the largest deletion.
const minMemory = 4 * maxHiddenBytes

// Announce must be called before an operation changes a table without notices. It saves an order for a scan, so that a crash cannot lose the
// order. The runner sees the order once the caller has called the returned function, which it must do even if the operation fails.
func (l *Log) Announce(table schema.UUID, why Cause) (end func(), err error) {
	var shows []func()
	for _, q := range l.all() {
		if !slices.Contains(q.tables(), table) {
			continue
		}
		q.mu.Lock()
		o := q.hideLocked(Order{table, why})
		q.mu.Unlock()
		shows = append(shows, func() {
			q.mu.Lock()
			defer q.mu.Unlock()
			q.showLocked(o)
		})
	}
	if shows != nil {
		err = l.Save(0)
	}
	return func() {
		for _, show := range shows {
			show()
		}
	}, err
}

// OrderAll saves an order for a scan of each table that has a feed.
func (l *Log) OrderAll(why Cause) error {
	if !l.Active() {
		return nil
	}
	l.orderAll(why)
	return l.Save(0)
}

func (l *Log) orderAll(why Cause) {
	for _, q := range l.all() {
		q.mu.Lock()
		q.orderAllLocked(why)
		q.mu.Unlock()
	}
}

// Batch is a piece of a queue.
type Batch struct {
	// Notices is read by the function Each.
	Notices []byte
	Orders  []Order
	// Next is the place behind the batch, and End is the end of the queue.
	Next, End Cursor
}

// ErrNoQueue says that the node takes no notices for a feed.
var ErrNoQueue = errors.New("the node takes no notices for this feed")

// Fetch drops what lies before the place "ack", and returns the next notices and orders after the place "after".
func (l *Log) Fetch(feed schema.UUID, after, ack Cursor) (b Batch, err error) {
	q := sliceutil.Find(l.all(), func(q *queue) bool { return q.ID == feed })
	if q == nil {
		return b, ErrNoQueue
	}
	// The runner will rely on this queue from now on, so a start must find it.
	if !q.isSaved() && l.opts.Dir != "" {
		if err := l.Checkpoint(); err != nil {
			return b, err
		}
	}
	l.deleting.Lock()
	q.mu.Lock()
	l.deleting.Unlock()
	q.ackLocked(ack)
	b.End = Cursor{q.tail().end, q.lastOrder}
	for _, o := range q.orders {
		if o.number > after.Orders {
			b.Orders = append(b.Orders, o.Order)
		}
	}
	from := min(max(after.Notices, q.acked), b.End.Notices)
	i, _ := slices.BinarySearchFunc(q.chunks, from+1, func(c chunk, place uint64) int { return cmp.Compare(c.end, place) })
	c := q.chunks[min(i, len(q.chunks)-1)]
	q.mu.Unlock()
	if b.Next = (Cursor{c.end, b.End.Orders}); from == c.end {
		return b, nil
	}
	if c.data == nil {
		if c.data, err = l.readChunk(q, c); err != nil {
			return b, err
		}
	}
	b.Notices = c.data[from-c.start : c.end-c.start]
	return b, nil
}

func (q *queue) isSaved() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.saved
}
