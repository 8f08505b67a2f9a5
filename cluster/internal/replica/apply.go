package replica

import (
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/request"
)

// A replica takes new writes, which it may refuse, and decided writes, which it refuses only while it can write nothing.
// cluster/DESIGN.md lists the reasons for a refusal, and what becomes of each kind of write.

// Stuck returns the list of the decided writes that this node cannot carry out.
func (r *Replica) Stuck() *stuck.List { return r.opts.Stuck }

// Check implements coordinator.Replica.
func (r *Replica) Check(ms []request.Mutation) error { return r.engine.Check(ms) }

// Apply returns when the mutations of a new write are in memory and as durable as commitlog_sync asks.
func (r *Replica) Apply(ms []request.Mutation) error { return durable(r.apply(ms)) }

// ApplyDecided implements coordinator.Replica.
func (r *Replica) ApplyDecided(kind stuck.Kind, ms []request.Mutation) error {
	return durable(r.applyDecided(kind, ms))
}

// durable waits until a write that has not failed is as durable as commitlog_sync asks.
func durable(commit storage.Commit, err error) error {
	if err != nil {
		return err
	}
	return commit.Wait()
}

// apply puts the mutations of a new write into memory and the log.
func (r *Replica) apply(ms []request.Mutation) (storage.Commit, error) {
	if err := r.checkOpen(ms); err != nil {
		return storage.Commit{}, err
	}
	return r.engine.Apply(ms)
}

// applyDecided puts the mutations of a decided write, or Paxos states, into memory and the log. It reports a failure to Options.Stuck.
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
			r.opts.Stuck.Clear(kind, m.Table.ID, m.Key)
		default:
			r.opts.Stuck.Note(kind, m.Table, m.Key, err)
		}
	}
	return commit, err
}

// isRoutine reports whether a refusal needs no operator: the node stops or catches up, or the table was dropped.
func isRoutine(err error) bool {
	return errors.Is(err, storage.ErrClosed) || errors.Is(err, storage.ErrDrained) || errors.Is(err, storage.ErrUnknownTable) || coordinator.IsLacking(err)
}

// isOwn reports whether a table holds this node's own records, such as votes and batches.
func isOwn(t *schema.Table) bool { return t.Keyspace == "system" }

// checkOpen returns an error if the replica takes no writes for one of the mutations' tables.
func (r *Replica) checkOpen(ms []request.Mutation) error {
	if r.opts.Gaps.Outdated() && slices.ContainsFunc(ms, func(m request.Mutation) bool { return !isOwn(m.Table) }) {
		return coordinator.ErrLacking
	}
	if ks := r.opts.FailWrites; ks != "" && slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Table.Keyspace == ks }) {
		return errors.New("cassandra.test.fail_writes_ks names the keyspace " + ks)
	}
	return nil
}

// refusal returns the error with which the replica would now refuse any new write to a table, although it can still store votes.
// It then must not vote for one.
func (r *Replica) refusal(t *schema.Table) error {
	if err := r.checkOpen([]request.Mutation{{Table: t}}); err != nil {
		return err
	}
	if changes := r.engine.Changes(); changes != nil && cdc.Captured(t) {
		return changes.Admit()
	}
	return nil
}
