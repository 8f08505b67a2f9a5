package reading

import (
	"math"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/table"
)

const (
	// These constants keep the pieces of a split scan from being too small. Each piece begins with a seek in every SSTable, so it should
	// read at least leastPiece bytes per SSTable. It should also have at least piecePartitions partitions, or the pieces would be too
	// uneven.
	leastPiece      = 32 << 10
	piecePartitions = 2
	// mostPiece is the largest size of a piece, in bytes. A core reads that much in a few milliseconds.
	mostPiece = 1 << 20
	// fewPieces is the smallest number of pieces for which a scan is split. A shorter scan gains nothing from more cores.
	fewPieces = 16
)

// Split returns how to read the range of r in pieces. It returns nil for small tables, and for partitioners other than
// Murmur3.
func (rd *Reader) Split(r *request.Read, st *table.Store) *request.Split {
	if _, even := rd.opts.Partitioner.(token.Murmur3); !even {
		return nil
	}
	v := st.Acquire()
	defer v.Release()
	held := v.Estimate()
	pieces := min(held.Bytes/leastPiece/int64(max(math.Ceil(v.Depth()), 1)), held.Partitions/piecePartitions)
	if pieces < fewPieces {
		return nil
	}
	times, measured := rd.measures(st, r)
	m := measurement{reader: rd, r: r, into: &st.Metrics, times: times, begun: time.Now()}
	return &request.Split{
		Least: math.MaxUint64 / uint64(pieces), Most: math.MaxUint64 / uint64(min(max(held.Bytes/mostPiece, fewPieces), pieces)),
		MaxTombstones: rd.opts.Tombstones.Fail, Measured: measured,
		End: func(t *request.Tally, _ error) {
			s := scanned{reader: rd, r: r, limits: rd.opts.Tombstones, live: t.Live, tombstones: t.Tombstones}
			s.end(t.Key)
			m.allLive, m.allTombstones = t.MeasuredLive, t.MeasuredTombstones
			m.end()
		},
	}
}
