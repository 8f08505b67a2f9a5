package system

import (
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

func compactionHistory(s Source, yield func(record)) {
	for _, c := range s.Compactions() {
		merged := types.AppendCount(nil, len(c.Merged))
		for _, n := range slices.Sorted(maps.Keys(c.Merged)) {
			merged = types.AppendElement(types.AppendElement(merged, integer(int32(n))), long(c.Merged[n]))
		}
		if len(c.Merged) == 0 {
			merged = nil
		}
		yield(record{
			"id":                    uuid(c.ID),
			"bytes_in":              long(c.BytesIn),
			"bytes_out":             long(c.BytesOut),
			"columnfamily_name":     text(c.Table),
			"compacted_at":          long(c.At.UnixMilli()),
			"compaction_properties": types.AppendTextMap(nil, map[string]string{"compaction_type": c.Kind.String()}),
			"keyspace_name":         text(c.Keyspace),
			"rows_merged":           merged,
		})
	}
}

func tasks(s Source, yield func(record)) {
	for _, t := range s.Tasks() {
		ratio := 0.0
		if t.Total > 0 {
			ratio = float64(t.Completed) / float64(t.Total)
		}
		yield(record{
			"keyspace_name":    text(t.Keyspace),
			"table_name":       text(t.Table),
			"task_id":          uuid(t.ID),
			"completion_ratio": double(ratio),
			"kind":             text(strings.ToLower(t.Kind.String())),
			"progress":         long(t.Completed),
			"sstables":         integer(int32(len(t.Tables))),
			"target_directory": text(t.Directory),
			"total":            long(t.Total),
			"unit":             text(t.Unit),
		})
	}
}

// uuid converts a compaction's ID from text to a CQL uuid value.
func uuid(s string) []byte {
	var id schema.UUID
	// The storage engine has generated the ID, so it is valid.
	_ = id.Parse(s)
	return id[:]
}
