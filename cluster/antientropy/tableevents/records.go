package tableevents

import (
	"cmp"
	"encoding/binary"
	"maps"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/storage/row"
)

// Kind is a kind of table event. Each kind is the key of one partition of system.local, whose map column truncated_at holds the values by
// table id. Clients see only the partition of the kind Truncated. Other nodes read all partitions, but older versions ignore the other
// kinds.
type Kind string

// These are the kinds of table events. The last eight bytes of a record's value hold a time in milliseconds. The time comes from the
// monotonic counter of the node that recorded the event (see package clock). That node's hints and batches get their times from the same
// counter, so the times can be compared.
const (
	// Truncated is the time at which this node last truncated the table.
	Truncated Kind = "local"
	// TruncationBegun and TruncationCompleted hold the Moment of a TRUNCATE. The coordinator of the TRUNCATE chooses that Moment, so it is
	// the same on all nodes. The TruncationBegun record with the zero table id is special: it holds the Moment of this node's first start.
	TruncationBegun     Kind = "truncation begun"
	TruncationCompleted Kind = "truncation completed"
	// Dropped is the time of a drop. Its value begins with the drop's epoch, followed by the byte 1 if that epoch is exact.
	Dropped Kind = "dropped"
	// Imported is the time at which an operator last imported SSTables into the table.
	Imported Kind = "imported"
	// ImportSorted is the time of the latest import that has been cleaned up. The cleanup removes the imported rows that belong to other
	// nodes.
	ImportSorted Kind = "import sorted"
	// ImportRepaired is the time of the latest import that this node has followed up with a repair. Only tables with views get that
	// repair.
	ImportRepaired Kind = "import repaired"
	// changeBegun is the time of the last call of Log.BeginChange for a table. changeEnded is that of the latest call whose change has ended.
	changeBegun Kind = "change begun"
	changeEnded Kind = "change ended"
	// ViewSuspected is the time at which rows of a materialized view or of its table last came or went outside of writes.
	ViewSuspected Kind = "view suspected"
	// ViewDoubted is the time at which this node last wrote an update that may have left a view wrong.
	ViewDoubted Kind = "view doubted"
	// ViewChecked is the time of the last comparison that ended a check of a view. ViewAgreed is that of the last one without a difference.
	ViewChecked Kind = "view checked"
	ViewAgreed  Kind = "view agreed"
	// ViewDiffered is the time at which the last rebuild of a view began. ViewRebuilt is when this node last discarded the view's old data.
	ViewDiffered Kind = "view differed"
	ViewRebuilt  Kind = "view rebuilt"
	// firstSchema holds the schema's epoch at this node's first start, in the place where other kinds have a time. The record has the zero
	// table id.
	firstSchema Kind = "first schema"
	// ForeignTaken is the time at which the command "helenus import" imported a set of SSTables. In place of a table id, the record has a
	// hash of the SSTables and their table.
	ForeignTaken Kind = "foreign taken"
	// JoinedBare is the time at which this node joined the ring without data. BallotsFetched is the time at which the node then finished
	// fetching the Paxos ballots of all other nodes. Both records have the zero table id.
	JoinedBare     Kind = "joined bare"
	BallotsFetched Kind = "ballots fetched"
	// ballotBound holds a ballot time in microseconds (see Log.SetBallotBound). The record has the zero table id.
	ballotBound Kind = "ballot bound"
	// forgottenBallots holds a ballot time in microseconds (see Log.ForgottenBallots). The record has the zero table id.
	forgottenBallots Kind = "forgotten ballots"
	// recoveredBallots holds a ballot time in microseconds (see Log.NoteRecovered). The record has the zero table id.
	recoveredBallots Kind = "recovered ballots"
	// purgeMark holds a write timestamp in place of a time (see Records.PurgeMark).
	purgeMark Kind = "purge mark"
	// olderPeer says by its presence that another node may have purged tombstones without a mark. The record has the zero table id.
	olderPeer Kind = "older peer"
	// restored says by its presence that an operator may have replaced the table's files since its last repair.
	restored Kind = "restored"
	// forked holds the JSON of an archive.Fork: a restore has returned the node to a point in time. The record has the zero table id.
	forked Kind = "forked"
	// repaired is the kind that holds a table's repairs, as the JSON of a []autorepair.Repaired.
	repaired Kind = "repaired"
	// pinned is the kind that says which tombstones of a table wait for a further repair, as the JSON of a []autorepair.Pin.
	pinned Kind = "pinned"
)

// Drop records that a table was removed from the schema. A restore can create a table with the same id again, and the new table must get
// none of the old table's data.
type Drop struct {
	Table schema.UUID
	// Epoch identifies the first schema version in which this node saw that the table was gone. Exact is set if that is the version that
	// the DROP itself created.
	Epoch, Generation uint64
	Exact             bool
}

// Moment places a TRUNCATE, or a node's first start, in the history of the cluster. Moments are ordered by generation, then by epoch, and
// then by Millis.
//
// Within one epoch, Millis gives the right order whatever the clocks say. No node joins during an epoch, so the coordinator of a TRUNCATE
// has seen all earlier TRUNCATEs of that epoch, and chooses a higher Millis.
type Moment struct {
	// Generation and Epoch identify the state of the metadata. Epoch is 0 in records that older versions wrote.
	Generation uint32
	Epoch      uint64
	Millis     int64
}

// compareEpochs compares two moments by generation and epoch. It also returns 0 if either moment has no epoch.
func (m Moment) compareEpochs(other Moment) int {
	if m.Epoch == 0 || other.Epoch == 0 {
		return 0
	}
	return cmp.Or(cmp.Compare(m.Generation, other.Generation), cmp.Compare(m.Epoch, other.Epoch))
}

// This method reports whether the TRUNCATE at m is later than the TRUNCATE at "other". Moments with equal Millis count as the same
// TRUNCATE, because older versions may record different epochs for the steps of one TRUNCATE.
func (m Moment) after(other Moment) bool {
	return m.Millis != other.Millis && cmp.Or(m.compareEpochs(other), cmp.Compare(m.Millis, other.Millis)) > 0
}

// This method reports whether the TRUNCATE at m came after a node's first start. If so, the node should have taken part in the TRUNCATE.
func (m Moment) includes(firstStart Moment) bool {
	if m.Epoch == 0 || firstStart.Epoch == 0 {
		return m.Millis > firstStart.Millis
	}
	return m.compareEpochs(firstStart) >= 0
}

func (m Moment) value() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(nil, m.Generation), m.Epoch), uint64(m.Millis))
}

// Records holds the encoded table events of one node, by kind and table id.
type Records map[Kind]immutable.Map[schema.UUID, string]

// Millis returns the time of a table's last event of a kind, in milliseconds, or 0 if there is none.
func (f Records) Millis(kind Kind, table schema.UUID) int64 {
	return millisOf([]byte(f[kind].At(table)))
}

// millisOf returns the time at the end of a record's value, or 0.
func millisOf(b []byte) int64 {
	if len(b) >= 8 {
		return int64(binary.BigEndian.Uint64(b[len(b)-8:]))
	}
	return 0
}

// Moment returns the Moment that is recorded for a table, or the zero value if there is none. The kind must be TruncationBegun or
// TruncationCompleted.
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

func (f Records) add(kind Kind, r *row.Row, column schema.ColumnID, now int64) {
	values := maps.Collect(f[kind].All())
	for _, c := range r.CellsOf(column) {
		if len(c.Path) == len(schema.UUID{}) && c.IsLive(now) {
			values[schema.UUID(c.Path)] = string(c.Value)
		}
	}
	f[kind] = immutable.Of(values)
}

// timeValue encodes a time as a value of system.local.truncated_at. The value begins with a commit log position, which is left zero
// because it means nothing to clients.
func timeValue(millis int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 12, 20), uint64(millis))
}
