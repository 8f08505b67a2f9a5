package tableevents

import (
	"encoding/json"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cql/schema"
)

// Missed returns the timestamps of a table's writes that other replicas have missed.
func (f Records) Missed(table schema.UUID) (spans missed.Spans) {
	if f[missedWrites].Has(table) && json.Unmarshal([]byte(f[missedWrites].At(table)), &spans) != nil {
		return missed.Spans{{From: math.MinInt64, To: math.MaxInt64, Copies: 1, At: math.MaxInt64}}
	}
	return spans
}

// NoteMissed adds to the result of Records.Missed. It forgets the spans from before the time "spread", in Unix milliseconds.
func (g *Log) NoteMissed(table schema.UUID, spread int64, spans ...missed.Span) error {
	if len(spans) == 0 {
		return nil
	}
	g.addingMissed.Lock()
	defer g.addingMissed.Unlock()
	kept := slices.DeleteFunc(g.Records().Missed(table), func(s missed.Span) bool { return s.At < spread })
	b, _ := json.Marshal(kept.With(spans...)) // JSON can encode every field, so this cannot fail
	return g.noteValue(missedWrites, b, func(Records, schema.UUID) bool { return true }, table)
}
