package repairpart

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// The states of a repair, which its coordinator sends to the replicas in a Note. Source: ConsistentSession.State.
const (
	preparing int32 = 0
	Syncing   int32 = 3
	finalized int32 = 4
	abandoned int32 = 5
	// The state "beginning" opens a scheduled repair. The replica answers with the lowest write timestamp that it has received since the
	// previous repair (see the type "baselines"). Cassandra has no such state.
	beginning int32 = 100
	// The state "opening" opens any other repair. The replica answers with the result of openRepair as JSON.
	opening int32 = 101
)

// pendingFor is how long a replica waits for the end of an incremental repair. The limit is needed because the repair's coordinator may
// have died.
const pendingFor = 24 * time.Hour

// Note is the message that a repair's coordinator sends to a replica to report the repair's state. The message covers only ranges
// whose replicas all take part in the repair.
type Note struct {
	ID           schema.UUID      `json:"id"`
	State        int32            `json:"state"`
	Tables       []schema.UUID    `json:"tables"`
	Ranges       []token.Range    `json:"ranges"`
	Begun        time.Time        `json:"begun"`
	Participants []netip.AddrPort `json:"participants"` // the coordinator first
	// Took is how long the repair has run so far, measured on the coordinator's monotonic clock.
	Took time.Duration `json:"took,omitempty"`
	// Changed lists the tables in which a scheduled repair has compared only the recent changes.
	Changed []schema.UUID `json:"changed,omitempty"`

	// The field "prepared" is the time at which this replica flushed its memtables for an incremental repair. It comes from the replica's
	// monotonic clock.
	prepared time.Time
}

// AskToSync makes the node x sync its data to disk, as the end of a repair does.
func (rs *Service) AskToSync(ctx context.Context, x *ring.Node, timeout time.Duration) error {
	body, _ := json.Marshal(&Note{State: Syncing, Participants: []netip.AddrPort{rs.opts.Self.Internode}}) // it has nothing that could fail
	_, err := internode.Call(ctx, rs.opts.Net, x, messaging.Message{Verb: messaging.RepairNote, Body: body, Timeout: timeout})
	return err
}

// ServeRepairNote handles messaging.RepairNote.
func (rs *Service) ServeRepairNote(q *messaging.Request, reply func([]byte, error)) {
	note := new(Note)
	if reply == nil {
		return
	}
	if json.Unmarshal(q.Body, note) != nil || len(note.Participants) == 0 {
		reply(nil, errors.New("the note of a repair cannot be read"))
		return
	}
	rs.opts.Cluster.AwaitEpoch(q.Epoch, q.Deadline, func() {
		rs.opts.Life.Spawn(func() {
			switch note.State {
			case beginning:
				reply(rs.beginRound(rs.opts.Life, note))
			case opening:
				reply(json.Marshal(rs.openRepair(note)))
			default:
				reply(nil, rs.TakeRepairNote(rs.opts.Life, note))
			}
		})
	})
}

// TakeRepairNote does what a replica must do when a repair prepares, syncs or ends.
func (rs *Service) TakeRepairNote(ctx context.Context, note *Note) (err error) {
	if note.State == Syncing {
		rs.opts.Ballots.FetchBallots(ctx)
		return errors.Join(rs.opts.Engine.Sync(), rs.opts.Engine.CheckFiles(note.Tables...))
	}
	if note.State == preparing {
		if err := localdata.UnlessDropped(rs.opts.Engine.Flush(ctx, note.Tables...)); err != nil {
			return err
		}
		note.prepared = time.Now()
		rs.repairs.pending.Store(note.ID, note)
		return nil
	}
	pending, incremental := rs.repairs.pending.LoadAndDelete(note.ID)
	if note.State != finalized {
		return nil
	}
	// Take the repair's start time from the clock that is furthest behind in the cluster. Otherwise a tombstone that some node creates
	// during or after the repair could look older than the repair, and count as repaired.
	lowest, _ := rs.opts.Clock.Lowest()
	if begun := lowest.Add(-note.Took); begun.Before(note.Begun) {
		note.Begun = begun
	}
	ranges, grace := token.Union(rs.opts.Partitioner, note.Ranges...), int32(usualGrace)
	for _, id := range note.Tables {
		t := rs.opts.Cluster.Schema().ByID.At(id)
		if t == nil {
			continue
		}
		done := autorepair.Repaired{Ranges: ranges, At: note.Begun}
		// Store the repair in system.local first, and only then add it to the ledger, the in-memory record of repairs. A repair in the
		// ledger lets compactions purge tombstones. That must not happen if the repair could not be stored.
		if err := rs.opts.Events.NoteRepairs(id, done); err != nil {
			return err
		}
		rs.opts.Retention.ledger.Record(id, done)
		err = errors.Join(err, rs.opts.Retention.ledger.Pins.Finish(id, note.ID, ranges, rs.opts.Retention.Shared(t)))
		full := note.Begun
		if slices.Contains(note.Changed, id) {
			full = time.Time{}
		}
		rs.opts.Engine.Arrivals().Finish(id, note.ID, full)
		grace = min(grace, cmp.Or(t.Options.GCGraceSeconds, usualGrace))
		if incremental {
			err = errors.Join(err, localdata.UnlessDropped(rs.opts.Engine.MarkRepaired(ctx, id, ranges, pending.(*Note).prepared)))
		} else {
			err = errors.Join(err, localdata.UnlessDropped(rs.markCovered(ctx, t)))
		}
	}
	return errors.Join(err, rs.keepRepaired(note, 2*grace))
}

// markCovered marks SSTables as repaired if full repairs have covered all their data. It does so only in a table that already has repaired
// SSTables.
//
// The step matters when an operator stops running incremental repairs. Repaired and unrepaired SSTables are compacted separately, so new
// tombstones would never be compacted with the repaired data that they hide.
func (rs *Service) markCovered(ctx context.Context, t *schema.Table) error {
	split, p := false, rs.opts.Cluster.State().Placements.Of(t.Keyspace)
	if err := rs.opts.Store.EachLive(t, func(f *table.File) { split = split || f.RepairedAt() != 0 }); err != nil || !split || p == nil {
		return err
	}
	ranges := rs.opts.Retention.ledger.Shared(p)
	oldest, _ := rs.opts.Retention.ledger.Times(t.ID, ranges)
	return rs.opts.Engine.MarkRepaired(ctx, t.ID, ranges, rs.monotonic(oldest).Add(-autorepair.Slack(t)))
}

// This method converts a past time from the node's trusted clock to the monotonic clock.
func (rs *Service) monotonic(at time.Time) time.Time {
	now := time.Now()
	off := now.Sub(rs.opts.Clock.Trusted()).Round(time.Second)
	return now.Add(min(at.Add(off).Sub(now), 0))
}

// LowerRepairs corrects repair records whose time lies in the future, according to the slowest clock in the cluster. Such a record would
// make tombstones look repaired although they were written after the repair. Compactions could then purge them too early.
func (rs *Service) LowerRepairs() {
	lowest, known := rs.opts.Clock.Lowest()
	if !known {
		return
	}
	var err error
	// A difference of up to a second is ignored, because the peers' clocks cannot be measured more exactly.
	if _, by := rs.opts.Retention.ledger.Lower(lowest); by > time.Second {
		err = rs.eachRepaired(func(key []byte, r autorepair.Repaired, _ []schema.UUID) error {
			if !r.At.After(lowest) {
				return nil
			}
			var b request.Builder
			b.Reset(rs.opts.Cluster.Schema().Table("system", "repairs"), key, rs.opts.Partitioner.Token(key))
			b.DeletePartition(row.Deletion{Timestamp: math.MaxInt64, Local: lowest.Unix()})
			_, err := rs.opts.Engine.Apply([]request.Mutation{b.Mutation()})
			return err
		})
	}
	if err = errors.Join(err, rs.opts.Events.LowerRepairs(rs.opts.Clock.Latest())); err != nil {
		rs.opts.Log.Warn("Cannot correct the record of a repair that a wrong clock has made", slog.Any("reason", err))
	}
}

// keepRepaired writes a successful repair to system.repairs for ttl seconds.
func (rs *Service) keepRepaired(note *Note, ttl int32) error {
	var tables, ranges [][]byte
	var nodes []netip.Addr
	var names []string
	tables = sliceutil.Append(tables, note.Tables, func(id schema.UUID) []byte { return id[:] })
	ranges = sliceutil.Append(ranges, note.Ranges, func(r token.Range) []byte { return rs.appendRange(nil, r) })
	for _, a := range note.Participants {
		nodes, names = append(nodes, a.Addr()), append(names, a.String())
	}
	m := rs.rowOf(rs.opts.Cluster.Schema().Table("system", "repairs"), [][]byte{note.ID[:]}, nil, map[string]any{
		"started_at": note.Begun, "repaired_at": note.Begun, "last_update": rs.opts.Clock.Wall(), "state": finalized, "coordinator": nodes[0],
		"coordinator_port": int32(note.Participants[0].Port()), "participants": nodes, "participants_wp": names, "cfids": tables, "ranges": ranges,
	}, ttl)
	_, err := rs.opts.Engine.Apply([]request.Mutation{m})
	return err
}

// loadRepaired reads system.repairs into the ledger, the in-memory record of when each range was last repaired.
func (rs *Service) loadRepaired() error {
	return rs.eachRepaired(func(_ []byte, r autorepair.Repaired, tables []schema.UUID) error {
		for _, id := range tables {
			// Older versions stored their repairs only in system.repairs, so each repair is also added to the node's log of table events
			// here.
			rs.opts.Events.Recall(id, r)
			rs.opts.Retention.ledger.Record(id, r)
		}
		return nil
	})
}

// eachRepaired calls f for each row of system.repairs.
func (rs *Service) eachRepaired(f func(key []byte, r autorepair.Repaired, tables []schema.UUID) error) error {
	t := rs.opts.Cluster.Schema().Table("system", "repairs")
	now := rs.opts.Clock.Earliest().Unix()
	open := request.KeyBound{Open: true}
	it, err := rs.opts.Engine.Read(rs.opts.Life, &request.Read{Table: t, Range: request.KeyRange{Start: open, End: open}, Now: now, ForRepair: true})
	if err != nil {
		return err
	}
	it = row.LiveFilter(it, t, now)
	defer it.Close()
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			at := x.CellsOf(t.ByName["repaired_at"].ID)
			if len(at) == 0 || len(at[0].Value) != 8 {
				continue
			}
			r := autorepair.Repaired{At: time.UnixMilli(int64(binary.BigEndian.Uint64(at[0].Value)))}
			for _, c := range x.CellsOf(t.ByName["ranges"].ID) {
				if one, ok := rs.decodeRange(c.Path); ok {
					r.Ranges = append(r.Ranges, one)
				}
			}
			r.Ranges = token.Union(rs.opts.Partitioner, r.Ranges...)
			var tables []schema.UUID
			for _, id := range x.CellsOf(t.ByName["cfids"].ID) {
				if len(id.Path) == len(schema.UUID{}) {
					tables = append(tables, schema.UUID(id.Path))
				}
			}
			if err := f(it.Key(), r, tables); err != nil {
				return err
			}
		}
	}
	return it.Err()
}

// notify sends the state of the repair to the replicas of the given sessions. It skips each session in which only some of the replicas
// take part.
func (c *repairCommand) notify(ctx context.Context, sessions []*repairSession, state int32) error {
	_, err := c.ask(ctx, sessions, state)
	return err
}

// This method sends the state of the repair to the replicas of the given sessions, and returns their replies in any order. It skips each
// session in which only some of the replicas take part.
func (c *repairCommand) ask(ctx context.Context, sessions []*repairSession, state int32) (replies [][]byte, err error) {
	note := Note{ID: c.id, State: state, Begun: c.begun, Took: time.Since(c.started), Changed: slices.Collect(maps.Keys(c.since))}
	note.Tables = sliceutil.Append(note.Tables, c.tables, func(t *schema.Table) schema.UUID { return t.ID })
	ranges, hosts := map[netip.AddrPort][]token.Range{}, map[netip.AddrPort]schema.UUID{}
	for _, s := range sessions {
		if s.partial {
			continue
		}
		for _, x := range slices.Insert(slices.Clone(s.nodes), 0, c.rs.opts.Self) {
			if ranges[x.Internode] == nil {
				note.Participants = append(note.Participants, x.Internode)
			}
			ranges[x.Internode], hosts[x.Internode] = append(ranges[x.Internode], s.ranges...), x.ID
		}
	}
	type answer struct {
		body []byte
		err  error
	}
	answers := make(chan answer, len(ranges))
	for _, to := range note.Participants {
		note.Ranges = ranges[to]
		body, _ := json.Marshal(&note) // it has nothing that could fail
		c.rs.opts.Net.Call(to, messaging.Message{Verb: messaging.RepairNote, To: hosts[to], Body: body, Timeout: time.Hour}, func(b []byte, err error) {
			answers <- answer{slices.Clone(b), err}
		})
	}
	for range ranges {
		select {
		case one := <-answers:
			replies, err = append(replies, one.body), errors.Join(err, one.err)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return replies, err
}

// conclude reports the outcome of the repair to the replicas. The parameter "before" is an earlier state of the cluster. A session does not
// count if its ranges have moved since that state, because a new replica may have copied a range before the range was repaired. The
// parameter "failure" is the error of the comparison, and the result is the error of the whole repair.
func (c *repairCommand) conclude(ctx context.Context, sessions []*repairSession, before *ringview.State, failure error) error {
	// First, all replicas sync to disk the tombstones that the repair has copied. No replica may purge a tombstone before all replicas
	// have that tombstone on disk.
	if failure == nil {
		failure = c.notify(ctx, sessions, Syncing)
	}
	var valid, void []*repairSession
	for _, s := range sessions {
		if failure == nil && !c.rs.opts.Cluster.RangesMovedSince(before, c.ks, token.Union(c.rs.opts.Partitioner, s.ranges...)) {
			valid = append(valid, s)
		} else {
			void = append(void, s)
		}
	}
	if failure == nil && void != nil && c.run.scheduled {
		failure = errors.New("the ring has changed during the repair")
	}
	if err := errors.Join(c.notify(ctx, valid, finalized), c.notify(ctx, void, abandoned)); err != nil && ctx.Err() == nil && failure == nil {
		c.rs.opts.Log.Warn("A replica has not recorded a repair, so it keeps its tombstones until the next one", slog.Any("reason", err))
	}
	return failure
}

// RepairSummary implements admin.Repairer.
func (rs *Service) RepairSummary(tables []*schema.Table) ([]operations.RepairSummary, error) {
	out := []operations.RepairSummary{}
	for _, t := range tables {
		p := rs.opts.Cluster.State().Placements.Of(t.Keyspace)
		if p == nil || p.Strategy.Kind == ring.Local {
			continue
		}
		oldest, newest := rs.opts.Retention.ledger.Times(t.ID, rs.opts.Retention.ledger.Shared(p))
		s := operations.RepairSummary{Keyspace: t.Keyspace, Table: t.Name, Oldest: max(oldest.UnixMilli(), 0), Newest: max(newest.UnixMilli(), 0)}
		var prepared time.Time
		for id, x := range rs.repairs.pending.Range {
			if note := x.(*Note); time.Since(note.prepared) > pendingFor {
				rs.repairs.pending.Delete(id)
			} else if slices.Contains(note.Tables, t.ID) {
				s.Sessions, prepared = s.Sessions+1, slices.MaxFunc([]time.Time{prepared, note.prepared}, time.Time.Compare)
			}
		}
		err := rs.opts.Store.EachLive(t, func(f *table.File) {
			if f.UnrepairedAt(prepared) {
				s.PendingBytes, s.PendingSSTables = s.PendingBytes+f.Size(), s.PendingSSTables+1
			}
		})
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

// appendRange appends a token range in the format of system.repairs: the start token and the end token, each preceded by its length.
// Source: LocalSessions.serializeRange.
func (rs *Service) appendRange(dst []byte, r token.Range) []byte {
	for _, t := range []token.Token{r.Start, r.End} {
		b := rs.opts.Partitioner.Append(nil, t)
		dst = append(binary.BigEndian.AppendUint32(dst, uint32(len(b))), b...)
	}
	return dst
}

func (rs *Service) decodeRange(b []byte) (r token.Range, ok bool) {
	for _, t := range []*token.Token{&r.Start, &r.End} {
		if len(b) < 4 || uint64(len(b)-4) < uint64(binary.BigEndian.Uint32(b)) {
			return r, false
		}
		size := int(binary.BigEndian.Uint32(b))
		if *t, ok = rs.opts.Partitioner.Decode(b[4 : 4+size]); !ok {
			return r, false
		}
		b = b[4+size:]
	}
	return r, len(b) == 0
}
