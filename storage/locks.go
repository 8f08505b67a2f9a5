package storage

import (
	"hash/maphash"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
)

// lockSeed seeds the hash that maps partitions to locks. It never changes.
var lockSeed = maphash.MakeSeed()

// stripe returns the number of a partition's lock.
func (e *Engine) stripe(t *schema.Table, key []byte) int {
	h := maphash.Bytes(lockSeed, key) ^ maphash.Bytes(lockSeed, t.ID[:])
	return int(h % uint64(len(e.locks)))
}

// LockPartition locks a partition for an operation that reads before it writes. Plain writes do not take this lock.
// Partitions share locks, so a goroutine must hold only one at a time and must not call ApplyCounter meanwhile.
func (e *Engine) LockPartition(t *schema.Table, key []byte) (unlock func()) {
	mu := &e.locks[e.stripe(t, key)]
	mu.Lock()
	return mu.Unlock
}

// lockInOrder acquires the locks with the given indexes. To avoid deadlock, it acquires each lock once, in ascending order. It sorts the
// slice of indexes in place and keeps a reference to it.
func lockInOrder(locks []longlock.Disk, stripes []int) (unlock func()) {
	slices.Sort(stripes)
	stripes = slices.Compact(stripes)
	for _, s := range stripes {
		locks[s].Lock()
	}
	return func() {
		for _, s := range stripes {
			locks[s].Unlock()
		}
	}
}
