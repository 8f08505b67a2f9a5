package sstable

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// BoundKind is the kind of a clustering prefix in a file. Its numeric values are the ones that are stored on disk. Source:
// org.apache.cassandra.db.ClusteringPrefix.Kind.
type BoundKind uint8

// These are the kinds of clustering prefixes, in Cassandra's order. KindStatic does not occur in files.
const (
	KindExclEnd BoundKind = iota
	KindInclStart
	KindExclEndInclStart
	KindStatic
	KindClustering
	KindInclEndExclStart
	KindInclEnd
	KindExclStart
	boundKinds
)

// IsBoundary reports whether one range deletion ends at a bound of this kind, and another one begins there.
func (k BoundKind) IsBoundary() bool { return k == KindExclEndInclStart || k == KindInclEndExclStart }

// closes reports whether a range deletion ends at a bound of this kind. The method opens reports whether one begins there.
func (k BoundKind) closes() bool { return k == KindExclEnd || k == KindInclEnd || k.IsBoundary() }
func (k BoundKind) opens() bool  { return k == KindExclStart || k == KindInclStart || k.IsBoundary() }

// side returns where a prefix of this kind lies relative to the rows that start with its values. The result is -1 if it lies before those
// rows, 1 if it lies after them, and 0 if the prefix is itself a row.
func (k BoundKind) side() int {
	switch {
	case k < KindStatic:
		return -1
	case k <= KindClustering:
		return 0
	}
	return 1
}

// Bound is a clustering, or one end of a range, as stored in a file.
type Bound struct {
	Kind   BoundKind
	Values [][]byte
}

// valueType describes how the values of a type are encoded. The field "fixed" is the length of every value in bytes, or -1 if each value
// is stored with its own length.
type valueType struct{ fixed int }

func valueTypeOf(t *types.Type) valueType {
	if n, ok := t.StoredLen(); ok {
		return valueType{n}
	}
	return valueType{-1}
}

func (v valueType) read(c *cursor) []byte {
	if v.fixed >= 0 {
		return c.take(v.fixed)
	}
	return c.vbytes()
}

// groupSize is the number of clustering values that share a header.
const groupSize = 32

var emptyValue = []byte{}

// readValues appends the first n values of a clustering to dst. A null value is returned as nil, and an empty value as a non-nil empty
// slice.
func readValues(c *cursor, dst [][]byte, n int, vt []valueType) [][]byte {
	for i := 0; i < n; {
		header := c.uvint()
		for end := min(n, i+groupSize); i < end; i++ {
			switch bits := header >> (2 * (i % groupSize)) & 3; {
			case bits&2 != 0:
				dst = append(dst, nil)
			case bits&1 != 0:
				dst = append(dst, emptyValue)
			default:
				dst = append(dst, vt[i].read(c))
			}
		}
		if c.err != nil {
			return dst
		}
	}
	return dst
}

// readBoundValues reads the number of values in a bound, and the values.
func readBoundValues(c *cursor, dst [][]byte, vt []valueType) [][]byte {
	n := c.u16()
	if n > len(vt) {
		c.fail("a bound with %d values in a table with %d clustering columns", n, len(vt))
		return dst
	}
	return readValues(c, dst, n, vt)
}

// parseBound reads a bound with its kind. It appends the values to dst.
func parseBound(c *cursor, dst [][]byte, vt []valueType) Bound {
	kind := BoundKind(c.u8())
	if kind >= boundKinds || kind == KindStatic {
		c.fail("%d is not the kind of a bound", kind)
		return Bound{}
	}
	if kind == KindClustering {
		return Bound{kind, readValues(c, dst, len(vt), vt)}
	}
	return Bound{kind, readBoundValues(c, dst, vt)}
}

// readDeletion reads a deletion, as encoded before a partition's rows and in indexes. Source:
// org.apache.cassandra.db.DeletionTime.
func readDeletion(c *cursor, v Version) row.Deletion {
	if !v.modern() {
		local, ts := c.u32(), c.i64()
		return deletionOf(ts, localOf(local, v))
	}
	switch first := c.u8(); {
	case first < 0x80:
		c.i -= min(c.i, 1)
	case first == 0x80:
		return row.Live
	case first != signedDeletion:
		c.fail("%02x are not the flags of a deletion", first)
		return row.Live
	}
	ts, local := c.i64(), c.u32()
	return deletionOf(ts, localOf(local, v))
}

// deletionOf returns the deletion with the given timestamp and local deletion time. If the timestamp is row.NoTimestamp, the result is
// row.Live, whatever the local time is.
func deletionOf(ts, local int64) row.Deletion {
	if ts == row.NoTimestamp {
		return row.Live
	}
	return row.Deletion{Timestamp: ts, Local: local}
}

// clusteringOrder compares clusterings and bounds of a table.
type clusteringOrder struct {
	table *schema.Table
	// The slice "ring" is for clustering columns that are ordered by the token of their value. Element i is the partitioner for the i-th
	// clustering column. An index table has such a column, which holds the base table's key. The slice is nil if no column is ordered by
	// token.
	ring []token.Partitioner
}

// setRing makes the i-th clustering column sort by its token under the partitioner p. It does nothing if p is nil.
func (o *clusteringOrder) setRing(i int, p token.Partitioner) {
	if p == nil {
		return
	}
	if o.ring == nil {
		o.ring = make([]token.Partitioner, len(o.table.Clustering))
	}
	o.ring[i] = p
}

// compareValues orders two clusterings or prefixes. If one is a prefix of the other they are equal.
func (o *clusteringOrder) compareValues(a, b [][]byte) int {
	if o.ring == nil {
		return row.CompareClustering(o.table, a, b)
	}
	for i := range min(len(a), len(b), len(o.ring)) {
		d := 0
		if p := o.ring[i]; p == nil || a[i] == nil || b[i] == nil {
			d = o.table.Clustering[i].Compare(a[i], b[i])
		} else if d = p.Token(a[i]).Compare(p.Token(b[i])); d == 0 {
			d = bytes.Compare(a[i], b[i])
		}
		if d != 0 {
			return d
		}
	}
	return 0
}

// This method compares two positions in a partition, each given as clustering values and a side. Side 0 means the row with exactly these
// values. Side -1 means before all rows that start with the values, and side 1 means after them.
func (o *clusteringOrder) compare(a [][]byte, aSide int, b [][]byte, bSide int) int {
	if d := o.compareValues(a, b); d != 0 {
		return d
	}
	switch {
	case len(a) == len(b):
		return aSide - bSide
	case len(a) < len(b):
		return aSide
	}
	return -bSide
}
