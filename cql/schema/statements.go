package schema

import (
	"math"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
)

// StatementsTable is the definition of system_views.statements. It is not part of any Snapshot, so that DESCRIBE and system_virtual_schema
// list the same tables as in Cassandra.
var StatementsTable = func() *Table {
	t := &Table{Keyspace: "system_views", Name: "statements", Virtual: true, Options: DefaultOptions(), NextColumn: 1}
	t.ID = nameUUID([]byte(t.Keyspace + t.Name))
	add := func(list *[]*Column, kind ColumnKind, typ *types.Type, names string) {
		for i, name := range strings.Fields(names) {
			c := &Column{Keyspace: t.Keyspace, Table: t.Name, Name: name, ID: t.NextColumn, Kind: kind, Position: -1, Type: typ, DroppedAt: math.MinInt64}
			if t.NextColumn++; c.IsPrimaryKey() {
				c.Position = i
			}
			*list = append(*list, c)
		}
	}
	add(&t.PartitionKey, PartitionKey, types.TText, "statement")
	add(&t.Clustering, Clustering, types.TText, "keyspace_name role")
	add(&t.Regular, Regular, types.TText, "advice")
	add(&t.Regular, Regular, types.TBigint, "calls disk_reads errors p50_micros p95_micros p99_micros rows_read rows_returned tombstones_read total_micros unprepared")
	t.Finish()
	return t
}()
