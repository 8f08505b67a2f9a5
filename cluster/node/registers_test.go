package node

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging/faultnet"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// registerStep is a conditional write of a register. It implements exec.CAS.
type registerStep struct {
	linearizable.Step
	read  request.Read
	found int
}

func newRegisterStep(t *schema.Table, s linearizable.Step) *registerStep {
	return &registerStep{Step: s, read: request.Read{Table: t, Keys: [][]byte{[]byte(s.Key)}, Now: time.Now().Unix()}}
}

func (s *registerStep) Read() *request.Read { return &s.read }

func (*registerStep) Sent() int64 { return 0 }

// Decide writes To if the value is From.
func (s *registerStep) Decide(it row.Iterator, timestamp int64) ([]request.Mutation, bool, error) {
	if s.found = registerValue(it); s.found != s.From {
		return nil, false, it.Err()
	}
	var b request.Builder
	b.Reset(s.read.Table, []byte(s.Key), token.Murmur3{}.Token([]byte(s.Key)))
	b.Row(nil)
	b.Cell(row.Cell{Column: 2, Value: binary.BigEndian.AppendUint32(nil, uint32(s.To)), Timestamp: timestamp, Local: row.NoLocal})
	return []request.Mutation{b.Mutation()}, true, nil
}

func registerValue(it row.Iterator) int {
	if it.NextPartition() {
		if r := it.NextRow(); r != nil {
			return int(binary.BigEndian.Uint32(r.Cells[0].Value))
		}
	}
	return 0
}

// run carries out the step at a node.
func (s *registerStep) run(n *Node) (linearizable.Result, error) {
	if !s.Step.Read {
		applied, err := n.Proxy.CAS(context.Background(), s, cql.Serial, cql.Quorum)
		return linearizable.Result{Applied: applied, Value: s.found}, err
	}
	it, err := n.Proxy.Read(context.Background(), &s.read, cql.Serial)
	if err != nil {
		return linearizable.Result{}, err
	}
	defer it.Close()
	return linearizable.Result{Value: registerValue(it)}, it.Err()
}

// TestRegistersThroughPartitions runs compare-and-set and reads through all nodes, with one to three replicas, while
// one or two nodes are cut off, sometimes repeatedly. The history must be linearizable. HELENUS_PARTITIONS sets the
// number of rounds (2).
func TestRegistersThroughPartitions(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	partitions := harness.Count(t, "HELENUS_PARTITIONS", 2)
	for copies := 1; copies <= 3; copies++ {
		t.Run(fmt.Sprintf("%d copies", copies), func(t *testing.T) {
			for seed := range harness.Seeds(t, 1) {
				harness.Bubble(t, func(t *testing.T) { registersThroughPartitions(t, seed, copies, partitions) })
			}
		})
	}
}

func registersThroughPartitions(t *testing.T, seed uint64, copies, partitions int) {
	nodes, networks := openRingWithNetworks(t, 3)
	tb := testKeyspace(t, nodes[0], copies)
	var history linearizable.History
	var next, done, failed atomic.Int64
	var last sync.Map // by key: a value that is likely to be there
	var stop atomic.Bool
	var clients sync.WaitGroup
	begun := time.Now()
	for i := range 12 {
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		clients.Go(func() {
			for ; !stop.Load(); time.Sleep(time.Duration(1+random.IntN(8000)) * time.Microsecond) {
				s := linearizable.Step{Key: string([]byte{0, 0, 0, byte(random.IntN(60))}), Read: random.IntN(4) == 0, To: int(next.Add(1))}
				if v, ok := last.Load(s.Key); ok {
					s.From = v.(int)
				}
				end := history.Begin(s, int64(time.Since(begun)))
				r, err := newRegisterStep(tb, s).run(nodes[i%3])
				if err != nil {
					failed.Add(1)
					continue
				}
				end(r, int64(time.Since(begun)))
				done.Add(1)
				if r.Applied {
					r.Value = s.To
				}
				last.Store(s.Key, r.Value)
			}
		})
	}
	random := rand.New(rand.NewPCG(seed, 100))
	for range partitions {
		time.Sleep(time.Duration(random.IntN(500)) * time.Millisecond)
		cutOff(random, networks)
	}
	time.Sleep(time.Second)
	stop.Store(true)
	clients.Wait()
	if err := history.Check(5 * time.Minute); err != nil {
		t.Errorf("seed %d: %v", seed, err)
	}
	t.Logf("%d partitions, %d operations, %d without an answer", partitions, done.Load(), failed.Load())
}

// cutOff cuts some nodes off from the others for a while.
func cutOff(random *rand.Rand, networks []*faultnet.Network) {
	first, times := random.IntN(len(networks)), 1
	some := networks[first : first+1]
	switch random.IntN(4) {
	case 0:
		some = []*faultnet.Network{networks[first], networks[(first+1)%len(networks)]}
	case 1:
		times = 10
	}
	for range times {
		for _, c := range some {
			c.Pull()
		}
		time.Sleep(time.Duration(random.IntN(2000)/times) * time.Millisecond)
		for _, c := range some {
			c.Plug()
		}
		if times > 1 {
			time.Sleep(time.Duration(random.IntN(100)) * time.Millisecond)
		}
	}
}
