package transaction

import (
	"bytes"
	"cmp"
	"context"
	"hash/crc32"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This type keeps a voter's Paxos state in the table system.paxos. The state is therefore streamed, repaired and recovered like the state
// of conditional writes. Each partition gets a row of its own, beside the row that conditional writes use. One cell of the row holds the
// state. Another cell holds the partition's expiry time, against which the partition's TTLs are checked.
type store struct {
	*Options
	table *schema.Table
	// These are columns of system.paxos. The column "cell" holds the state, and timeCell holds the expiry time. The column "legacy" is set
	// only in the rows of conditional writes.
	cell, timeCell, legacy schema.ColumnID
	// This flag is set if system.paxos may hold Paxos state of transactions. While the flag is false, a cluster of one node neither reads
	// nor stores such state.
	used    atomic.Bool
	horizon atomic.Pointer[horizon]
	// locks keep the state and the rows of a partition from changing while a step reads both. A lock is held until the step's change is
	// synced, so that nobody relies on a vote that a power cut could take back.
	locks   [lockCount]longlock.Disk
	intents intents

	raising longlock.Disk // orders the changes of horizon
}

// horizon lets voters drop old states. It holds two ballot times, in microseconds, that only go up. Over is never above Bar.
type horizon struct {
	// Bar is the latest ballot time that the voter refuses in all partitions.
	Bar int64
	// Over is a ballot time. All transactions of the cluster with a ballot up to that time are over. In messages between nodes, the field
	// is named Settled.
	Over int64 `json:"Settled"` // the name on the wire
}

// horizonPartition is a pseudo-partition that belongs to no table. Its Paxos state is used to store the voter's horizon: horizon.Bar as
// the promised ballot, and horizon.Over as the accepted ballot.
var horizonPartition = partition{key: "horizon"}

func newStore(o *Options) *store {
	s := &store{Options: o, table: o.Table(schema.TableID("system", "paxos"))}
	s.cell, s.legacy = s.table.ByName["proposal"].ID, s.table.ByName["in_progress_ballot"].ID
	s.timeCell = s.table.ByName["most_recent_commit"].ID // earlier versions ignore it in these rows
	s.horizon.Store(&horizon{})
	if s.used.Store(o.Engine.Holds(s.table.ID)); s.used.Load() {
		// If the row that stores the voter's horizon is damaged, the node starts without a horizon. It later fetches the Paxos state of
		// the other nodes, and takes over their horizon with it (see Meet).
		if h, err := s.read(horizonPartition); err == nil {
			s.horizon.Store(&horizon{Bar: h.promised.Time, Over: h.accepted.Time})
		}
	}
	return s
}

// rowID converts a table's id into the clustering value under which system.paxos stores the table's transaction state. The conversion is
// its own inverse.
func rowID(id schema.UUID) schema.UUID {
	for i := 8; i < len(id); i++ {
		id[i] ^= 0xff
	}
	return id
}

// lock locks some partitions.
func (s *store) lock(partitions []partition) (unlock func()) {
	stripes := sliceutil.Map(partitions, partition.stripe)
	slices.Sort(stripes)
	stripes = slices.Compact(stripes)
	for _, i := range stripes {
		s.locks[i].Lock()
	}
	return func() {
		for _, i := range stripes {
			s.locks[i].Unlock()
		}
	}
}

// This method waits until every goroutine that held one of s.locks at the time of the call has released that lock.
func (s *store) pass() {
	for i := range s.locks {
		func() {
			s.locks[i].Lock()
			defer s.locks[i].Unlock()
		}()
	}
}

// entry is a locked partition with its state.
type entry struct {
	partition
	state
	// expiryTime is the latest time that any transaction has used to check the partition's TTLs, in Unix seconds. It never goes back, for
	// the reason that expiry.go gives.
	expiryTime int64
	version    int64 // the timestamp of its row
}

// load returns the states of locked partitions.
func (s *store) load(partitions []partition) ([]entry, error) {
	entries := make([]entry, len(partitions))
	for i, p := range partitions {
		e, err := s.read(p)
		if err != nil {
			return nil, err
		}
		e.expire(s.horizon.Load().Over)
		e.dropTruncated(s.TruncatedAt(p.table))
		e.expiryTime = max(e.expiryTime, s.leastExpiryTime())
		entries[i] = e
	}
	return entries, nil
}

// dropTruncated removes the writes from a stored proposal that is older than the last truncation of its table. The proposal itself stays,
// because the transaction may still be committed in its other partitions.
func (s *state) dropTruncated(atMillis int64) {
	if s.intent != nil && s.intentSince/1000 <= atMillis {
		s.intent.change = nil
	}
}

func (s *store) read(p partition) (e entry, err error) {
	e.partition = p
	id := rowID(p.table)
	at := row.Bound{Values: [][]byte{id[:]}, Inclusive: true}
	it, err := s.Engine.Read(context.Background(), &request.Read{
		Table: s.table, Keys: [][]byte{[]byte(p.key)}, Slices: []row.Slice{{Start: at, End: at}}, Now: s.Now().Unix(),
	})
	if err != nil {
		return e, err
	}
	defer it.Close()
	if it.NextPartition() {
		r := it.NextRow()
		if c := s.cellOf(r); c != nil {
			e.version, e.expiryTime = c.Timestamp, s.expiryTimeOf(r)
			e.state, err = decodeState(bytes.Clone(c.Value))
		}
	}
	return e, cmp.Or(it.Err(), err)
}

// cellOf returns the cell that holds a state. It returns nil if the row is nil, or belongs to a conditional write.
func (s *store) cellOf(r *row.Row) *row.Cell {
	if r == nil || r.Cell(s.legacy) != nil || len(r.Clustering[0]) != len(schema.UUID{}) {
		return nil
	}
	return r.Cell(s.cell)
}

// expiryTimeOf returns the expiry time in the row of a state, or 0 if an earlier version has written the row.
func (s *store) expiryTimeOf(r *row.Row) int64 {
	if c := r.Cell(s.timeCell); c != nil {
		return decodeInt(c.Value)
	}
	return 0
}

// leastExpiryTime returns the time against which TTLs are checked in a partition whose Paxos state was dropped by a compaction. The result
// is horizon.Over or the node's clock, whichever is earlier. The clock matters if all clocks were ahead for a while. horizon.Over then
// lies in the future, and would make rows expire early in all partitions.
func (s *store) leastExpiryTime() int64 { return min(s.horizon.Load().Over/1e6, s.Now().Unix()) }

// appendRows appends the mutations that store some states.
func (s *store) appendRows(ms []request.Mutation, entries []entry) []request.Mutation {
	for i := range entries {
		e := &entries[i]
		key, id := []byte(e.key), rowID(e.table)
		var b request.Builder
		b.Reset(s.table, key, s.Token(key))
		b.Row([][]byte{id[:]})
		version := max(e.version+1, s.Count())
		b.Cell(row.Cell{Column: s.timeCell, Value: appendInt(nil, e.expiryTime), Timestamp: version, Local: row.NoLocal})
		b.Cell(row.Cell{Column: s.cell, Value: appendState(make([]byte, 0, 256), &e.state), Timestamp: version, Local: row.NoLocal})
		ms = append(ms, b.Mutation())
	}
	return ms
}

// save stores some states together with the writes ms, as one record of the commit log. It does not wait for a sync.
func (s *store) save(entries []entry, ms []request.Mutation) error {
	s.used.Store(true)
	if _, err := s.Apply(s.appendRows(ms, entries)); err != nil {
		return err
	}
	s.intents.note(entries, s.Clock.Now())
	return nil
}

// saveSynced is like save, but returns only when the record would survive a power cut.
func (s *store) saveSynced(entries []entry, ms []request.Mutation) error {
	if err := s.save(entries, ms); err != nil {
		return err
	}
	return s.Engine.Sync()
}

// raise advances the voter's horizon. The horizon says which ballots the voter refuses as too old, and which Paxos state it may forget.
// The new values take effect only after they are synced to disk.
func (s *store) raise(to horizon) error {
	s.raising.Lock()
	defer s.raising.Unlock()
	old := *s.horizon.Load()
	h := horizon{Bar: max(old.Bar, to.Bar, to.Over), Over: max(old.Over, to.Over)}
	if h == old {
		return nil
	}
	// The error is ignored. If the stored row is damaged, its timestamp is unknown, and the new row takes its timestamp from the node's
	// counter alone.
	stored, _ := s.read(horizonPartition)
	e := entry{partition: horizonPartition, version: stored.version}
	e.promised.Time, e.accepted.Time = h.Bar, h.Over
	if err := s.saveSynced([]entry{e}, nil); err != nil {
		return err
	}
	s.horizon.Store(&h)
	return nil
}

// Obsolete tells a compaction about a row of system.paxos. The result isState says whether the row holds the Paxos state of transactions.
// The result "obsolete" says whether the row may be dropped. That is so if everything in the row is older than the horizon, because all
// transactions of that age are over.
func (s *store) Obsolete(x *row.Row) (isState, obsolete bool) {
	c := s.cellOf(x)
	if c == nil {
		return false, false
	}
	st, err := decodeState(c.Value)
	overUpTo := s.horizon.Load().Over
	recent := len(st.rescued) > 0 && st.rescued[len(st.rescued)-1].Time > overUpTo || s.expiryTimeOf(x) > s.leastExpiryTime()
	return true, err == nil && rowID(schema.UUID(x.Clustering[0])) != horizonPartition.table && st.promised.Time <= overUpTo && !recent
}

const lockCount = 1024

// stripe returns the number of a partition's lock.
func (p partition) stripe() uint32 {
	return (crc32.ChecksumIEEE([]byte(p.key)) + uint32(p.table[3])) % lockCount
}
