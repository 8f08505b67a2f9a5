package replica

import (
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/request"
)

// A replica gets two kinds of writes. It may refuse a new write. A decided write can no longer be taken back, because it is already on
// other replicas, in a hint or in a batch log. The replica refuses a decided write only while it can write nothing at all.
// cluster/DESIGN.md lists the reasons for a refusal, and what becomes of each kind of write.

// Stuck returns the list of stuck writes. These are writes that can no longer be taken back, but that this node fails to apply or deliver.
func (r *Replica) Stuck() *stuck.List { return r.stuck }

// Check implements coordinator.Replica.
func (r *Replica) Check(ms []request.Mutation) error { return r.engine.Check(ms) }

// Apply implements coordinator.Replica.
func (r *Replica) Apply(ms []request.Mutation) (unsynced.Sync, error) {
	commit, err := r.apply(ms)
	return r.awaited(commit, ms), err
}

// ApplyDecided implements coordinator.Replica.
func (r *Replica) ApplyDecided(kind stuck.Kind, ms []request.Mutation) (unsynced.Sync, error) {
	commit, err := r.applyDecided(kind, ms)
	return r.awaited(commit, ms), err
}

// Tail implements coordinator.Replica.
func (r *Replica) Tail(t *schema.Table) unsynced.Sync {
	return r.awaited(r.engine.Tail(), []request.Mutation{{Table: t}})
}

// awaited returns the sync for which the acknowledgement of some mutations must wait, or nil. With commitlog_sync: periodic, a write gets
// a Commit only to slow its writer down, and that applies to all tables.
func (r *Replica) awaited(commit storage.Commit, ms []request.Mutation) unsynced.Sync {
	if commit == (storage.Commit{}) {
		return nil
	}
	if r.opts.SyncsWrites && !slices.ContainsFunc(ms, func(m request.Mutation) bool { return r.isDurable(m.Table) }) {
		return nil
	}
	return commit
}

// isDurable reports whether the writes to a table must survive a power cut. Traces need not, so that a traced read waits for no sync.
func (r *Replica) isDurable(t *schema.Table) bool {
	return t.Keyspace != "system_traces" && r.cluster.DurableWrites(t.Keyspace)
}

// apply puts the mutations of a new write into the memtable and the commit log. It does not wait for a sync.
func (r *Replica) apply(ms []request.Mutation) (storage.Commit, error) {
	if err := r.checkOpen(ms); err != nil {
		return storage.Commit{}, err
	}
	return r.engine.Apply(ms)
}

// applyDecided puts mutations into the memtable and the commit log. It is for mutations that must not be refused, such as a committed
// change or Paxos state. It reports a failure to Options.Stuck.
func (r *Replica) applyDecided(kind stuck.Kind, ms []request.Mutation) (commit storage.Commit, err error) {
	if err = r.checkOpen(ms); err == nil {
		commit, err = r.engine.ApplyDecided(ms)
	}
	if err != nil && isRoutine(err) {
		return commit, err
	}
	for i := range ms {
		switch m := &ms[i]; {
		case isOwn(m.Table):
		case err == nil:
			r.stuck.Clear(kind, m.Table.ID, m.Key)
		default:
			r.stuck.Note(kind, m.Table, m.Key, err)
		}
	}
	return commit, err
}

// isRoutine reports whether a write was refused for a reason that needs no operator. There are three such reasons. The node may be
// stopping, or the table may have been dropped. Or the node may be catching up after a start from an old copy of its data.
func isRoutine(err error) bool {
	return errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrDrained) || errors.Is(err, storage.ErrUnknownTable) || coordinator.IsLacking(err)
}

// isOwn reports whether a table holds this node's own records, such as votes and batches.
func isOwn(t *schema.Table) bool { return t.Keyspace == "system" }

// checkOpen returns an error if the replica takes no writes for one of the mutations' tables.
func (r *Replica) checkOpen(ms []request.Mutation) error {
	if r.gaps.Outdated() && slices.ContainsFunc(ms, func(m request.Mutation) bool { return !isOwn(m.Table) }) {
		return coordinator.ErrLacking
	}
	if ks := r.opts.FailWrites; ks != "" && slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Table.Keyspace == ks }) {
		return errors.New("cassandra.test.fail_writes_ks names the keyspace " + ks)
	}
	return nil
}

// refusal returns the error with which the replica would now refuse any new write to a table, or nil. A replica that refuses writes can
// still store Paxos votes, but it must not vote for a new write to the table.
func (r *Replica) refusal(t *schema.Table) error {
	if err := r.checkOpen([]request.Mutation{{Table: t}}); err != nil {
		return err
	}
	if changes := r.engine.Changes(); changes != nil && cdc.Captured(t) {
		return changes.Admit()
	}
	return nil
}
