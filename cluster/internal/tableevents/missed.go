package tableevents

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"math"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/missed"
	"github.com/helenusdb/helenus/cql/schema"
)

// Missed returns the timestamps of a table's writes that other replicas have missed.
func (f Records) Missed(table schema.UUID) missed.Spans { return f.spans(missedWrites, table) }

// NoteMissed adds to the result of Records.Missed. It forgets the spans from before the time "spread", in Unix milliseconds.
func (g *Log) NoteMissed(table schema.UUID, spread int64, spans ...missed.Span) error {
	if len(spans) == 0 {
		return nil
	}
	g.addingMissed.Lock()
	defer g.addingMissed.Unlock()
	kept := slices.DeleteFunc(g.Records().Missed(table), func(s missed.Span) bool { return s.At < spread })
	return g.noteSpans(missedWrites, table, kept.With(spans...))
}

// Unconfirmed returns the timestamps of the writes, to any table, whose confirmation the node awaits. No repair makes them obsolete.
func (f Records) Unconfirmed() (spans missed.Spans) {
	for id := range f[unconfirmed].Keys() {
		spans = append(spans, f.spans(unconfirmed, id)...)
	}
	for i := range spans {
		spans[i].At = math.MaxInt64
	}
	return spans
}

// SaveUnconfirmed replaces one coordinator's part of Records.Unconfirmed.
func (g *Log) SaveUnconfirmed(coordinator netip.AddrPort, spans missed.Spans) error {
	sum := sha256.Sum256([]byte(coordinator.String()))
	if len(spans) == 0 {
		return g.remove(schema.UUID(sum[:]), unconfirmed)
	}
	return g.noteSpans(unconfirmed, schema.UUID(sum[:]), spans)
}

// ForgetUnconfirmed empties Records.Unconfirmed.
func (g *Log) ForgetUnconfirmed() (err error) {
	for id := range g.Records()[unconfirmed].Keys() {
		err = errors.Join(err, g.remove(id, unconfirmed))
	}
	return err
}

// spans decodes a record. An unreadable one casts doubt on all writes.
func (f Records) spans(kind Kind, id schema.UUID) (spans missed.Spans) {
	if f[kind].Has(id) && json.Unmarshal([]byte(f[kind].At(id)), &spans) != nil {
		return missed.Spans{{From: math.MinInt64, To: math.MaxInt64, At: math.MaxInt64}}
	}
	return spans
}

func (g *Log) noteSpans(kind Kind, id schema.UUID, spans missed.Spans) error {
	b, _ := json.Marshal(spans) // JSON can encode every field, so this cannot fail
	return g.noteValue(kind, b, func(Records, schema.UUID) bool { return true }, id)
}
