// Package logqueue keeps a node from waiting for whoever reads its log.
package logqueue

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	// patience is how long a line waits for the output. After that, no line waits until the output has caught up.
	patience = 200 * time.Millisecond
	// closeTime is how long Close waits for the queued lines.
	closeTime = 2 * time.Second
	// maxBytes limits the queue.
	maxBytes = 1 << 20
)

// Queue writes lines to an output that may stall. While the output keeps up, Write returns after the line has been written, so a crash
// loses none. Otherwise the lines are queued, and dropped once the queue is full. It is safe for concurrent use.
type Queue struct {
	out io.Writer

	mu      sync.Mutex // guards the rest
	lines   [][]byte
	size    int
	dropped int
	stalled bool
	// caughtUp is nil while no line is being written. Otherwise it is closed when all lines have been.
	caughtUp chan struct{}
}

// New returns a queue for an output.
func New(out io.Writer) *Queue { return &Queue{out: out} }

// Write implements io.Writer. It returns no error, because there is no other log to report one in.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	if q.dropped > 0 || q.size > maxBytes {
		q.dropped++
	} else {
		q.lines, q.size = append(q.lines, bytes.Clone(line)), q.size+len(line)
	}
	if q.caughtUp == nil {
		q.caughtUp = make(chan struct{})
		go q.drain()
	}
	stalled := q.stalled
	q.mu.Unlock()
	if !stalled {
		q.await(patience)
	}
	return len(line), nil
}

// Close gives the queued lines a little time to be written, and reports whether they were.
func (q *Queue) Close() bool { return q.await(closeTime) }

func (q *Queue) await(limit time.Duration) (written bool) {
	q.mu.Lock()
	caughtUp := q.caughtUp
	q.mu.Unlock()
	if caughtUp == nil {
		return true
	}
	select {
	case <-caughtUp:
		return true
	case <-time.After(limit):
		q.mu.Lock()
		defer q.mu.Unlock()
		q.stalled = q.caughtUp != nil
		return !q.stalled
	}
}

func (q *Queue) drain() {
	for lines := q.take(); len(lines) > 0; lines = q.take() {
		for _, line := range lines {
			_, _ = q.out.Write(line) // see Write
		}
	}
}

// take empties the queue. If it was empty, the output has caught up.
func (q *Queue) take() [][]byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines := q.lines
	if q.dropped > 0 {
		lines = append(lines, fmt.Appendf(nil, "WARN  %s The log was not read in time, so lines were dropped lines=%d\n",
			time.Now().Format("2006-01-02 15:04:05,000"), q.dropped))
	}
	q.lines, q.size, q.dropped = nil, 0, 0
	if len(lines) == 0 {
		close(q.caughtUp)
		q.caughtUp, q.stalled = nil, false
	}
	return lines
}
