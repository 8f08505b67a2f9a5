package sstable

import (
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Census counts the content of one partition. Source: org.apache.cassandra.tools.SSTablePartitions.
type Census struct {
	Key   []byte
	Token token.Token
	Live  bool // the partition has no deletion
	// Offset and Size are the partition's position and length in the uncompressed data.
	Offset, Size int64
	Rows, Cells  int64
	// Tombstones holds six counts, in this order: deleted rows, range markers, deleted collections, deleted cells, expired rows and
	// expired cells.
	Tombstones [6]int64
}

// AllTombstones returns the number of tombstones of all kinds.
func (c *Census) AllTombstones() (n int64) {
	for _, x := range c.Tombstones {
		n += x
	}
	return n
}

// These are the positions in Census.Tombstones.
const deletedRows, markers, collections, deletedCells, expiredRows, expiredCells = 0, 1, 2, 3, 4, 5

// Deletions returns the number of tombstones as nodetool tablestats counts them. It leaves out what has expired, and the tombstone that
// precedes each write of a whole collection.
func (c *Census) Deletions() int64 {
	n := c.Tombstones[deletedRows] + c.Tombstones[markers] + c.Tombstones[deletedCells]
	if !c.Live {
		n++
	}
	return n
}

func (c *Census) count(r *row.Row, now int64) {
	if r == nil {
		c.Tombstones[markers]++
		return
	}
	c.Rows, c.Cells = c.Rows+1, c.Cells+int64(len(r.Cells))
	c.Tombstones[collections] += int64(len(r.Complex))
	if !r.Deletion.IsLive() {
		c.Tombstones[deletedRows]++
	}
	if r.Liveness.TTL != 0 && !r.Liveness.IsLive(now) {
		c.Tombstones[expiredRows]++
	}
	for i := range r.Cells {
		if x := &r.Cells[i]; x.IsTombstone() {
			c.Tombstones[deletedCells]++
			// A cell that expires together with its row is counted only as an expired row.
		} else if !x.IsLive(now) && (x.TTL != r.Liveness.TTL || x.Local != r.Liveness.Expiry) {
			c.Tombstones[expiredCells]++
		}
	}
}

// TakeCensus calls f with the counts of each partition in a range, until f returns false. The given time, in Unix seconds, decides what has
// expired. As in Cassandra, the static row is included in the partition's size, but in none of the other counts.
func (r *Reader) TakeCensus(rg Range, now int64, f func(*Census) bool) error {
	s := r.Self().scan(rg)
	s.hold()
	defer s.Close()
	for p := s.next(); p != nil; p = s.next() {
		c := Census{Key: p.Key, Token: p.Token, Live: p.Deletion.IsLive(), Offset: p.start}
		for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
			c.count(u.Row, now)
		}
		if err := p.Rows.Err(); err != nil {
			return err
		}
		c.Size = s.Position() - c.Offset
		if !f(&c) {
			break
		}
	}
	return s.Err()
}
