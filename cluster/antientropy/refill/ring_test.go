package refill_test

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// fixedRing is the replica.Cluster, the replica.Env and the coordinator.Health of healthy nodes whose metadata never change. The nodes
// run the same version, share one clock, and have no transactional table.
type fixedRing struct {
	tables    map[schema.UUID]*schema.Table
	placement *ring.Placement
	clock     *clock.Clock
	ids       *clock.UUIDs
}

func (r fixedRing) Table(id schema.UUID) *schema.Table      { return r.tables[id] }
func (r fixedRing) Placement(*schema.Table) *ring.Placement { return r.placement }
func (r fixedRing) Nodes() []*ring.Node                     { return r.placement.Topology.Nodes() }
func (r fixedRing) HasPeers() bool                          { return len(r.Nodes()) > 1 }
func (r fixedRing) NewID() schema.UUID                      { return r.ids.Next() }

func (r fixedRing) CountOn(context.Context, *ring.Node) (int64, error) { return r.clock.Count(), nil }

func (fixedRing) Epoch() uint64                   { return 0 }
func (fixedRing) Fence() uint64                   { return 0 }
func (fixedRing) Owes(string) bool                { return false }
func (fixedRing) Remade(schema.UUID, uint64) bool { return false }
func (fixedRing) HasTransactions() bool           { return false }
func (fixedRing) Land(schema.UUID) error          { return errors.ErrUnsupported }
func (fixedRing) DurableWrites(string) bool       { return true }
func (fixedRing) Suspect(*ring.Node) bool         { return false }
func (fixedRing) DiskDoubted() bool               { return false }
func (fixedRing) Now() time.Time                  { return time.Now() }
func (fixedRing) Random(n int64) int64            { return n / 2 }
func (fixedRing) Go(work func())                  { go work() }
func (fixedRing) Spawn(work func())               { go work() }
func (fixedRing) Log() *slog.Logger               { return slog.New(slog.DiscardHandler) }

func (fixedRing) AfterFunc(d time.Duration, f func()) func() {
	timer := time.AfterFunc(d, f)
	return func() { timer.Stop() }
}
