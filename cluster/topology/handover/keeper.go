// Package handover settles one node's debts. A debt is the metadata's record that a range has changed its replicas without a copy, so
// that this node may have rows which the owners lack (see metadata.Debt). The node delivers those rows, and removes them only afterwards.
//
// Each step follows from the newest metadata and can be repeated, so the work goes on after any crash.
package handover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
)

// Cluster is what a Keeper needs from the other nodes.
type Cluster interface {
	// State returns the newest metadata, and a channel that is closed when there are newer ones.
	State() (*metadata.State, <-chan struct{})
	Alive(*ring.Node) bool
	// CatchUp returns when this node has the metadata of every node that answers.
	CatchUp(context.Context) error
	// Drain returns when the live nodes know an epoch, and their older requests have had time to end.
	Drain(ctx context.Context, epoch uint64) error
	// Report returns when a report is in force on this node.
	Report(context.Context, *metadata.DebtReport) error
	// Sync returns when all that a node has acknowledged would survive a power cut.
	Sync(context.Context, *ring.Node) error
}

// Options connect a Keeper to its node. All fields must be set.
type Options struct {
	Cluster     Cluster
	Self        *ring.Node
	Partitioner token.Partitioner
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator
	// Window has the meaning of repair.Sweep.Window.
	Window int64
	// Clean removes the rows that this node neither owns nor owes.
	Clean func(context.Context, []*schema.Table) error
	// Now returns the later of the wall time and the trusted time.
	Now func() time.Time
	Log *slog.Logger
}

// lookEvery is how often a node with debts checks whether their owners have come up.
const lookEvery = time.Second

// Keeper settles the debts of one node. It is safe for concurrent use.
type Keeper struct {
	o Options
	// settling is held during each round of deliveries, and guards the map "served".
	settling longlock.Mutex
	// served remembers the comparisons that could not settle a debt, so that they are repeated only when something has changed.
	served map[attempt]bool
	// reporting is held from reading this node's debts until the changed debts are in the metadata.
	reporting longlock.Mutex
	fence     atomic.Pointer[fence]
}

// fence is the oldest epoch from which the node accepts requests, in one generation of the metadata log.
type fence struct{ generation, epoch uint64 }

// New returns a Keeper, which does nothing by itself until Run is called.
func New(o Options) *Keeper { return &Keeper{o: o, served: map[attempt]bool{}} }

func (k *Keeper) state() *metadata.State {
	s, _ := k.o.Cluster.State()
	return s
}

// Fence returns the oldest epoch from which this node accepts requests for data. A coordinator with older metadata would write to this
// node as if it were still a replica, and a delivery that has begun would miss that write.
func (k *Keeper) Fence(s *metadata.State) uint64 {
	if f := k.fence.Load(); f != nil && f.generation == s.Generation {
		return f.epoch
	}
	return 0
}

// Run settles debts until ctx ends. A node without debts wakes only when the metadata change.
func (k *Keeper) Run(ctx context.Context) {
	pause, logged := backoff.Pause{First: lookEvery, Most: time.Minute}, ""
	for ctx.Err() == nil {
		s, changed := k.o.Cluster.State()
		var again <-chan time.Time
		switch err := k.settle(ctx, false); {
		case err == nil:
			if pause.Reset(); len(s.Debts.Of(k.o.Self.ID)) > 0 {
				again = time.After(lookEvery)
			}
		case ctx.Err() == nil:
			if again = time.After(pause.Next()); err.Error() != logged && !errors.Is(err, metadata.ErrShifted) {
				logged = err.Error()
				k.o.Log.Warn("This node keeps any rows that it does not own, and will try again to hand them over", slog.Any("reason", err))
			}
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
		}
	}
}

// Settle delivers now what can be delivered. Debts that must wait for a node or a move are no error.
func (k *Keeper) Settle(ctx context.Context) error { return k.settle(ctx, true) }

func (k *Keeper) settle(ctx context.Context, afresh bool) error {
	if k.state().IsOut(k.o.Self.ID) {
		return nil
	}
	if err := k.Audit(ctx); err != nil {
		return err
	}
	k.settling.Lock()
	defer k.settling.Unlock()
	s := k.state()
	maps.DeleteFunc(k.served, func(a attempt, _ bool) bool { return afresh || a.shifted != s.Shifted })
	return errors.Join(k.deliver(ctx), k.release(ctx), k.remove(ctx))
}

// resting returns the sorted names of the keyspaces in which this node has debts of a stage, and whose data do not move. During a move,
// it is open who will own the rows.
func (k *Keeper) resting(s *metadata.State, stage metadata.Stage) []string {
	own := s.Debts.Of(k.o.Self.ID)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(own)), func(name string) bool { return !own.Any(name, stage) || moves(s, name) })
}

func moves(s *metadata.State, keyspace string) bool {
	return slices.ContainsFunc(s.Moves, func(m *metadata.Move) bool { return m.Keyspace == "" || m.Keyspace == keyspace })
}

// release allows the removal of delivered rows, once no node owes rows of their keyspace.
func (k *Keeper) release(ctx context.Context) error {
	s := k.state()
	done := slices.DeleteFunc(k.resting(s, metadata.Delivered), func(name string) bool { return s.Debts.Any(name, metadata.Owed) })
	return k.restage(ctx, s, done, metadata.Released, metadata.Delivered)
}

// remove removes the rows of released debts, and then ends those debts.
func (k *Keeper) remove(ctx context.Context) error {
	s := k.state()
	names := k.resting(s, metadata.Released)
	for _, name := range names {
		if err := k.o.Clean(ctx, tablesOf(s, name)); err != nil {
			return err
		}
	}
	return k.report(ctx, s, func(own metadata.Debts) {
		for _, name := range names {
			// An operator may have released further debts during the cleanup.
			cleaned := s.Held(k.o.Self.ID, name, metadata.Released)
			own[name] = slices.DeleteFunc(own[name], func(d metadata.Debt) bool {
				return d.Stage == metadata.Released && len(d.Ranges.Without(cleaned)) == 0
			})
		}
	})
}

// Restage moves this node's debts in some keyspaces from the given stages to another one, on behalf of an operator.
func (k *Keeper) Restage(ctx context.Context, keyspaces []string, to metadata.Stage, from ...metadata.Stage) error {
	if err := k.Audit(ctx); err != nil {
		return err
	}
	return k.restage(ctx, k.state(), keyspaces, to, from...)
}

func (k *Keeper) restage(ctx context.Context, begun *metadata.State, keyspaces []string, to metadata.Stage, from ...metadata.Stage) error {
	return k.report(ctx, begun, func(own metadata.Debts) {
		for _, name := range keyspaces {
			own.Restage(name, to, from...)
		}
	})
}

// report lets the callback edit this node's debts, and records the result if it differs. The parameter "begun" is the state on which the
// edit rests.
func (k *Keeper) report(ctx context.Context, begun *metadata.State, edit func(own metadata.Debts)) error {
	k.reporting.Lock()
	defer k.reporting.Unlock()
	s := k.state()
	own := s.Debts.Of(k.o.Self.ID)
	// Every report marks its node as audited, so only Audit may make the first one.
	if edit(own); !s.IsAudited(k.o.Self.ID) || reflect.DeepEqual(own, s.Debts.Of(k.o.Self.ID)) {
		return nil
	}
	return k.send(ctx, begun, own)
}

func (k *Keeper) send(ctx context.Context, begun *metadata.State, own metadata.Debts) error {
	if err := k.o.Cluster.Report(ctx, &metadata.DebtReport{Generation: begun.Generation, Epoch: begun.Epoch, Debts: own}); err != nil {
		return fmt.Errorf("the cluster has not recorded which rows this node owes: %w", err)
	}
	return nil
}

// tablesOf returns the tables and views of a keyspace.
func tablesOf(s *metadata.State, keyspace string) []*schema.Table {
	return slices.Collect(s.Schema.Keyspaces.At(keyspace).Tables.Values())
}
