package storage

import (
	"errors"
	"log/slog"
	"time"
)

// A failed flush is retried after retryDelay, which doubles up to maxRetryDelay. Meanwhile the memtable stays. The
// failure is logged at once and then every tellAgain.
const (
	retryDelay    = 20 * time.Millisecond
	maxRetryDelay = 5 * time.Second
	tellAgain     = time.Minute
)

// flushFailure describes the failing flushes of a store since the last success. It is replaced, never changed.
type flushFailure struct {
	err         error // the last error
	since, told time.Time
	tries       int
	delay       time.Duration // delay before the next attempt
}

// recordFailure records that a flush has failed.
func (q *flushQueue) recordFailure(st *store, err error) {
	if errors.Is(err, ErrClosed) {
		return
	}
	now := time.Now()
	next := &flushFailure{err: err, since: now, tries: 1, delay: retryDelay}
	if t := st.flushFailure.Load(); t != nil {
		next.since, next.told, next.tries, next.delay = t.since, t.told, t.tries+1, min(2*t.delay, maxRetryDelay)
	}
	if now.Sub(next.told) >= tellAgain {
		next.told = now
		q.opts.Log.Error("A flush failed. The memtable is kept, and the flush is retried until it succeeds", slog.String("error", err.Error()),
			slog.Int64("memory_bytes", st.state.Load().held()), slog.Int("tries", next.tries))
	}
	st.flushFailure.Store(next)
}

// clearFailure records that a flush has succeeded.
func (q *flushQueue) clearFailure(st *store) {
	if t := st.flushFailure.Swap(nil); t != nil {
		table := st.table.Load()
		q.opts.Log.Info("Flushes of a table succeed again", slog.String("table", table.Keyspace+"."+table.Name), slog.Int("tries", t.tries),
			slog.Int64("failed_for_ms", time.Since(t.since).Milliseconds()))
	}
}

// retryLater queues a store for flushing after its retry delay, so that other stores get their turn.
func (q *flushQueue) retryLater(st *store) {
	delay := retryDelay
	if t := st.flushFailure.Load(); t != nil {
		delay = t.delay
	}
	timer := time.NewTimer(delay)
	st.flushRetry.Store(timer)
	q.kept.Go(func() {
		defer timer.Stop()
		select {
		case <-q.stop:
		case <-timer.C:
			q.requeue(st)
		}
	})
}

// retryNow ends the delay of a store whose flushes fail, because somebody waits for the next one.
func (q *flushQueue) retryNow(st *store) {
	if timer := st.flushRetry.Load(); timer != nil {
		timer.Reset(0)
	}
}

// held returns the bytes of all memtables, including those of indexes.
func (v *readState) held() int64 {
	n, _ := v.active()
	for _, m := range v.frozen {
		n += m.size()
	}
	return n
}

// stuck returns the error for writes while tables with failing flushes use so much memory that flushing others cannot
// free enough; else nil.
func (e *Engine) stuck() error {
	held := int64(0)
	var worst error
	for st := range e.stores.Load().Values() {
		t := st.flushFailure.Load()
		if t == nil {
			continue
		}
		held += st.state.Load().held()
		if worst == nil || t.err.Error() < worst.Error() {
			worst = t.err
		}
	}
	if float64(held) <= slowFrom*float64(e.opts.MemtableSpace) {
		return nil
	}
	return overloaded("memtables are full and cannot be flushed; writes are accepted again when they can: %v", worst)
}
