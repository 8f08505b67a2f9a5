package tableevents

import (
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/helenusdb/helenus/cluster/upkeep"
	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Kind is a kind of event. It is the key of a partition of system.local, whose
// map truncated_at has the values by table. Clients see only the first. Other nodes read all, and earlier versions
// ignore the rest.
type Kind string

// The kinds. Times are Unix milliseconds in the last eight bytes of the value.
const (
	Truncated Kind = "local" // when this node has truncated the table, by its own clock
	// A TRUNCATE has one time on all nodes, that of its coordinator. The zero id has the node's first start.
	TruncationBegun     Kind = "truncation begun"
	TruncationCompleted Kind = "truncation completed"
	Dropped             Kind = "dropped"         // its value begins with the epoch of a drop, and 1 if that is exact
	Imported            Kind = "imported"        // when the table last took SSTables from an operator
	ImportSorted        Kind = "import sorted"   // the last of those times for which it has removed the rows of other nodes
	ImportRepaired      Kind = "import repaired" // and the last one after which it has repaired a table with views
	repaired            Kind = "repaired"        // []upkeep.Repaired as JSON
)

// Drop says that a table has left the schema. A restore makes it again with the same id, and the new table must get
// nothing of the old one.
type Drop struct {
	Table schema.UUID
	// Epoch is that of the first schema that this node saw without the table. Exact says that it is the DROP's own.
	Epoch, Generation uint64
	Exact             bool
}

// Records holds values by kind and table.
type Records map[Kind]persistent.Map[schema.UUID, string]

// Millis returns the time of an event, or 0.
func (f Records) Millis(kind Kind, table schema.UUID) int64 {
	if b := []byte(f[kind].At(table)); len(b) >= 8 {
		return int64(binary.BigEndian.Uint64(b[len(b)-8:]))
	}
	return 0
}

// Drop returns the last drop of a table. Its epoch is 0 if none is known.
func (f Records) Drop(table schema.UUID) Drop {
	d := Drop{Table: table}
	if b := []byte(f[Dropped].At(table)); len(b) > 8 {
		d.Epoch, d.Exact = binary.BigEndian.Uint64(b), b[8] == 1
	}
	return d
}

func (f Records) repairs(table schema.UUID) (list []upkeep.Repaired) {
	if json.Unmarshal([]byte(f[repaired].At(table)), &list) != nil {
		return nil
	}
	return list
}

func (f Records) add(kind Kind, r *row.Row, column schema.ColumnID) {
	for _, c := range r.CellsOf(column) {
		if len(c.Path) == len(schema.UUID{}) && c.IsLive(time.Now().Unix()) {
			f[kind] = f[kind].With(schema.UUID(c.Path), string(c.Value))
		}
	}
}

// timeValue is a value of system.local.truncated_at: a commit log position, which means nothing to clients, and a time.
func timeValue(millis int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 12, 20), uint64(millis))
}
