// Package sai implements the indexes that are created and deleted together with a memtable or an SSTable: storage-attached indexes
// and SASI. Each memtable has a Memtable of this package, and each SSTable has a File. Entries are never removed from either, so they may
// be stale. A Search therefore yields only candidates, and the engine reads each candidate from all sources and tests it again.
//
// Source of the design: org.apache.cassandra.index.sai. The format is our own, and a File can always be built again.
package sai

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Index is the definition of one index. It is immutable.
type Index struct {
	Def   *schema.Index
	table *schema.Table
	// signature is equal for indexes that have the same entries. It names the index in a File.
	signature string
	// former is the signature under which earlier versions stored an index of words, without the counts that a ranking needs.
	former string
	// clusteringParts is the sum of partsOf for the table's clustering columns.
	clusteringParts int
	kind            kind
}

// kind is the data structure of an index: terms, words or vectors. request.Filter.IndexOf decides which operators an index serves.
type kind interface {
	// newMemory returns an empty in-memory index of this kind, for a memtable.
	newMemory() memory
	// newWriter returns a writer for an on-disk index of this kind, for an SSTable.
	newWriter(w *writer) partWriter
}

// memory is the data structure of one index in a memtable. It is safe for concurrent use.
type memory interface {
	add(r *written)
	// size returns the number of entries, and their total size in bytes.
	size() (entries int, bytes int64)
}

// partWriter writes one index of an SSTable. It is given the SSTable's rows in order, and writes the index in pieces (parts) that each
// cover a range of rows.
type partWriter interface {
	add(id uint32, r *written)
	// held returns how many bytes of memory a call of flush would free.
	held() int
	flush()
	finish() []part
}

// Of returns the storage-attached and SASI indexes of a table. Vectors are indexed only in regular columns. A search on any other vector
// column compares the vectors one by one.
func Of(t *schema.Table) (list []*Index) {
	for _, def := range t.Indexes {
		c := def.Column
		if def.IsClassic() || c.Type.Kind == types.Vector && (c.Kind != schema.Regular || def.Attached == nil) {
			continue
		}
		x := &Index{Def: def, table: t, signature: signatureOf(def)}
		x.clusteringParts = sliceutil.Sum(t.Clustering, func(c *schema.Column) int { return partsOf(c.Type) })
		if x.kind = (termKind{x}); c.Type.Kind == types.Vector {
			x.kind = vectorKind{x}
		} else if def.Ranks() {
			x.kind, x.former = wordKind{x}, strings.TrimSuffix(x.signature, counted)
		}
		list = append(list, x)
	}
	return list
}

// counted ends the signature of an index of words.
const counted = " counted"

func signatureOf(def *schema.Index) string {
	c := def.Column
	s := fmt.Sprintf("%q %s %d %d %s %v %v %v", c.Name, c.Type, partsOf(c.Type), c.DroppedAt, def.Target, def.Analysis, def.Attached, request.HasGrams(def))
	if def.Ranks() {
		s += counted
	}
	return s
}

// partsOf counts the types nested in a type. The count grows when a user-defined type gets a new field.
func partsOf(t *types.Type) int {
	return len(t.Elems) + sliceutil.Sum(t.Elems, partsOf)
}

// Find returns the index with the given name, or nil if the list has none.
func Find(list []*Index, name string) *Index {
	if i := slices.IndexFunc(list, func(x *Index) bool { return x.Def.Name == name }); i >= 0 {
		return list[i]
	}
	return nil
}

// match returns the index in list that corresponds to the definition def, or nil. def comes from a read, whose schema may be older or
// newer than the engine's.
func match(list []*Index, def *schema.Index) *Index {
	if x := Find(list, def.Name); x != nil && (x.Def == def || x.signature == signatureOf(def)) {
		return x
	}
	return nil
}

// ofPartition reports whether the index finds partitions, not rows.
func (x *Index) ofPartition() bool {
	return x.Def.Column.Kind == schema.PartitionKey || x.Def.Column.Kind == schema.Static
}

// This type is a row that is being added to the indexes. If the field "row" is nil or points to the static row, the value represents the
// partition as a whole.
type written struct {
	position
	row *row.Row
	// terms is a scratch buffer for the index that is processing the row.
	terms []byte
}

// takes reports whether the index has entries for rows like r. An index of partitions takes only the rows that represent a whole
// partition, and any other index takes only regular rows.
func (x *Index) takes(r *written) bool { return x.ofPartition() == (r.Clustering == nil) }

// cells returns the values of the indexed column as cells.
func (x *Index) cells(r *written, one *[1]row.Cell) []row.Cell {
	var v []byte
	switch c := x.Def.Column; {
	case c.Kind == schema.PartitionKey:
		v = request.KeyComponent(x.table, r.Key, c.Position)
	case r.row == nil:
	case c.Kind != schema.Clustering:
		return r.row.CellsOf(c.ID)
	case c.Position < len(r.row.Clustering):
		v = r.row.Clustering[c.Position]
	}
	if v == nil {
		return nil
	}
	one[0] = row.Cell{Value: v, Local: row.NoLocal}
	return one[:]
}
