package notice

import (
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

func TestPadding(t *testing.T) {
	for size := LeastPadding; size < 1000; size++ {
		record := Padding(size)
		ms, err := request.DecodeMutations(record, func(schema.UUID) *schema.Table { return nil })
		if short := size - len(record); short < 0 || short > 1 || err != nil || len(ms) != 1 || !IsPadding(record) {
			t.Fatalf("for %d bytes, the record has %d: %v", size, len(record), err)
		}
	}
	write := request.Mutation{Table: &schema.Table{}}
	for _, ms := range [][]request.Mutation{nil, {write}, {write, {Table: Trailer}}} {
		if IsPadding(request.EncodeMutations(nil, ms)) {
			t.Errorf("a record of %d mutations counts as padding", len(ms))
		}
	}
}
