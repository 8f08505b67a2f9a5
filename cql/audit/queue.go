package audit

import (
	"cmp"
	"errors"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/wake"
)

const (
	// Queued records are written after flushDelay, or as soon as they add up to flushBytes.
	flushDelay = 100 * time.Millisecond
	flushBytes = 256 << 10
	// maxQueue caps the setting max_queue_weight, in bytes. Cassandra's default for that setting is more than the memory of a small node.
	maxQueue = 16 << 20
)

// queue collects records in memory and writes them in the background. It is safe for concurrent use.
type queue struct {
	out   io.WriteCloser
	log   *slog.Logger
	limit int
	block bool
	wake  chan struct{}
	done  chan struct{}

	mu            sync.Mutex // guards the fields below
	room          sync.Cond
	buf           []byte
	records, lost int
	closed        bool
}

func newQueue(out io.WriteCloser, o Options, log *slog.Logger) *queue {
	q := &queue{
		out: out, log: log, limit: int(min(o.number("max_queue_weight"), maxQueue)), block: o["block"] == "true",
		wake: make(chan struct{}, 1), done: make(chan struct{}),
	}
	q.room.L = &q.mu
	go q.run()
	return q
}

// begin reports whether a record can be added to the queue. If it returns true, the caller must append the record to q.buf and then call
// q.end.
func (q *queue) begin() bool {
	q.mu.Lock()
	for len(q.buf) >= q.limit && q.block && !q.closed {
		q.room.Wait()
	}
	if len(q.buf) >= q.limit || q.closed {
		q.lost++
		q.mu.Unlock()
		return false
	}
	return true
}

func (q *queue) end() {
	q.records++
	due := len(q.buf) >= min(flushBytes, q.limit)
	q.mu.Unlock()
	if due {
		wake.Up(q.wake)
	}
}

// lose counts a record that cannot be added.
func (q *queue) lose() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lost++
}

func (q *queue) run() {
	defer close(q.done)
	tick := time.NewTicker(flushDelay)
	defer tick.Stop()
	var batch []byte
	var told time.Time
	var cause error
	for lost, closed := 0, false; !closed; {
		select {
		case <-q.wake:
		case <-tick.C:
		}
		if len(batch) == 0 {
			batch = nil // an idle log keeps no memory
		}
		q.mu.Lock()
		records := q.records
		batch, q.buf = q.buf, batch[:0]
		lost, closed, q.records, q.lost = lost+q.lost, q.closed, 0, 0
		q.mu.Unlock()
		q.room.Broadcast()
		if _, err := q.out.Write(batch); err != nil {
			lost, cause = lost+records, err
		}
		if lost > 0 && (closed || time.Since(told) > time.Minute) {
			q.log.Error("Log records were lost", slog.Int("records", lost), slog.Any("reason", cmp.Or(cause, errors.New("they did not fit into the queue"))))
			lost, cause, told = 0, nil, time.Now()
		}
	}
}

// Close writes the queued records and syncs the file. Later records are dropped. It must be called once.
func (q *queue) Close() error {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	wake.Up(q.wake)
	<-q.done
	return q.out.Close()
}
