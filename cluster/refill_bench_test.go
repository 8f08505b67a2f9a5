package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// BenchmarkRecordedWrite measures the writes of which replicas keep a record, beside plain ones.
func BenchmarkRecordedWrite(b *testing.B) {
	nodes := openRingWith(b, 3, func(_ int, o *Options) { o.Dir, o.FS = b.TempDir(), vfs.OS{} })
	d := &diverging{table: testKeyspace(b, nodes[0], 3)}
	for _, n := range nodes {
		if err := n.events.NoteAbout(tableevents.RepairOpened, d.table.ID); err != nil {
			b.Fatal(err)
		}
	}
	from := func(timestamp int64, cl cql.Consistency) func(*testing.B) {
		return func(b *testing.B) {
			var count atomic.Int64
			b.ReportAllocs()
			b.SetParallelism(32)
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() && !b.Failed() {
					i := count.Add(1)
					if err := nodes[0].Proxy.Write(b.Context(), d.cell(int(i%10000), 1, timestamp+i), cql.WriteSimple, cl); err != nil {
						b.Error(err)
					}
				}
			})
		}
	}
	b.Run("plain", from(time.Now().UnixMicro(), cql.Quorum))
	b.Run("lone", from(time.Now().UnixMicro(), cql.One))
	b.Run("timeless", from(row.Timeless, cql.Quorum))
	if err := nodes[2].Drain(b.Context()); err != nil {
		b.Fatal(err)
	}
	b.Run("missed", from(time.Now().UnixMicro(), cql.Quorum))
}
