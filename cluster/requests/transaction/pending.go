package transaction

import (
	"sync"

	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage"
)

// pendingSyncs knows the sync that the last transaction of each partition needs, in a cluster of one node. Partitions share a place if they
// share a lock. It is safe for concurrent use.
type pendingSyncs struct {
	mu   sync.Mutex
	last [lockCount]storage.Commit
}

// note records the sync of a transaction. The caller holds the locks of its partitions.
func (p *pendingSyncs) note(partitions []partition, commit storage.Commit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, x := range partitions {
		p.last[x.stripe()] = commit
	}
}

// of returns the latest sync of some partitions, or nil if they need none.
func (p *pendingSyncs) of(partitions []partition) unsynced.Sync {
	p.mu.Lock()
	defer p.mu.Unlock()
	var latest storage.Commit
	for _, x := range partitions {
		latest = latest.Later(p.last[x.stripe()])
	}
	if latest == (storage.Commit{}) {
		return nil
	}
	return latest
}
