// Package logqueue buffers a node's log output. A write to a pipe or a terminal blocks while the program at the other end does not read.
// Without the buffer, each request that logs a line would then block too.
package logqueue

import (
	"bytes"
	"io"
	"log/slog"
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
	// direct writes to out without the queue. Only the goroutine that drains the queue uses it.
	direct *slog.Logger

	mu      sync.Mutex // guards the rest
	lines   [][]byte
	size    int
	dropped int
	stalled bool
	// caughtUp is nil while no line is being written. Otherwise it is closed when all lines have been.
	caughtUp chan struct{}
}

// New returns a queue for an output. The queue reports dropped lines with a handler that "format" makes for that output.
func New(out io.Writer, format func(...io.Writer) slog.Handler) *Queue {
	return &Queue{out: out, direct: slog.New(format(out))}
}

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
	for lines, dropped := q.take(); len(lines)+dropped > 0; lines, dropped = q.take() {
		for _, line := range lines {
			_, _ = q.out.Write(line) // see Write
		}
		if dropped > 0 {
			q.direct.Warn("The log was not read in time, so lines were dropped", slog.Int("lines", dropped))
		}
	}
}

// take empties the queue, and counts the lines that were dropped after the queued ones. If there are neither, the output has caught up.
func (q *Queue) take() (lines [][]byte, dropped int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	lines, dropped = q.lines, q.dropped
	q.lines, q.size, q.dropped = nil, 0, 0
	if len(lines)+dropped == 0 {
		close(q.caughtUp)
		q.caughtUp, q.stalled = nil, false
	}
	return lines, dropped
}
