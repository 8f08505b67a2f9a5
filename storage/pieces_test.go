package storage

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestStreamDividesLargeSSTable sends one SSTable to a receiver that takes none of its size, and to one that does.
func TestStreamDividesLargeSSTable(t *testing.T) {
	const rows = 2000
	for _, partitioner := range []token.Partitioner{token.Murmur3{}, token.RandomPartitioner{}, token.ByteOrdered{}} {
		t.Run(partitioner.Class(), func(t *testing.T) {
			table := kvTable("t")
			open := func() *Engine {
				e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem(), Partitioner: partitioner, Compaction: CompactionOptions{Paused: true}}, table)
				t.Cleanup(func() { errorsOf(t, e.Close()) })
				return e
			}
			sender := open()
			for i := range rows {
				m := kv(table, i, 0, i, 1)
				m.Token = partitioner.Token(m.Key)
				_, err := sender.Apply([]request.Mutation{m})
				errorsOf(t, err)
			}
			mustFlush(t, sender)
			size := sender.tables.Get(table.ID).Current().Files()[0].Size()
			for _, largest := range []int64{size / 2, size, 0} {
				out, err := sender.transfers.Outgoing(t.Context(), table.ID, token.Union(partitioner, token.Range{}), true, largest)
				errorsOf(t, err)
				if divided := largest == size/2; divided != (len(out.Parts) >= 8) || divided == out.Parts[0].Whole {
					t.Errorf("with a limit of %d, an SSTable of %d bytes goes in %d parts", largest, size, len(out.Parts))
				}
				receiver := open()
				in, err := receiver.transfers.Incoming(table.ID)
				errorsOf(t, err)
				for i, part := range out.Parts {
					keep, err := in.Receive(part, func(sink sstable.Sink) error { return out.Send(i, sink) })
					errorsOf(t, err)
					errorsOf(t, keep(t.Context()))
				}
				errorsOf(t, in.Commit(t.Context()))
				out.Release()
				var keys int64
				for _, f := range receiver.tables.Get(table.ID).Current().Files() {
					keys += f.Reader().EstimatedKeys()
				}
				all := request.KeyBound{Open: true}
				got := readAllOf(t, receiver, &request.Read{Table: table, Range: request.KeyRange{Start: all, End: all}}, nil)
				if len(got) != rows || keys != rows {
					t.Errorf("the receiver has %d rows, and %d keys in its files", len(got), keys)
				}
			}
		})
	}
}

// TestImportDividesLargeSSTable imports a snapshot with one SSTable. It stays whole if it is small, or if the disk has no room for its pieces.
func TestImportDividesLargeSSTable(t *testing.T) {
	harness.Tier2(t)
	for percent, divided := range map[int]bool{10: false, 30: true, 60: false} {
		t.Run(fmt.Sprint(percent), func(t *testing.T) {
			onSmallDisk(t, "SizeTiered", func(d *smallDisk) {
				d.large(percent)
				d.must(d.e.snapshots.Take(t.Context(), "s", snapshot.Options{Now: time.Now()}, d.table.ID))
				dir := d.files()[0].Dir() + "/snapshots/s"
				err := d.e.Truncate(d.table.ID, nil)
				_, imported := d.e.transfers.ImportFolder(t.Context(), d.table.ID, dir, transfer.ImportOptions{Copy: true})
				d.must(errors.Join(err, imported))
				if files := len(d.files()); divided != (files > 1) {
					t.Errorf("the table has %d SSTables", files)
				}
				d.restart()
				d.check()
			})
		})
	}
}
