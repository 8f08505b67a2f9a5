package system

import (
	"context"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// statementRows returns the rows of system_views.statements that the context's viewer may see.
func statementRows(ctx context.Context, s Source) (rows []Row, _ error) {
	for _, j := range s.Statements(ctx) {
		values := record{
			"statement": []byte(j.Text), "keyspace_name": []byte(j.Keyspace), "role": []byte(j.Role),
			"calls": long(j.Calls), "errors": long(j.Errors), "unprepared": long(j.Unprepared),
			"total_micros": long(j.Micros), "p50_micros": long(j.P50), "p95_micros": long(j.P95), "p99_micros": long(j.P99),
			"rows_returned": long(j.RowsReturned), "rows_read": long(j.RowsRead), "tombstones_read": long(j.Tombstones), "disk_reads": long(j.DiskReads),
		}
		if len(j.Advice) > 0 {
			values["advice"] = text(strings.Join(sliceutil.Map(j.Advice, statements.Advice.String), " "))
		}
		r, err := values.row(schema.StatementsTable)
		if err != nil {
			return nil, err
		}
		rows = append(rows, r)
	}
	return rows, nil
}
