package row

import (
	"bytes"
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
)

// A counter context is the value of a counter cell. It consists of a header and a list of shards, and all its integers are big-endian.
// Each shard has 32 bytes: a 16-byte id, an int64 clock and an int64 count. The shards are sorted by id.
//
// The header is an int16 count, followed by that many int16 entries. Each entry names one shard. For a local shard, the entry is the
// shard's index. For a global shard, it is the index plus MinInt16. Shards without an entry are remote. In data from nodes before
// Cassandra 2.1, the header's count can be negative. The local shards then belong to the sending node, and so count as remote here.
//
// Helenus writes only global shards. It reads the other kinds to import old SSTables. Source:
// org.apache.cassandra.db.context.CounterContext.
const (
	shardSize  = 32
	globalMark = -1 << 15
)

// shardKind is the kind of a shard. If two contexts have a shard of the same host, the greater kind wins.
type shardKind uint8

// A global shard wins over a local shard, and a local shard wins over a remote shard.
const (
	remoteShard shardKind = iota
	localShard
	globalShard
)

// counterContext is a decoded counter context. It shares the memory of the encoded context. A malformed context has no shards.
type counterContext struct {
	header, shards []byte
	foreign        bool // treat local shards as remote
}

func parseCounter(value []byte) counterContext {
	if len(value) < 2 {
		return counterContext{}
	}
	n := int(int16(binary.BigEndian.Uint16(value)))
	foreign := n < 0
	if foreign {
		n = -n
	}
	if len(value) < 2+2*n || (len(value)-2-2*n)%shardSize != 0 {
		return counterContext{}
	}
	return counterContext{header: value[2 : 2+2*n], shards: value[2+2*n:], foreign: foreign}
}

func (c counterContext) len() int { return len(c.shards) / shardSize }

func (c counterContext) shard(i int) []byte { return c.shards[i*shardSize : (i+1)*shardSize] }

func (c counterContext) kind(i int) shardKind {
	for h := c.header; len(h) > 0; h = h[2:] {
		switch int(int16(binary.BigEndian.Uint16(h))) {
		case i:
			if c.foreign {
				return remoteShard
			}
			return localShard
		case i + globalMark:
			return globalShard
		}
	}
	return remoteShard
}

func shardClock(s []byte) int64 { return int64(binary.BigEndian.Uint64(s[16:])) }
func shardCount(s []byte) int64 { return int64(binary.BigEndian.Uint64(s[24:])) }

// CounterTotal returns the value of a counter: the sum of its shards, with overflow. It is 0 for a malformed context.
func CounterTotal(value []byte) int64 {
	var total int64
	c := parseCounter(value)
	for i := range c.len() {
		total += shardCount(c.shard(i))
	}
	return total
}

// EachShard calls f for each host's part of a counter.
func EachShard(value []byte, f func(host schema.UUID, clock, count int64)) {
	c := parseCounter(value)
	for i := range c.len() {
		f(schema.UUID(c.shard(i)), shardClock(c.shard(i)), shardCount(c.shard(i)))
	}
}

// CounterShard returns the clock and count of a host's shard, or zeros.
func CounterShard(value []byte, host schema.UUID) (clock, count int64) {
	c := parseCounter(value)
	for i := range c.len() {
		if s := c.shard(i); bytes.Equal(s[:16], host[:]) {
			return shardClock(s), shardCount(s)
		}
	}
	return 0, 0
}

// AppendCounter appends a context with one global shard.
func AppendCounter(dst []byte, host schema.UUID, clock, count int64) []byte {
	dst = append(dst, 0, 1, 0x80, 0)
	dst = append(dst, host[:]...)
	dst = binary.BigEndian.AppendUint64(dst, uint64(clock))
	return binary.BigEndian.AppendUint64(dst, uint64(count))
}

// ReconcileCounter merges two cells of one counter. A tombstone wins over a value, whatever the timestamps. Between two tombstones, the
// later one wins. If both cells are values, the result has their merged shards and the greater timestamp. If one value already has all
// shards, it is returned without a copy. Source: org.apache.cassandra.db.rows.Cells.resolveCounter.
func ReconcileCounter(a, b *Cell) Cell {
	if at, bt := a.IsTombstone(), b.IsTombstone(); at && bt {
		return *Reconcile(a, b)
	} else if at {
		return *a
	} else if bt {
		return *b
	}
	out := *a
	out.Value = mergeCounters(a.Value, b.Value)
	out.Timestamp = max(a.Timestamp, b.Timestamp)
	return out
}

// reconcileCovered merges two cells of a counter in a row that the deletion d covers. It differs from ReconcileCounter in one case. If one
// cell is a tombstone that d covers, and the other cell is newer than d, the newer cell wins.
func reconcileCovered(a, b *Cell, d Deletion) Cell {
	switch {
	case a.IsTombstone() && d.Deletes(a.Timestamp) && !d.Deletes(b.Timestamp):
		return *b
	case b.IsTombstone() && d.Deletes(b.Timestamp) && !d.Deletes(a.Timestamp):
		return *a
	}
	return ReconcileCounter(a, b)
}

// mergeCounters merges the shards of two contexts. If one is empty or malformed it returns the other.
func mergeCounters(av, bv []byte) []byte {
	a, b := parseCounter(av), parseCounter(bv)
	if a.len() == 0 {
		return bv
	}
	if b.len() == 0 {
		return av
	}
	if a.len() == 1 && b.len() == 1 && a.kind(0) == globalShard && b.kind(0) == globalShard &&
		bytes.Equal(a.shard(0)[:16], b.shard(0)[:16]) {
		if newerShard(a.shard(0), b.shard(0)) {
			return av
		}
		return bv
	}
	var header, shards []byte
	take := func(s []byte, k shardKind) {
		i := len(shards) / shardSize
		switch k {
		case globalShard:
			i += globalMark
			fallthrough
		case localShard:
			header = binary.BigEndian.AppendUint16(header, uint16(i))
		}
		shards = append(shards, s...)
	}
	i, j := 0, 0
	for i < a.len() && j < b.len() {
		x, y := a.shard(i), b.shard(j)
		xk, yk := a.kind(i), b.kind(j)
		switch c := bytes.Compare(x[:16], y[:16]); {
		case c < 0:
			take(x, xk)
			i++
			continue
		case c > 0:
			take(y, yk)
			j++
			continue
		case xk != yk:
			if xk < yk {
				x, xk = y, yk
			}
			take(x, xk)
		case xk == localShard:
			take(x, xk)
			at := len(shards) - 16
			binary.BigEndian.PutUint64(shards[at:], uint64(shardClock(x)+shardClock(y)))
			binary.BigEndian.PutUint64(shards[at+8:], uint64(shardCount(x)+shardCount(y)))
		case newerShard(x, y):
			take(x, xk)
		default:
			take(y, yk)
		}
		i++
		j++
	}
	for ; i < a.len(); i++ {
		take(a.shard(i), a.kind(i))
	}
	for ; j < b.len(); j++ {
		take(b.shard(j), b.kind(j))
	}
	out := make([]byte, 0, 2+len(header)+len(shards))
	out = binary.BigEndian.AppendUint16(out, uint16(len(header)/2))
	out = append(out, header...)
	return append(out, shards...)
}

// newerShard reports whether shard x wins over y, which has the same id and kind: the higher clock wins, then the
// higher count.
func newerShard(x, y []byte) bool {
	if cx, cy := shardClock(x), shardClock(y); cx != cy {
		return cx > cy
	}
	return shardCount(x) >= shardCount(y)
}
