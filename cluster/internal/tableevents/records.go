package tableevents

import (
	"cmp"
	"encoding/binary"
	"encoding/json"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Kind is a kind of event. It is the key of a partition of system.local, whose
// map truncated_at has the values by table. Clients see only the first. Other nodes read all, and earlier versions
// ignore the rest.
type Kind string

// The kinds. Times are milliseconds in the last eight bytes of the value. They are by the counter of the node that has noted them,
// so they are in order with the writes that this node keeps.
const (
	Truncated Kind = "local" // when this node has truncated the table
	// A TRUNCATE has one Moment on all nodes, that of its coordinator. The zero id has the node's first start.
	TruncationBegun     Kind = "truncation begun"
	TruncationCompleted Kind = "truncation completed"
	Dropped             Kind = "dropped"         // its value begins with the epoch of a drop, and 1 if that is exact
	Imported            Kind = "imported"        // when the table last took SSTables from an operator
	ImportSorted        Kind = "import sorted"   // the last of those times for which it has removed the rows of other nodes
	ImportRepaired      Kind = "import repaired" // and the last one after which it has repaired a table with views
	firstSchema         Kind = "first schema"    // the zero id has the schema's epoch at the node's first start, in the place of a time
	ForeignTaken        Kind = "foreign taken"   // when helenus import took some SSTables; the id is a hash of them and their table
	// The zero id has when the node joined without data, and when it had fetched the ballots of all other nodes afterwards.
	JoinedBare     Kind = "joined bare"
	BallotsFetched Kind = "ballots fetched"
	repaired       Kind = "repaired" // []upkeep.Repaired as JSON
)

// Drop says that a table has left the schema. A restore makes it again with the same id, and the new table must get
// nothing of the old one.
type Drop struct {
	Table schema.UUID
	// Epoch is that of the first schema that this node saw without the table. Exact says that it is the DROP's own.
	Epoch, Generation uint64
	Exact             bool
}

// Moment places a TRUNCATE or a node's first start in the history of the cluster. Nodes join only with a new epoch, so all
// nodes have seen the earlier TRUNCATEs of the same epoch, and the coordinator of the next one takes a higher Millis.
type Moment struct {
	// Generation and Epoch are those of the metadata. Epoch is 0 in the records of earlier versions.
	Generation uint32
	Epoch      uint64
	Millis     int64
}

// compareEpochs returns 0 also if one of the moments has no epoch.
func (m Moment) compareEpochs(other Moment) int {
	if m.Epoch == 0 || other.Epoch == 0 {
		return 0
	}
	return cmp.Or(cmp.Compare(m.Generation, other.Generation), cmp.Compare(m.Epoch, other.Epoch))
}

// after reports whether a TRUNCATE came after another one. The steps of an earlier version's TRUNCATE may differ in their epochs.
func (m Moment) after(other Moment) bool {
	return m.Millis != other.Millis && cmp.Or(m.compareEpochs(other), cmp.Compare(m.Millis, other.Millis)) > 0
}

// includes reports whether a TRUNCATE came after a node's first start.
func (m Moment) includes(firstStart Moment) bool {
	if m.Epoch == 0 || firstStart.Epoch == 0 {
		return m.Millis > firstStart.Millis
	}
	return m.compareEpochs(firstStart) >= 0
}

func (m Moment) value() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, m.Generation), m.Epoch), uint64(m.Millis))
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

// Moment returns that of the kinds TruncationBegun and TruncationCompleted, or the zero value.
func (f Records) Moment(kind Kind, table schema.UUID) Moment {
	b := []byte(f[kind].At(table))
	if len(b) < len(timeValue(0)) {
		return Moment{}
	}
	return Moment{binary.BigEndian.Uint32(b), binary.BigEndian.Uint64(b[4:]), f.Millis(kind, table)}
}

// EmptiedAt returns when a table was last truncated or dropped; 0 for never.
func (f Records) EmptiedAt(table schema.UUID) int64 {
	return max(f.Millis(Truncated, table), f.Millis(Dropped, table))
}

// Drop returns the last drop of a table. Its epoch is 0 if none is known.
func (f Records) Drop(table schema.UUID) Drop {
	d := Drop{Table: table}
	if b := []byte(f[Dropped].At(table)); len(b) > 8 {
		d.Epoch, d.Exact = binary.BigEndian.Uint64(b), b[8] == 1
	}
	return d
}

func (f Records) repairs(table schema.UUID) (list []autorepair.Repaired) {
	if json.Unmarshal([]byte(f[repaired].At(table)), &list) != nil {
		return nil
	}
	return list
}

func (f Records) add(kind Kind, r *row.Row, column schema.ColumnID, now int64) {
	for _, c := range r.CellsOf(column) {
		if len(c.Path) == len(schema.UUID{}) && c.IsLive(now) {
			f[kind] = f[kind].With(schema.UUID(c.Path), string(c.Value))
		}
	}
}

// timeValue is a value of system.local.truncated_at: a commit log position, which means nothing to clients, and a time.
func timeValue(millis int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 12, 20), uint64(millis))
}
