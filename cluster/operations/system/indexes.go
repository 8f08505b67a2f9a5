package system

import (
	"maps"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/index/sai"
)

// AttachedIndex is a row of system_views.sai_column_indexes.
type AttachedIndex struct {
	Keyspace, Table, Name, Column, Analyzer string
	Building, Text                          bool
	SSTables                                []SSTableIndex
}

// SSTableIndex is a row of system_views.sai_sstable_indexes.
type SSTableIndex struct {
	Name       string // the path of the data file
	Start, End string // tokens
	Segments   []sai.Segment
	Shared     int64
}

// attachedIndexes yields the rows of system_views.sai_column_indexes. Every index is shown as queryable, because a query falls back to
// reading all rows while the index is being built.
func attachedIndexes(s Source, yield func(record)) {
	for _, x := range s.AttachedIndexes() {
		yield(record{
			"keyspace_name": text(x.Keyspace), "index_name": text(x.Name), "table_name": text(x.Table), "column_name": text(x.Column),
			"analyzer": text(x.Analyzer), "is_building": types.AppendBool(nil, x.Building), "is_queryable": types.AppendBool(nil, true),
			"is_string": types.AppendBool(nil, x.Text),
		})
	}
}

// perSSTable goes through all indexes, and calls f for each SSTable in which the index has entries. The record that f gets holds the
// columns that sai_sstable_indexes and sai_sstable_index_segments have in common.
func perSSTable(s Source, f func(x *SSTableIndex, r record)) {
	for _, x := range s.AttachedIndexes() {
		for i := range x.SSTables {
			if t := &x.SSTables[i]; len(t.Segments) > 0 {
				f(t, record{
					"keyspace_name": text(x.Keyspace), "index_name": text(x.Name), "table_name": text(x.Table), "column_name": text(x.Column),
					"sstable_name": text(t.Name), "start_token": text(t.Start), "end_token": text(t.End),
				})
			}
		}
	}
}

func sstableIndexes(s Source, yield func(record)) {
	perSSTable(s, func(x *SSTableIndex, r record) {
		var cells, size int64
		for _, p := range x.Segments {
			cells, size = cells+p.Entries, size+p.Bytes
		}
		maps.Copy(r, record{
			"cell_count": long(cells), "format_version": text("helenus"), "min_row_id": long(x.Segments[0].First),
			"max_row_id": long(x.Segments[len(x.Segments)-1].Last), "per_column_disk_size": long(size), "per_table_disk_size": long(x.Shared),
		})
		yield(r)
	})
}

// indexSegments yields the rows of system_views.sai_sstable_index_segments. It leaves out the least and the greatest term of a segment,
// because they would reveal stored values regardless of permissions and masks.
func indexSegments(s Source, yield func(record)) {
	perSSTable(s, func(x *SSTableIndex, shared record) {
		for _, p := range x.Segments {
			r := record{"segment_row_id_offset": long(p.First), "cell_count": long(p.Entries), "min_sstable_row_id": long(p.First), "max_sstable_row_id": long(p.Last)}
			maps.Copy(r, shared)
			yield(r)
		}
	})
}
