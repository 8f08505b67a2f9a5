package commitlog

import "time"

// loneRecords is the most records that a lone client appends for one sync. It must not be taken for several writers.
const loneRecords = 3

// gather delays a sync that writers wait for. The writers that the last sync has released can then append again, and share this sync.
// Otherwise the first writer would start a sync for itself, and the others would have to wait for two syncs. The last sync began at the
// given time, and took the given duration.
func (l *Log) gather(last time.Time, took time.Duration) {
	switch {
	case l.opts.Mode == Group:
		l.awaitRecords(0, l.opts.Window-time.Since(last))
	case l.crowd > loneRecords && !l.opts.InStep:
		// On a quick disk the writers need longer than a sync to come back. On a slow one, a quarter of a sync is enough.
		l.awaitRecords(l.taken+l.crowd, max(min(4*took, time.Millisecond), took/4))
	}
}

// awaitRecords sleeps for the given time. It returns early if a sync is requested, if the log closes, or if the log's next sequence
// number reaches "enough", unless that is 0.
func (l *Log) awaitRecords(enough uint64, limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for {
		l.mu.Lock()
		l.enough = enough
		now := l.closing || l.asked || enough != 0 && l.seq >= enough
		l.mu.Unlock()
		if now {
			return
		}
		select {
		case <-timer.C:
			return
		case <-l.kick:
		}
	}
}
