package sai_test

import (
	"testing"

	"github.com/helenusdb/helenus/internal/testutil/cputime"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/internal/enginetest"
	"github.com/helenusdb/helenus/storage/request"
)

// BenchmarkSearch measures searches whose files are in memory.
func BenchmarkSearch(b *testing.B) {
	s := enginetest.NewEmbeddedTable(100_000)
	e := enginetest.Open(b, b.TempDir(), storage.Options{MemtableSpace: 1 << 30, CacheSize: 512 << 20}, s.Table)
	defer e.Close()
	s.Fill(b, e)
	for _, kind := range enginetest.SearchKinds {
		reads := make([]*request.Read, 500)
		for i := range reads {
			reads[i] = s.Search(kind)
			enginetest.CountRows(b, e, reads[i])
		}
		b.Run(kind, func(b *testing.B) {
			b.ReportAllocs()
			before := cputime.Used()
			for n := 0; b.Loop(); n++ {
				enginetest.CountRows(b, e, reads[n%len(reads)])
			}
			b.ReportMetric(float64((cputime.Used()-before).Microseconds())/float64(b.N), "cpu-µs/op")
		})
	}
}
