package commitlog

import (
	"bytes"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// TestRestartAfterFailedSync lets one sync fail, restarts the log on the same cache, and later cuts the power. Every record that a sync has
// acknowledged must remain, before and after the failure.
func TestRestartAfterFailedSync(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 0))
		mem := newMem(t)
		var syncsLeft atomic.Int64
		syncsLeft.Store(1 + r.Int64N(12))
		disk := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
			if op == vfs.OpSync && syncsLeft.Add(-1) == 0 {
				return vfs.ErrWriteback
			}
			return nil
		}}
		opts := Options{SegmentSize: 1024 + r.IntN(2048)}
		acknowledged := uint64(0)
		// write appends up to n records, and ends at the first failure.
		write := func(n int) (err error) {
			l, _, _ := open(t, disk, opts)
			l.Start()
			defer func() { _ = l.Close() }() // it fails after the failed sync
			for i := 0; i < n && err == nil; i++ {
				var seq uint64
				if seq, _, err = l.Append(bytes.Repeat([]byte{'x'}, 1+r.IntN(400))); err == nil {
					err = l.Sync()
				}
				if err == nil {
					acknowledged = seq
				}
			}
			return err
		}
		if write(20) == nil {
			t.Fatalf("seed %d: no sync has failed", seed)
		}
		if err := write(5); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if _, left, _, err := tryOpen(mem.CrashClone(r), opts); err != nil || uint64(len(left)) < acknowledged {
			t.Fatalf("seed %d: %d of %d acknowledged records are left, %v", seed, len(left), acknowledged, err)
		}
	}
}
