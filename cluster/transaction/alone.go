package transaction

import (
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/coordinator"
	"github.com/helenusdb/helenus/cluster/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// runAlone runs a transaction in a cluster of one node: it locks, reads, and writes one log record. It does nothing, and ran is
// false, if the transaction needs ballots or has to wait.
func (v *Voter) runAlone(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, places []place, cl cql.Consistency) (ran bool, err error) {
	if len(places) == 0 {
		_, err := t.Decide(nil, v.Micros())
		return true, err
	}
	if table := v.Table(places[0].table); table == nil || !v.isAlone(table) {
		return false, nil
	}
	defer v.lock(places)() // a node that joins waits for the locks before it copies
	for _, p := range places {
		table, err := v.admit(t, p)
		switch {
		case err != nil:
			return !errors.Is(err, errClosing), err
		case !v.isAlone(table) || opening(table) || len(t.Writes) > 0 && v.closed(p.table):
			return false, nil
		}
		if x := v.Placement(table); x != nil {
			if short := x.Sufficient(levelOf(cl), "", x.Sets()[0], func(*ring.Node) bool { return true }); short != nil {
				return true, short
			}
		}
	}
	var entries []entry
	if v.used.Load() { // other nodes have been here
		if entries, err = v.load(places); err != nil {
			return true, c.ReadError(err, cl)
		}
		if slices.ContainsFunc(entries, func(e entry) bool { return e.mark != nil }) {
			return false, nil
		}
	}
	timestamp, err := v.timestampFor(t, entries)
	if err != nil {
		return true, c.ReadError(err, cl)
	}
	ms, err := v.decideHere(ctx, c, t, timestamp, cl)
	if err != nil || len(ms) == 0 {
		return true, err
	}
	if err := checkWrites(t, places, ms); err != nil {
		return true, err
	}
	if err = v.applyAlone(entries, ms, timestamp); errors.Is(err, storage.ErrUnknownTable) {
		return true, errDropped
	}
	return true, c.WriteError(err, cl, cql.WriteCAS)
}

func (v *Voter) isAlone(t *schema.Table) bool {
	p := v.Placement(t)
	return p != nil && len(p.Topology.Nodes()) == 1
}

// levelOf returns the level that enough live replicas are checked for. A majority is always needed, but of the replicas that exist.
func levelOf(cl cql.Consistency) cql.Consistency {
	if cl == cql.Any || cl.IsSerial() {
		return cql.One
	}
	return cl
}

// timestampFor returns a timestamp that beats the ballots and the rows of a transaction's partitions.
func (v *Voter) timestampFor(t *request.Transaction, entries []entry) (int64, error) {
	var most int64
	for i, w := range t.Writes {
		if i == 0 || w.Table != t.Writes[i-1].Table {
			most = max(most, v.Engine.MaxTimestamp(w.Table.ID))
		}
	}
	timestamp := max(v.Micros(), v.horizon.Load().Bar+1)
	for i := range entries {
		timestamp = max(timestamp, entries[i].promised.Time+1)
	}
	if most < timestamp {
		return timestamp, nil
	}
	for _, w := range t.Writes {
		newest, err := v.newest(w.Table, w.Key)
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

func (v *Voter) decideHere(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, timestamp int64, cl cql.Consistency) ([]request.Mutation, error) {
	rows := make([]row.Iterator, 0, len(t.Reads))
	defer func() { closeAll(rows) }()
	for _, rd := range t.Reads {
		it, err := v.Replica.Read(ctx, rd)
		if errors.Is(err, storage.ErrUnknownTable) {
			return nil, errDropped
		}
		if err != nil {
			return nil, c.ReadError(err, cl)
		}
		rows = append(rows, row.LiveFilter(it, rd.Table, rd.Now))
	}
	return t.Decide(rows, timestamp)
}

func closeAll(rows []row.Iterator) {
	for _, it := range rows {
		it.Close()
	}
}

// applyAlone writes the record, as durably as commitlog_sync asks. Where other nodes may have ballots, it beats them.
func (v *Voter) applyAlone(entries []entry, ms []request.Mutation, timestamp int64) error {
	if entries != nil {
		for i := range entries {
			entries[i].finish(paxos.Ballot{Time: timestamp})
		}
		ms = v.appendRows(slices.Clip(ms), entries)
	}
	commit, err := v.Apply(ms)
	if err != nil {
		return err
	}
	return commit.Wait()
}
