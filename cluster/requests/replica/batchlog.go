package replica

import (
	"context"
	"encoding/binary"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// batchVersion is the value of system.batches.version for records encoded by request.EncodeMutations.
const batchVersion = 1

// KeepBatch keeps the mutations of a logged batch in system.batches, until DropBatch.
func (r *Replica) KeepBatch(id schema.UUID, record []byte) error {
	return unsynced.Wait(r.Apply([]request.Mutation{r.batch(id, record)}))
}

// This method returns the mutation that stores a batch in system.batches, stamped with the current time.
func (r *Replica) batch(id schema.UUID, record []byte) request.Mutation {
	at := r.clock.Trusted()
	return r.batchRow(coordinator.KeptBatch{ID: id, Made: time.UnixMicro(r.clock.Count()), At: at, Record: record})
}

// batchRow returns the mutation that stores a batch in system.batches. The batch's two times are stored as cell timestamps. The column
// "mutations" gets the timestamp k.Made. The column "version" gets the timestamp k.At, or k.Made if that is earlier. The time inside the
// batch's id comes from another node's clock, and is never used.
func (r *Replica) batchRow(k coordinator.KeptBatch) request.Mutation {
	id, record, at := k.ID, k.Record, k.Made.UnixMicro()
	t := r.batches
	var b request.Builder
	b.Reset(t, id[:], r.token(id[:]))
	b.Row(nil)
	b.Liveness(row.Liveness{Timestamp: at, Expiry: row.NoLocal})
	b.Cell(row.Cell{Column: t.ByName["version"].ID, Value: binary.BigEndian.AppendUint32(nil, batchVersion), Timestamp: min(k.At.UnixMicro(), at), Local: row.NoLocal})
	b.Cell(row.Cell{Column: t.ByName["mutations"].ID, Path: id[:], Value: record, Timestamp: at, Local: row.NoLocal})
	return b.Mutation()
}

// DropBatch forgets a batch. It waits for no sync, because a batch that comes back after a power cut is only applied once more.
func (r *Replica) DropBatch(id schema.UUID) error {
	var b request.Builder
	b.Reset(r.batches, id[:], r.token(id[:]))
	b.DeletePartition(row.Deletion{Timestamp: r.clock.Count(), Local: r.clock.Trusted().Unix()})
	_, err := r.apply([]request.Mutation{b.Borrow()})
	return err
}

// Batches calls f for each batch that has been stored for longer than the given duration. A node that was started from an old copy of its
// data lists no batches at first. It must first learn which tables were truncated since the copy was made.
func (r *Replica) Batches(age time.Duration, f func(coordinator.KeptBatch)) error {
	if r.gaps.Outdated() {
		return nil
	}
	t := r.batches
	open := request.KeyBound{Open: true}
	it, err := r.engine.Read(context.Background(), &request.Read{Table: t, Range: request.KeyRange{Start: open, End: open}, Now: r.clock.Trusted().Unix()})
	if err != nil {
		return err
	}
	it = row.LiveFilter(it, t, r.clock.Trusted().Unix())
	defer it.Close()
	// Reading the counter makes the node save its clock, which an idle node should not have to do.
	before := sync.OnceValue(func() int64 { return r.clock.Count() - age.Microseconds() })
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			for _, c := range x.CellsOf(t.ByName["mutations"].ID) {
				k := coordinator.KeptBatch{ID: schema.UUID(it.Key()), Made: time.UnixMicro(c.Timestamp), At: time.UnixMicro(c.Timestamp)}
				if version := x.Cell(t.ByName["version"].ID); version != nil {
					k.At = time.UnixMicro(version.Timestamp)
				}
				if c.Timestamp < before() {
					k.Record = append([]byte{}, c.Value...)
					f(k)
				}
			}
		}
	}
	return it.Err()
}
