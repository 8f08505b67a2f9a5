package commitlog

import (
	"runtime"
	"time"
)

// Before a sync, the log may wait for more writers, but that does not always pay off. A wait counts as failed if it took longer than a
// sync and there are fewer than fewWriters writers. The log then skips the wait for the next hastySyncs syncs, as long as the number of
// writers stays that low.
const (
	fewWriters = 8
	hastySyncs = 100
)

// On a disk whose syncs take slowSync or longer, the log sleeps for more writers. A lone client may append up to loneRecords records for
// one sync, and must not be taken for several writers.
const (
	slowSync    = 500 * time.Microsecond
	loneRecords = 3
)

// gather delays a sync that writers wait for. The writers that the last sync has released can then append again, and share this sync.
// Otherwise the first writer would start a sync for itself, and the others would have to wait for two syncs. The last sync began at the
// given time, and took the given duration.
func (l *Log) gather(last time.Time, took time.Duration) {
	switch {
	case l.opts.Mode == Group:
		l.awaitRecords(0, l.opts.Window-time.Since(last))
	case took >= slowSync && l.crowd > loneRecords && !l.opts.InStep:
		l.awaitRecords(l.taken+l.crowd, took/4)
	default:
		l.yieldToWriters(took)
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

// yieldToWriters yields the processor until there are as many new records as writers. It gives up when no more records arrive, or when it
// has taken longer than the last sync did. If other work keeps the processors busy, the delay pays off only with many writers.
func (l *Log) yieldToWriters(lastSync time.Duration) {
	if l.crowd < fewWriters && l.hasty > 0 {
		l.hasty--
		return
	}
	begun := time.Now()
	for had, still := uint64(0), 0; ; {
		l.mu.Lock()
		have := l.seq - l.taken
		now := l.asked || l.closing
		l.mu.Unlock()
		if still++; have != had {
			had, still = have, 0
		}
		if now || have >= l.crowd || still == 2 {
			return
		}
		if time.Since(begun) > lastSync {
			l.hasty = hastySyncs
			return
		}
		runtime.Gosched()
	}
}
