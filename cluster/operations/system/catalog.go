package system

import (
	"bytes"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// catalogIterator reads a table of system_schema or system_virtual_schema. The rows that describe one table or type are generated lazily,
// when the reader reaches them. Tables and types outside the read's slices are skipped.
type catalogIterator struct {
	generated
	read    *request.Read
	catalog *schema.Catalog
	schema  *schema.Snapshot
	// The field "ahead" holds the partitions that follow the current one. Their rows have not been generated yet.
	ahead []partition

	// The embedded partition is the current partition. It holds the rows that have been generated but not yet read.
	partition
	keyspace *schema.Keyspace
	position [][]byte // the row after which the partition is continued, or nil
	// This field holds the read's clustering ranges that the iterator has not yet reached in the current partition, in stored order.
	slices []row.Slice
	slice  row.Slice
	// The iterator "groups" yields the remaining rows of the current slice. Each group holds the rows that describe one table or type.
	groups schema.Groups
}

func (t *Tables) readCatalog(c *schema.Catalog, r *request.Read) row.Iterator {
	it := &catalogIterator{read: r, catalog: c, schema: t.source.Schema()}
	if r.Keys != nil {
		it.ahead = sliceutil.Append(it.ahead, keysLeft(r), func(key []byte) partition { return partition{key: key, token: t.ring.Token(key)} })
		return it
	}
	it.ahead = t.keyspaces.sorted(it.schema, t.ring, r.Table)
	if r.After != nil {
		after := &partition{key: r.After.Key, token: t.ring.Token(r.After.Key)}
		it.ahead = it.ahead[sort.Search(len(it.ahead), func(i int) bool { return comparePartitions(r.Table, &it.ahead[i], after) >= 0 }):]
	}
	return it
}

// keyspaceOrder caches the keyspaces of one schema in the order of a range read, so that each further page need not sort them again.
type keyspaceOrder struct {
	last atomic.Pointer[sortedKeyspaces]
}

type sortedKeyspaces struct {
	schema     *schema.Snapshot
	virtual    bool
	partitions []partition
}

// This method returns an empty partition for each keyspace, in the order of a range read. The slice is shared, so the caller must not
// modify it.
func (o *keyspaceOrder) sorted(s *schema.Snapshot, p token.Partitioner, t *schema.Table) []partition {
	if x := o.last.Load(); x != nil && x.schema == s && x.virtual == t.Virtual {
		return x.partitions
	}
	all := make([]partition, 0, s.Keyspaces.Len())
	for name := range s.Keyspaces.Keys() {
		key := []byte(name)
		all = append(all, partition{key: key, token: p.Token(key)})
	}
	slices.SortFunc(all, func(a, b partition) int { return comparePartitions(t, &a, &b) })
	o.last.Store(&sortedKeyspaces{s, t.Virtual, all})
	return all
}

// NextPartition implements row.Iterator. It skips keyspaces that have no rows matching the read.
func (it *catalogIterator) NextPartition() bool {
	for r := it.read; len(it.ahead) > 0; {
		it.partition, it.ahead = it.ahead[0], it.ahead[1:]
		it.keyspace, it.position, it.groups = it.schema.Keyspaces.At(string(it.key)), nil, schema.Groups{}
		if it.keyspace == nil || r.Keys == nil && !inRange(r, &it.partition) {
			continue
		}
		if r.After != nil && bytes.Equal(it.key, r.After.Key) {
			if it.position = r.After.Clustering; it.position == nil {
				continue
			}
		}
		if it.slices = r.Slices; r.Slices == nil {
			it.slices = []row.Slice{{}}
		}
		if it.fill() {
			return true
		}
	}
	it.rows, it.slices, it.groups = nil, nil, schema.Groups{}
	return false
}

// fill generates more rows of the current partition if none are buffered. It reports whether a row is available.
func (it *catalogIterator) fill() bool {
	r := it.read
	for len(it.rows) == 0 {
		made, ok := it.groups.Next(r.Reversed)
		if !ok {
			if len(it.slices) == 0 {
				return false
			}
			it.nextSlice()
		}
		for _, values := range made {
			if one := makeRow(r.Table, values); inSlice(r.Table, it.slice, one.Clustering) && follows(r, one, it.position) && matches(r, it.key, one) {
				it.rows = append(it.rows, one)
			}
		}
		if sortRows(r.Table, it.rows); r.Reversed {
			slices.Reverse(it.rows)
		}
	}
	return true
}

func (it *catalogIterator) nextSlice() {
	if last := len(it.slices) - 1; it.read.Reversed {
		it.slice, it.slices = it.slices[last], it.slices[:last]
	} else {
		it.slice, it.slices = it.slices[0], it.slices[1:]
	}
	from, to := firstName(it.slice.Start.Values), firstName(it.slice.End.Values)
	switch at := firstName(it.position); {
	case at == nil:
	case !it.read.Reversed && (from == nil || *from < *at):
		from = at
	case it.read.Reversed && (to == nil || *to > *at):
		to = at
	}
	it.groups = it.catalog.Groups(it.keyspace, from, to)
}

// firstName returns the first value of a clustering, or nil.
func firstName(clustering [][]byte) *string {
	if len(clustering) == 0 {
		return nil
	}
	return new(string(clustering[0]))
}

// NextRow implements row.Iterator.
func (it *catalogIterator) NextRow() (next *row.Row) {
	if it.fill() {
		next, it.rows = it.rows[0], it.rows[1:]
	}
	return next
}

// Key implements row.Iterator.
func (it *catalogIterator) Key() []byte { return it.key }

// Token implements row.Iterator.
func (it *catalogIterator) Token() token.Token { return it.token }
