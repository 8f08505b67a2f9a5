package tableevents

import (
	"encoding/json"
	"slices"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// SavePins implements autorepair.Pins.Save.
func (g *Log) SavePins(table schema.UUID, pins []*autorepair.Pin) error {
	if !slices.ContainsFunc(pins, pinsEverything) {
		if err := g.remove(table, restored); err != nil {
			return err
		}
	}
	if len(pins) == 0 {
		return g.remove(table, pinned)
	}
	b, _ := json.Marshal(pins) // JSON can encode every field, so this cannot fail
	return g.noteValue(pinned, b, func(Records, schema.UUID) bool { return true }, table)
}

// Pins returns what SavePins has stored, by table id.
func (g *Log) Pins() map[schema.UUID][]*autorepair.Pin {
	all := map[schema.UUID][]*autorepair.Pin{}
	for id := range g.Records()[pinned].Keys() {
		all[id] = g.pinsIn(g.Records(), id)
	}
	return all
}

func (g *Log) pinsIn(f Records, table schema.UUID) (pins []*autorepair.Pin) {
	if f[pinned].Has(table) && json.Unmarshal([]byte(f[pinned].At(table)), &pins) != nil {
		return []*autorepair.Pin{{From: autorepair.Everything, Ranges: token.Union(g.Partitioner, token.Range{})}}
	}
	return pins
}

func pinsEverything(p *autorepair.Pin) bool { return p.From == autorepair.Everything }
