package transaction

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// runAlone runs a transaction in a cluster of one node, which needs no ballots. The method locks the partitions, reads them, and writes
// one record to the commit log. If the transaction needs ballots after all, or has to wait, runAlone does nothing and returns false.
func (v *Voter) runAlone(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, partitions []partition, cl cql.Consistency) (ran bool, err error) {
	if len(partitions) == 0 {
		_, err := t.Decide(nil, v.Micros())
		return true, err
	}
	if table := v.Table(partitions[0].table); table == nil || !v.isAlone(table) {
		return false, nil
	}
	if ran, err = v.runLocked(ctx, c, t, partitions, cl); !ran || err != nil {
		return ran, err
	}
	// The partitions are unlocked by now, so that their transactions share a sync. One that has only read waits for what it has seen.
	if len(t.Writes) == 0 {
		return true, c.AwaitSyncOfRead(v.pending.of(partitions), cl)
	}
	return true, c.AwaitSync(v.pending.of(partitions), cl, cql.WriteCAS)
}

// runLocked is the part of runAlone that needs the locks of the partitions.
func (v *Voter) runLocked(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, partitions []partition, cl cql.Consistency) (ran bool, err error) {
	// A node that joins waits for these locks before it copies data (see Meet), so it never copies half of a transaction.
	defer v.lock(partitions)()
	for _, p := range partitions {
		table, err := v.admit(t, p)
		switch {
		case err != nil:
			return !errors.Is(err, errClosing), err
		case !v.isAlone(table) || opening(table) || len(t.Writes) > 0 && v.closed(p.table):
			return false, nil
		}
		if x := v.Placement(table); x != nil {
			if short := x.Sufficient(levelOf(cl), v.DC, x.Sets()[0], func(*ring.Node) bool { return true }); short != nil {
				return true, short
			}
		}
	}
	var entries []entry
	// This node has stored Paxos state for transactions before, so another node may have left an unfinished transaction here.
	if v.used.Load() {
		if entries, err = v.load(partitions); err != nil {
			return true, c.ReadError(err, cl)
		}
		if slices.ContainsFunc(entries, func(e entry) bool { return e.intent != nil }) {
			return false, nil
		}
	}
	return true, v.decideAndApply(ctx, c, t, partitions, entries, cl)
}

// decideAndApply lets the transaction compute its writes, and applies them. The caller has locked the partitions. The parameter "entries"
// holds the Paxos state of those partitions, and is nil if the node has never stored such state.
func (v *Voter) decideAndApply(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, partitions []partition, entries []entry, cl cql.Consistency) error {
	timestamp, err := v.timestampFor(t)
	if err != nil {
		return c.ReadError(err, cl)
	}
	if !t.FixedNow {
		t.Now = v.Now().Unix()
		// A time that is an hour ahead comes from a wrong date, which has been corrected since. It would spread to other partitions.
		latest := t.Now + 3600
		for i := range entries {
			if entries[i].expiryTime > latest {
				entries[i].expiryTime = 0
			}
			t.Now = max(t.Now, entries[i].expiryTime)
		}
	}
	ms, expired, err := v.decideHere(ctx, c, t, timestamp, cl)
	if err == nil && len(ms) > 0 {
		err = checkWrites(t, partitions, ms)
	}
	if err != nil {
		return err
	}
	// A single node stores Paxos state for a transaction in only two cases. In the first, the transaction is the first to see that some
	// data have expired. In the second, the transaction's timestamp is so far ahead that a later conditional write would get a lower one.
	newExpiry := !t.FixedNow && expired > 0 && (entries == nil || slices.ContainsFunc(entries, func(e entry) bool { return e.expiryTime < expired }))
	if len(ms) == 0 && !newExpiry {
		return nil
	}
	if entries == nil && (newExpiry || timestamp > v.Now().UnixMicro()+farAhead) {
		entries = sliceutil.Map(partitions, func(p partition) entry { return entry{partition: p} })
	}
	if err = v.applyAlone(t, partitions, entries, ms, timestamp); errors.Is(err, storage.ErrUnknownTable) {
		return errDropped
	}
	if err != nil && len(ms) == 0 {
		return c.ReadError(err, cl)
	}
	return c.WriteError(err, cl, cql.WriteCAS)
}

func (v *Voter) isAlone(t *schema.Table) bool {
	p := v.Placement(t)
	return p != nil && len(p.Topology.Nodes()) == 1
}

// timestampFor returns a timestamp that is higher than all timestamps in the partitions that a transaction writes.
func (v *Voter) timestampFor(t *request.Transaction) (int64, error) {
	var most int64
	for i, w := range t.Writes {
		if i == 0 || w.Table != t.Writes[i-1].Table {
			most = max(most, v.Engine.MaxTimestamp(w.Table.ID))
		}
	}
	timestamp := v.timestamp()
	if most < timestamp {
		return timestamp, nil
	}
	for _, w := range t.Writes {
		newest, err := v.newest(w.Table, w.Key, math.MaxInt)
		if err != nil {
			return 0, err
		}
		if newest >= lastTimestamp {
			return 0, errFarFuture
		}
		timestamp = max(timestamp, newest+1)
	}
	return timestamp, nil
}

// decideHere reads the node's own rows, checking TTLs against t.Now, and lets the transaction compute its writes from those rows. The
// result "expired" is the latest time at which data in those rows have expired, or 0 if no data have expired.
func (v *Voter) decideHere(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, timestamp int64, cl cql.Consistency) (
	ms []request.Mutation, expired int64, err error,
) {
	rows, watches := make([]row.Iterator, 0, len(t.Reads)), make([]expiryWatch, len(t.Reads))
	defer func() { closeAll(rows) }()
	for i, rd := range t.Reads {
		rd.Now = t.Now
		it, err := v.Replica.Read(ctx, unfiltered(rd))
		if errors.Is(err, storage.ErrUnknownTable) {
			return nil, 0, errDropped
		}
		if err != nil {
			return nil, 0, c.ReadError(err, cl)
		}
		watches[i] = expiryWatch{Iterator: c.LocalRows(it, rd, cl), now: t.Now}
		rows = append(rows, liveRows(&watches[i], rd))
	}
	ms, err = t.Decide(rows, timestamp)
	for i := range watches {
		expired = max(expired, watches[i].last)
	}
	return ms, expired, err
}

func closeAll(rows []row.Iterator) {
	for _, it := range rows {
		it.Close()
	}
}

// applyAlone applies the writes as one commit log record, and notes the sync that commitlog_sync requires for it. If
// "entries" is not nil, the same record stores an updated Paxos state for each partition. That state holds the time against which the
// transaction checked TTLs, and a ballot that is higher than any ballot of another node.
func (v *Voter) applyAlone(t *request.Transaction, partitions []partition, entries []entry, ms []request.Mutation, timestamp int64) error {
	if entries != nil {
		ballot := paxos.Ballot{Time: max(timestamp, v.horizon.Load().Bar+1)}
		for i := range entries {
			ballot.Time = max(ballot.Time, entries[i].promised.Time+1)
		}
		for i := range entries {
			if entries[i].finish(ballot); !t.FixedNow {
				entries[i].expiryTime = max(entries[i].expiryTime, t.Now)
			}
		}
		v.used.Store(true)
		ms = v.appendRows(slices.Clip(ms), entries)
	}
	commit, err := v.ApplyNew(ms)
	if err == nil && commit != (storage.Commit{}) {
		v.pending.note(partitions, commit)
	}
	return err
}
