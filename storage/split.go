package storage

import (
	"math"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
)

const (
	// A piece of a scan seeks in each SSTable, so it should read at least leastPiece bytes for each. With fewer than
	// piecePartitions partitions, pieces would be too uneven.
	leastPiece      = 32 << 10
	piecePartitions = 2
	// mostPiece bytes take a core a few milliseconds.
	mostPiece = 1 << 20
	// fewPieces are not worth other cores.
	fewPieces = 16
)

// Split returns how to read the range of r in pieces. It returns nil for small tables, and for partitioners other than
// Murmur3.
func (e *Engine) Split(r *request.Read) *request.Split {
	st := e.store(r.Table.ID)
	if _, even := e.opts.Partitioner.(token.Murmur3); st == nil || !even {
		return nil
	}
	v := st.acquire()
	defer v.release()
	held := v.estimate()
	pieces := min(held.Bytes/leastPiece/int64(max(len(v.tables), 1)), held.Partitions/piecePartitions)
	if pieces < fewPieces {
		return nil
	}
	times, measured := e.measures(st, r)
	m := measurement{e: e, r: r, into: &st.metrics, times: times, begun: time.Now()}
	return &request.Split{
		Least: math.MaxUint64 / uint64(pieces), Most: math.MaxUint64 / uint64(min(max(held.Bytes/mostPiece, fewPieces), pieces)),
		MaxTombstones: e.opts.Tombstones.Fail, Measured: measured,
		End: func(t *request.Tally, _ error) {
			s := scanned{e: e, r: r, live: t.Live, tombstones: t.Tombstones}
			s.end(t.Key)
			m.allLive, m.allTombstones = t.MeasuredLive, t.MeasuredTombstones
			m.end()
		},
	}
}
