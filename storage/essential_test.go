package storage

import (
	"log/slog"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

func blobWrite(t *schema.Table, key, size int) []request.Mutation {
	return []request.Mutation{put(t, int32Value(key), [][]byte{}, row.Cell{Column: 2, Value: make([]byte, size), Timestamp: 1, Local: row.NoLocal})}
}

// TestEssentialWritesKeepOrder fills and frees a disk at random. After each crash, no write may be there without all earlier essential
// writes.
func TestEssentialWritesKeepOrder(t *testing.T) {
	for seed := range harness.Seeds(t, harness.ByTier(3, 10, 100)) {
		harness.Bubble(t, func(t *testing.T) {
			r, disk, tables := harness.Rand(seed), vfs.NewMem(), []*schema.Table{blobTable("essential"), blobTable("other")}
			opts := Options{FS: disk, SegmentSize: minSegment, Sync: SyncBatch, Essential: tables[0].ID, Log: slog.New(slog.DiscardHandler)}
			e, _ := mustOpen(t, "/d", opts, tables...)
			defer func() { errorsOf(t, e.Close()) }()
			essential := 0
			for range 100 {
				switch r.IntN(15) {
				case 0:
					disk.SetCapacity(1 << 40)
					free, total, _ := disk.Space("")
					disk.SetCapacity(total - free)
				case 1:
					disk.SetCapacity(0)
					<-time.After(time.Duration(r.IntN(3000)) * time.Millisecond)
				case 2:
					_ = e.Sync() // it fails on a full disk
				}
				table := tables[r.IntN(3)/2]
				c, err := e.Apply(blobWrite(table, essential, minSegment/3>>(r.IntN(3)/2*10)))
				if table == tables[0] {
					errorsOf(t, err)
					essential++
				}
				if logged := c != (Commit{}) && c.Wait() == nil; !logged {
					continue
				}
				crashed := disk.CrashClone(r)
				crashed.SetCapacity(0)
				opts.FS = crashed
				again, _ := mustOpen(t, "/d", opts, tables...)
				got := readAll(t, again, everythingOf(tables[0]))
				if errorsOf(t, again.Close()); got != essential {
					t.Fatalf("seed %d: %d of %d essential writes have survived with a later write", seed, got, essential)
				}
			}
		})
	}
}

// TestEssentialWriteIgnoresPressure checks that a lack of memory, which may end before the next write, fails no essential write.
func TestEssentialWriteIgnoresPressure(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		table := blobTable("essential")
		e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), SegmentSize: minSegment, Essential: table.ID}, table)
		defer func() { errorsOf(t, e.Close()) }()
		<-time.After(time.Millisecond) // the maintenance loop has then had its first look
		e.throttle.pressure.Store(&pressure{refuse: overloaded("flushes fail")})
		mustApply(t, e, blobWrite(table, 0, 1)...)
	})
}
