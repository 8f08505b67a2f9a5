package replica

import (
	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cql/schema"
)

// The simulated tests lie in another package, because package simring imports this one.

const RoundTime = roundTime

var SendViewUpdates = (*Replica).sendViewUpdates

func (r *Replica) Events() *tableevents.Log { return r.events }
func (r *Replica) Gaps() *refill.Gaps       { return r.gaps }

// FailWrites sets Options.FailWrites of a running replica.
func (r *Replica) FailWrites(keyspace string) { r.opts.FailWrites = keyspace }

// SyncedStep runs a step of Paxos, and syncs its result in every mode of the commit log.
func (r *Replica) SyncedStep(v messaging.Verb, q *paxos.Request) (*paxos.Reply, error) {
	return r.acceptor.step(v, q, ownSync)
}

// ForgottenBallots returns the time up to which a crash may have erased promises.
func (r *Replica) ForgottenBallots() int64 { return r.acceptor.bound.forgotten() }

// CommitColumns returns the columns of system.paxos that hold the ballot and the change of the last commit.
func (r *Replica) CommitColumns() (ballot, change schema.ColumnID) {
	return r.acceptor.columns.committed, r.acceptor.columns.update
}

// PaxosState loads the state of a partition.
func (r *Replica) PaxosState(table schema.UUID, key []byte) (*paxos.State, error) {
	s, _, err := r.acceptor.load(table, key)
	return s, err
}
