package table

import (
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/internal/background"
)

// flushQueue holds the stores that have frozen memtables, and counts the goroutines that flush these stores. Only one goroutine flushes a
// store at a time, so a store's memtables reach the disk in the order in which they were written.
type flushQueue struct {
	bg          *background.Group
	writers     int // the maximum number of flushing goroutines
	flushOldest func(*Store) error

	mu      sync.Mutex // guards the rest, and Store.queued
	stores  []*Store
	running int
	closed  bool
	idle    sync.Cond // signalled when running decreases
}

// enqueue queues a store for flushing.
func (q *flushQueue) enqueue(st *Store) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if st.queued || q.closed || len(st.Current().Frozen) == 0 {
		return
	}
	st.queued = true
	q.stores = append(q.stores, st)
	if q.running < q.writers {
		q.running++
		go q.run()
	}
}

// run flushes queued stores until the queue is empty.
func (q *flushQueue) run() {
	for {
		q.mu.Lock()
		if len(q.stores) == 0 || q.closed {
			q.running--
			q.idle.Broadcast()
			q.mu.Unlock()
			return
		}
		st := q.stores[0]
		q.stores = slices.Delete(q.stores, 0, 1)
		q.mu.Unlock()
		failed := false
		for len(st.Current().Frozen) > 0 && !failed {
			failed = q.flushOldest(st) != nil
		}
		if failed {
			q.retryLater(st)
		} else {
			q.requeue(st) // a memtable may have been frozen after the last check
		}
	}
}

// requeue allows a store to be queued again, and queues it if it has frozen memtables.
func (q *flushQueue) requeue(st *Store) {
	q.mu.Lock()
	st.queued = false
	q.mu.Unlock()
	q.enqueue(st)
}

// flushFailure describes the flushes of a store that have failed since its last successful flush. The frozen memtable stays in memory
// meanwhile. A flushFailure is immutable: each failure creates a new one.
type flushFailure struct {
	err         error // the last error
	since, told time.Time
	tries       int
	pauses      backoff.Pause
	// delay is the pause before the next attempt to flush.
	delay time.Duration
}

// recordFailure records that a flush has failed.
func (q *flushQueue) recordFailure(st *Store, err error) {
	if errors.Is(err, commitlog.ErrClosed) {
		return
	}
	now := time.Now()
	next := &flushFailure{err: err, since: now, pauses: background.Pauses()}
	if t := st.flushFailure.Load(); t != nil {
		next.since, next.told, next.tries, next.pauses = t.since, t.told, t.tries, t.pauses
	}
	next.tries++
	next.delay = next.pauses.Next()
	if now.Sub(next.told) >= background.TellAgain {
		next.told = now
		q.bg.Log.ErrorContext(event.Strikes(event.Flushes, err), "A flush failed. The memtable is kept, and the flush is retried until it succeeds", slog.String("error", err.Error()),
			slog.Int64("memory_bytes", st.Current().Held()), slog.Int("tries", next.tries))
	}
	st.flushFailure.Store(next)
}

// clearFailure records that a flush has succeeded.
func (q *flushQueue) clearFailure(st *Store) {
	if t := st.flushFailure.Swap(nil); t != nil {
		table := st.Schema()
		q.bg.Log.Info("Flushes of a table succeed again", slog.String("table", table.Keyspace+"."+table.Name), slog.Int("tries", t.tries),
			slog.Int64("failed_for_ms", time.Since(t.since).Milliseconds()))
	}
}

// retryLater queues a store for flushing after its retry delay, so that other stores get their turn.
func (q *flushQueue) retryLater(st *Store) {
	delay := background.LongestPause // no failure is recorded while the engine closes
	if t := st.flushFailure.Load(); t != nil {
		delay = t.delay
	}
	timer := time.NewTimer(delay)
	st.flushRetry.Store(timer)
	q.bg.Go(func() {
		defer timer.Stop()
		select {
		case <-q.bg.Done():
		case <-timer.C:
			q.requeue(st)
		}
	})
}

// retryNow ends the pause before the next attempt to flush a store whose flushes fail. It is called when somebody waits for that flush.
func (q *flushQueue) retryNow(st *Store) {
	if timer := st.flushRetry.Load(); timer != nil {
		timer.Reset(0)
	}
}

// FlushError returns the last error of a store whose flushes fail, else nil.
func (st *Store) FlushError() error {
	if t := st.flushFailure.Load(); t != nil {
		return t.err
	}
	return nil
}
