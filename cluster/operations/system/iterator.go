package system

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// writtenAt is the timestamp of all generated cells, in microseconds.
const writtenAt = 1

// partition is the rows of one key, in clustering order.
type partition struct {
	key   []byte
	token token.Token
	rows  []*row.Row
}

// The type "generated" implements the methods of row.Iterator that are the same for all iterators over generated tables.
type generated struct{}

// iterator walks partitions that are in memory.
type iterator struct {
	generated
	partitions []partition
	// The field "at" is the index of the current partition, or -1 before the first partition. The field "next" is the index of that
	// partition's next row.
	at, next int
}

// NewIterator answers the read r, given all rows of its table. Partitions are ordered by key for virtual tables and by token for other
// tables, and r.After refers to that order. The iterator returns all columns. It does not copy the values of the given rows.
func NewIterator(p token.Partitioner, rows []Row, r *request.Read) row.Iterator {
	all := group(p, r.Table, rows)
	order := func(a, b *partition) int { return comparePartitions(r.Table, a, b) }
	var after *partition
	if r.After != nil {
		after = &partition{key: r.After.Key, token: p.Token(r.After.Key)}
	}
	it := &iterator{at: -1}
	take := func(part *partition) {
		var position [][]byte
		if after != nil && bytes.Equal(part.key, after.key) {
			if position = r.After.Clustering; position == nil {
				return
			}
		}
		kept := sliceutil.Filter(part.rows, func(one *row.Row) bool { return wanted(r, part.key, one, position) })
		if len(kept) > 0 {
			if r.Reversed {
				slices.Reverse(kept)
			}
			it.partitions = append(it.partitions, partition{part.key, part.token, kept})
		}
	}
	if r.Keys != nil {
		byKey := make(map[string]*partition, len(all))
		for i := range all {
			byKey[string(all[i].key)] = &all[i]
		}
		for _, k := range keysLeft(r) {
			if part := byKey[string(k)]; part != nil {
				take(part)
			}
		}
		return it
	}
	slices.SortFunc(all, func(a, b partition) int { return order(&a, &b) })
	for i := range all {
		if part := &all[i]; inRange(r, part) && (after == nil || order(part, after) >= 0) {
			take(part)
		}
	}
	return it
}

// keysLeft returns the partition keys that a read still has to visit. It leaves out the keys that earlier pages have finished.
func keysLeft(r *request.Read) [][]byte {
	if r.After == nil {
		return r.Keys
	}
	return r.Keys[max(slices.IndexFunc(r.Keys, func(k []byte) bool { return bytes.Equal(k, r.After.Key) }), 0):]
}

// group groups rows into partitions, and sorts the rows of each partition.
func group(p token.Partitioner, t *schema.Table, rows []Row) []partition {
	var all []partition
	at := make(map[string]int)
	for _, values := range rows {
		key := partitionKey(t, values)
		i, ok := at[string(key)]
		if !ok {
			i = len(all)
			at[string(key)] = i
			all = append(all, partition{key: key, token: p.Token(key)})
		}
		all[i].rows = append(all[i].rows, makeRow(t, values))
	}
	for i := range all {
		sortRows(t, all[i].rows)
	}
	return all
}

func sortRows(t *schema.Table, rows []*row.Row) {
	slices.SortStableFunc(rows, func(a, b *row.Row) int { return row.CompareClustering(t, a.Clustering, b.Clustering) })
}

// partitionKey serializes the partition key of a row. A key with one column is just that column's value. In a key with several columns,
// each value has a uint16 length before it and a zero byte after it.
func partitionKey(t *schema.Table, values Row) []byte {
	if len(t.PartitionKey) == 1 {
		return values[0]
	}
	var key []byte
	for i := range t.PartitionKey {
		key = binary.BigEndian.AppendUint16(key, uint16(len(values[i])))
		key = append(append(key, values[i]...), 0)
	}
	return key
}

// makeRow converts the values of a generated row to cells. The column IDs of a system table ascend in the order of SELECT *, so the cells
// come out sorted. Non-frozen lists are not supported, because no generated table fills one.
func makeRow(t *schema.Table, values Row) *row.Row {
	r := &row.Row{Liveness: row.Liveness{Timestamp: writtenAt, Expiry: row.NoLocal}, Deletion: row.Live}
	n := len(t.PartitionKey)
	if len(t.Clustering) > 0 {
		r.Clustering = values[n : n+len(t.Clustering)]
	}
	n += len(t.Clustering)
	for i, c := range t.Regular {
		v := values[n+i]
		if v == nil {
			continue
		}
		cell := row.Cell{Column: c.ID, Value: v, Timestamp: writtenAt, Local: row.NoLocal}
		if !c.Type.IsMultiCell() {
			r.Cells = append(r.Cells, cell)
			continue
		}
		count, rest, err := types.Elements(v)
		for ; count > 0 && err == nil; count-- {
			cell.Value = []byte{}
			cell.Path, rest, err = types.NextElement(rest)
			if c.Type.Kind == types.Map && err == nil {
				cell.Value, rest, err = types.NextElement(rest)
			}
			if err == nil {
				r.Cells = append(r.Cells, cell)
			}
		}
	}
	return r
}

// comparePartitions orders two partitions as a range read does: by key in a virtual table, and by token in other tables. Source:
// LocalPartitioner for virtual tables.
func comparePartitions(t *schema.Table, a, b *partition) int {
	if t.Virtual {
		for i, c := range t.PartitionKey {
			if d := c.Type.Compare(request.KeyComponent(t, a.key, i), request.KeyComponent(t, b.key, i)); d != 0 {
				return d
			}
		}
		return 0
	}
	return cmp.Or(a.token.Compare(b.token), bytes.Compare(a.key, b.key))
}

func inRange(r *request.Read, p *partition) bool {
	return !beyond(r.Table, r.Range.Start, p, 1) && !beyond(r.Table, r.Range.End, p, -1)
}

// This function reports whether the partition p lies outside the bound b. The parameter "side" is 1 if b is the start of the range, and -1
// if b is the end.
func beyond(t *schema.Table, b request.KeyBound, p *partition, side int) bool {
	if b.Open {
		return false
	}
	var d int
	if b.Key == nil {
		d = b.Token.Compare(p.token)
	} else {
		d = comparePartitions(t, &partition{key: b.Key, token: b.Token}, p)
	}
	return d*side > 0 || d == 0 && !b.Inclusive
}

// This function reports whether the read r wants the row "one". The row must lie in the read's slices, come after "position", and match
// the read's filters. The position is nil if the read starts at the beginning of the partition.
func wanted(r *request.Read, key []byte, one *row.Row, position [][]byte) bool {
	sliced := r.Slices == nil || slices.ContainsFunc(r.Slices, func(s row.Slice) bool { return inSlice(r.Table, s, one.Clustering) })
	return sliced && follows(r, one, position) && matches(r, key, one)
}

func follows(r *request.Read, one *row.Row, position [][]byte) bool {
	if position == nil {
		return true
	}
	d := row.CompareClustering(r.Table, one.Clustering, position)
	return d != 0 && d < 0 == r.Reversed
}

func matches(r *request.Read, key []byte, one *row.Row) bool {
	for i := range r.Filter {
		if !r.Filter[i].Match(r.Table, key, nil, one) {
			return false
		}
	}
	return true
}

func inSlice(t *schema.Table, s row.Slice, clustering [][]byte) bool {
	start := row.CompareClustering(t, clustering, s.Start.Values)
	end := row.CompareClustering(t, clustering, s.End.Values)
	return (start > 0 || start == 0 && (s.Start.Inclusive || len(s.Start.Values) == 0)) &&
		(end < 0 || end == 0 && (s.End.Inclusive || len(s.End.Values) == 0))
}

// NextPartition implements row.Iterator.
func (it *iterator) NextPartition() bool {
	it.at, it.next = min(it.at+1, len(it.partitions)), 0
	return it.at < len(it.partitions)
}

// Key implements row.Iterator.
func (it *iterator) Key() []byte { return it.partitions[it.at].key }

// Token implements row.Iterator.
func (it *iterator) Token() token.Token { return it.partitions[it.at].token }

// PartitionDeletion implements row.Iterator.
func (generated) PartitionDeletion() row.Deletion { return row.Live }

// Static implements row.Iterator; generated tables have no static columns.
func (generated) Static() *row.Row { return nil }

// NextRow implements row.Iterator.
func (it *iterator) NextRow() *row.Row {
	if it.at < 0 || it.at >= len(it.partitions) {
		return nil
	}
	if rows := it.partitions[it.at].rows; it.next < len(rows) {
		it.next++
		return rows[it.next-1]
	}
	return nil
}

// Err implements row.Iterator.
func (generated) Err() error { return nil }

// Close implements row.Iterator.
func (generated) Close() {}
