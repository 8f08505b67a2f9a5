package tableevents

import (
	"encoding/json"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// SavePins implements autorepair.Pins.Save.
func (g *Log) SavePins(table schema.UUID, pins []*autorepair.Pin) error {
	if len(pins) == 0 {
		return g.remove(table, pinned)
	}
	b, _ := json.Marshal(pins) // JSON can encode every field, so this cannot fail
	return g.noteValue(pinned, b, func(Records, schema.UUID) bool { return true }, table)
}

// Pins returns what SavePins has stored, by table id.
func (g *Log) Pins() map[schema.UUID][]*autorepair.Pin {
	all := map[schema.UUID][]*autorepair.Pin{}
	for id, value := range g.Records()[pinned].All() {
		var pins []*autorepair.Pin
		if json.Unmarshal([]byte(value), &pins) != nil {
			pins = []*autorepair.Pin{{From: autorepair.Everything, Ranges: token.Union(g.Partitioner, token.Range{})}}
		}
		all[id] = pins
	}
	return all
}
