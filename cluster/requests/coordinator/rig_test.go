package coordinator

import (
	"cmp"
	"math/rand/v2"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// rig surrounds a coordinator whose replicas are fakes without an engine. Such replicas never truncate, purge or lose rows. The
// simulations on package simring test the coordinator with real replicas.
type rig struct {
	Clock
	Self     *ring.Node
	Replica  Replica
	Net      Network
	Hints    Hints
	Batchlog BatchlogStrategy
	Placed   func(*schema.Table) *ring.Placement
	Draw     func(n int64) int64
}

func newCoordinator(r rig) *Coordinator {
	if r.Draw == nil {
		r.Draw = rand.New(rand.NewPCG(1, 2)).Int64N
	}
	r.Clock, r.Hints = cmp.Or[Clock](r.Clock, bubbleClock{}), cmp.Or[Hints](r.Hints, NoHints{})
	return New(r.Self, token.Murmur3{}, r.Replica, r, r.Net, r, r, r, r, r.Hints, Options{Batchlog: r.Batchlog})
}

func (r rig) Random(n int64) int64                      { return r.Draw(n) }
func (r rig) Timestamp() int64                          { return r.Now().UnixMicro() }
func (r rig) Count() int64                              { return r.Now().UnixMicro() }
func (r rig) Latest() time.Time                         { return r.Now() }
func (r rig) Trusted() time.Time                        { return r.Now() }
func (r rig) Placement(t *schema.Table) *ring.Placement { return r.Placed(t) }
func (rig) NewID() schema.UUID                          { return schema.UUID{} }
func (rig) Table(schema.UUID) *schema.Table             { return nil }
func (rig) Fence() uint64                               { return 0 }
func (rig) TruncatedAt(schema.UUID) int64               { return 0 }
func (rig) Purged(*schema.Table) int64                  { return 0 }
func (rig) Lacks(*request.Read) bool                    { return false }
func (rig) Held(*schema.Table) request.Held             { return request.Held{} }
func (rig) AwaitsSync(*schema.Table) bool               { return false }
func (rig) Slowed() bool                                { return false }
func (rig) Contended(*schema.Table, []byte)             {}
func (rig) Suspect(*ring.Node) bool                     { return false }
func (rig) DiskDoubted() bool                           { return false }

func (rig) TombstoneShare() int { return answer.MaxRows }

func (rig) Counted(src row.Source, _ *request.Read, _ func(error) error) row.Source { return src }
