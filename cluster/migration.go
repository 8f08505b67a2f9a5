package cluster

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/coordinator"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// MigrationPort is what a live migration needs of a node besides reads and writes: the log, the peers and tombstones.
type MigrationPort struct{ n *core }

// MigrationPort returns the port of an open node.
func (n *core) MigrationPort() MigrationPort { return MigrationPort{n} }

// Self returns this node.
func (p MigrationPort) Self() *ring.Node { return p.n.self }

// State returns the metadata, and a channel that is closed when there are newer ones.
func (p MigrationPort) State() (*metadata.State, <-chan struct{}) {
	s := p.n.state.Load()
	return s.meta, s.replaced
}

// Propose makes next the migration's record, and reports false if another change came first. After an error the outcome
// is unknown.
func (p MigrationPort) Propose(ctx context.Context, next metadata.Migration) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	step, err := p.n.meta.StepTo(ctx, format.V6)
	if err != nil {
		return false, err
	}
	o, err := p.n.meta.Propose(ctx, &metadata.Command{ID: p.n.TimeUUID(), Migration: &metadata.MigrationChange{Next: next, Step: step}})
	if err != nil {
		return false, fmt.Errorf("no majority of the nodes that keep the cluster's metadata answered: %w", err)
	}
	return o.Refused == "", nil
}

// Serve lets f answer the calls of other nodes, once this node has the metadata that the caller had.
func (p MigrationPort) Serve(f func(ctx context.Context, body []byte) ([]byte, error)) {
	if p.n.peers == nil {
		return
	}
	lateNetwork{p.n.peers}.Handle(messaging.Migration, func(r *messaging.Request, reply func([]byte, error)) {
		if reply == nil {
			return
		}
		body, deadline := r.Body, r.Deadline
		p.n.awaitEpoch(r.Epoch, deadline, func() {
			p.n.crew.Go(func() {
				ctx, cancel := context.WithDeadline(p.n.life, deadline)
				defer cancel()
				reply(f(ctx, body))
			})
		})
	})
}

// Call asks another node.
func (p MigrationPort) Call(to *ring.Node, body []byte, timeout time.Duration) (answer []byte, err error) {
	if !p.n.alive(to) {
		return nil, errors.New("it is down")
	}
	done := make(chan struct{})
	p.n.net.Call(to.Internode, messaging.Message{Verb: messaging.Migration, Body: body, Timeout: timeout}, func(b []byte, e error) {
		answer, err = bytes.Clone(b), e
		close(done)
	})
	<-done
	return answer, err
}

// Stored returns what all replicas together hold for a read, with the tombstones.
func (p MigrationPort) Stored(ctx context.Context, rd *request.Read) (row.Source, error) {
	placement, err := p.n.placement(rd.Table)
	if err != nil {
		return nil, err
	}
	return p.n.coord.Stored(ctx, placement, rd, cql.All)
}

// CheckBatchLog returns an error if this node has kept a batch for longer than age, and so may still replay it.
func (p MigrationPort) CheckBatchLog(age time.Duration) (found error) {
	err := p.n.replica.Batches(age, func(coordinator.KeptBatch) { found = errors.New("it has logged batches to complete") })
	return cmp.Or(err, found)
}

// refuseWhileMigrating returns an error if a keyspace is being migrated. TRUNCATE and changes of tables have no
// timestamp that could order them against the copy.
func refuseWhileMigrating(s *metadata.State, keyspace, what string) error {
	if m := &s.Migration; m.Moves(keyspace) && m.Phase != metadata.Aborting {
		return cql.Invalidf("Keyspace %s is being migrated, so %s must wait for helenus migrate finish", keyspace, what)
	}
	return nil
}

// refuseImport returns an error if a keyspace is being migrated. Imported rows would not reach the origin, and a
// comparison would delete them here.
func refuseImport(s *metadata.State, keyspace string) error {
	if err := refuseWhileMigrating(s, keyspace, "an import or a restore"); err != nil {
		return admin.Refused("%v", err)
	}
	return nil
}

// checkChangeWhileMigrating allows only a change of the replication in a keyspace that is being migrated.
func checkChangeWhileMigrating(s *metadata.State, events []schema.Event) error {
	for _, e := range events {
		if err := refuseWhileMigrating(s, e.Keyspace, "a schema change"); err != nil && (e.Target != "KEYSPACE" || e.Change != "UPDATED") {
			return err
		}
	}
	return nil
}
