package notice

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
)

// Feed is what a replica knows of a change feed.
type Feed struct {
	ID schema.UUID `json:"id"`
	// Tables has the zero id in the place of a table that the feed no longer follows. Revision grows with each change of the list.
	Tables   []schema.UUID `json:"tables"`
	Revision int           `json:"revision,omitempty"`
	// Epoch is the epoch of the metadata in which the feed began.
	Epoch uint64 `json:"epoch"`
	// Expected says that the feed's runner relies on this replica to have all notices since then.
	Expected bool `json:"-"`
}

// Cursor is a place in a queue. It is valid only until the node stops.
type Cursor struct {
	// Notices counts the bytes of the notices before the place, and Orders counts the orders.
	Notices, Orders uint64
}

// Covers reports whether c is at or behind the given place.
func (c Cursor) Covers(other Cursor) bool {
	return c.Notices >= other.Notices && c.Orders >= other.Orders
}

// chunkSize is the size at which a chunk is full.
const chunkSize = 128 << 10

// chunk holds the notices between two places. Bytes are only ever appended to it.
type chunk struct {
	start, end uint64
	// data is nil once the chunk is in a file.
	data []byte
}

// order is an Order in a queue.
type order struct {
	Order
	// number is 0 while the operation that has caused the order is running. The runner does not see the order until then.
	number uint64
}

// queue holds the notices and orders of one feed.
type queue struct {
	ID schema.UUID
	// feed is replaced when the feed's tables change.
	feed atomic.Pointer[Feed]

	mu sync.Mutex // guards the rest
	// chunks are in order, and the last one takes new notices. The list is never empty.
	chunks []chunk
	// acked is the place up to which the notices are no longer needed.
	acked uint64
	// inMemory is the size of all chunks that are not in files.
	inMemory  int
	orders    []*order
	lastOrder uint64
	// changed is true if the queue differs from its last checkpoint. saved is true once a checkpoint has had its present tables.
	changed, saved bool
}

func newQueue(f Feed) *queue {
	q := &queue{ID: f.ID, chunks: []chunk{{}}}
	q.setFeed(f)
	return q
}

func (q *queue) setFeed(f Feed) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.feed.Store(&f)
	q.changed, q.saved = true, false
}

func (q *queue) tables() []schema.UUID { return q.feed.Load().Tables }

func (q *queue) tail() *chunk { return &q.chunks[len(q.chunks)-1] }

func (q *queue) addLocked(n *Notice) {
	if t := q.tail(); len(t.data) >= chunkSize {
		q.chunks = append(q.chunks, chunk{start: t.end, end: t.end})
	}
	t := q.tail()
	size := len(t.data)
	t.data = n.appendTo(t.data)
	t.end, q.inMemory, q.changed = t.start+uint64(len(t.data)), q.inMemory+len(t.data)-size, true
}

// ackLocked drops the notices and orders before a place.
func (q *queue) ackLocked(c Cursor) {
	orders := len(q.orders)
	q.orders = slices.DeleteFunc(q.orders, func(o *order) bool { return o.number != 0 && o.number <= c.Orders })
	place := min(c.Notices, q.tail().end)
	q.changed, q.acked = q.changed || place > q.acked || len(q.orders) < orders, max(q.acked, place)
	for len(q.chunks) > 1 && q.chunks[0].end <= q.acked {
		q.inMemory -= len(q.chunks[0].data)
		q.chunks[0], q.chunks = chunk{}, q.chunks[1:]
	}
}

// giveUpLocked replaces all notices by orders for scans.
func (q *queue) giveUpLocked() {
	end := q.tail().end
	q.chunks, q.acked, q.inMemory = []chunk{{start: end, end: end}}, end, 0
	q.orderAllLocked(Missed)
}

func (q *queue) orderAllLocked(why Cause) {
	for _, t := range q.tables() {
		q.showLocked(q.hideLocked(Order{t, why}))
	}
}

// hideLocked adds an order that is saved, but that the runner does not see yet.
func (q *queue) hideLocked(o Order) *order {
	x := &order{Order: o}
	q.orders, q.changed = append(q.orders, x), true
	return x
}

// showLocked lets the runner see an order. The order replaces an equal one.
func (q *queue) showLocked(x *order) {
	q.orders = slices.DeleteFunc(q.orders, func(o *order) bool { return o.number != 0 && o.Order == x.Order })
	q.lastOrder++
	x.number = q.lastOrder
}
