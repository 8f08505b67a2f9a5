package row

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
)

// Tally holds counts and a checksum of live data, by which two copies of a table can be compared. Equal data have equal tallies, whatever
// the order of the partitions, the ids of the columns and the format of the files. Tombstones do not count.
type Tally struct {
	Partitions, Rows int64
	// Sum is a checksum of keys, values, timestamps and expiry times. For a counter, it covers only the total and not the shards.
	Sum uint64
}

// Add adds the tally of other partitions.
func (t *Tally) Add(o Tally) {
	t.Partitions, t.Rows, t.Sum = t.Partitions+o.Partitions, t.Rows+o.Rows, t.Sum+o.Sum
}

// EachTally calls f with the tally of each partition that has live data at the time "now". While f runs, the iterator is positioned at
// that partition. EachTally closes the iterator at the end. In the checksum, expiry times are capped at the time "latest". Both times are
// in Unix seconds.
func EachTally(it Iterator, t *schema.Table, now, latest int64, f func(Tally)) error {
	it = LiveFilter(it, t, now)
	defer it.Close()
	var b []byte
	sum := func(b []byte, timestamp, expiry int64) uint64 {
		h := sha256.Sum256(binary.AppendVarint(binary.AppendVarint(b, timestamp), min(expiry, latest)))
		return binary.LittleEndian.Uint64(h[:])
	}
	of := func(r *Row) (total uint64) {
		b = AppendValues(AppendValues(b[:0], [][]byte{it.Key()}), r.Clustering)
		place := len(b)
		if r.Liveness.IsLive(now) {
			total = sum(b, r.Liveness.Timestamp, r.Liveness.Expiry)
		}
		for i := range r.Cells {
			c := r.Cells[i]
			if t.Counter {
				c.Value, c.Timestamp = binary.AppendVarint(nil, CounterTotal(c.Value)), 0
			}
			b = AppendValues(b[:place], [][]byte{[]byte(t.ByID[c.Column].Name), c.Path, c.Value})
			total += sum(b, c.Timestamp, c.Local)
		}
		return total
	}
	for it.NextPartition() {
		var p Tally
		if s := it.Static(); s != nil && len(s.Cells) > 0 {
			p.Partitions, p.Sum = 1, of(s)
		}
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			p.Partitions, p.Rows, p.Sum = 1, p.Rows+1, p.Sum+of(r)
		}
		if p.Partitions > 0 {
			f(p)
		}
	}
	return it.Err()
}
