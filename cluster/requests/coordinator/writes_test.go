package coordinator_test

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// TestCounters lets clients add to counters and read them at QUORUM while nodes crash, pause and lose messages. A read gives at least what was
// acknowledged when it began and no more than what was tried; in the end all replicas count the same.
func TestCounters(t *testing.T) {
	simring.Many(t, 15, func(t *testing.T, seed uint64) (got simring.Tally) {
		r := simring.NewSick(t, seed, 3+int(seed%3), 1+int(seed/3%3))
		defer r.Close()
		w := r.World
		random := w.Rand()
		w.Faults.Drop = random.Float64() * 0.05 // no duplicates: real connections have none, and an increment would count twice
		type counter struct{ acked, tried int64 }
		counters := make([]counter, 4)
		const length = 20 * time.Second
		for at := time.Duration(0); at < length; at += time.Duration(random.IntN(40)) * time.Millisecond {
			w.After(at, func() {
				i := random.IntN(len(counters))
				n, x, key := r.Nodes[random.IntN(len(r.Nodes))], &counters[i], simring.IntBytes(i)
				if !n.Host.Up() {
					return
				}
				if random.IntN(2) == 0 {
					least := x.acked
					n.Total(key, cql.Quorum, func(v int64, err error) {
						w.Note("counter %d: %d, %v", i, v, err)
						switch {
						case err != nil:
							got.Failed++
						case v < least || v > x.tried:
							t.Errorf("counter %d is %d, of %d acknowledged and %d tried", i, v, least, x.tried)
						default:
							got.Reads++
						}
					})
					return
				}
				delta := int64(1 + random.IntN(5))
				x.tried += delta
				var b request.Builder
				b.Reset(r.Counters, key, token.Murmur3{}.Token(key))
				b.Row([][]byte{simring.IntBytes(1)})
				b.CounterDelta(3, delta, 1)
				n.Coord.StartCounter(r.Placement, []request.Mutation{b.Mutation()}, cql.Quorum, func(err error) {
					w.Note("counter %d, %d more: %v", i, delta, err)
					if err != nil {
						got.Failed++
						return
					}
					got.Writes++
					x.acked += delta
				})
			})
		}
		r.Trouble(length)
		w.Run(length)
		r.Recover()
		for i := range counters {
			var all []int64
			for _, n := range r.Nodes {
				n.Total(simring.IntBytes(i), cql.All, func(v int64, err error) {
					if err != nil {
						t.Errorf("counter %d: %v", i, err)
					}
					all = append(all, v)
				})
			}
			w.Run(10 * time.Second)
			for _, v := range all {
				if v != all[0] || v < counters[i].acked || v > counters[i].tried {
					t.Errorf("counter %d is %d at the nodes, of %d acknowledged and %d tried", i, all, counters[i].acked, counters[i].tried)
				}
			}
		}
		got.Trace = w.Trace()
		return got
	})
}

// TestBatches writes logged batches over three partitions while nodes crash, pause and lose messages. Soon after the
// last fault, each batch must be complete or absent, and complete if it was acknowledged. Batches use distinct keys, so
// that one cannot hide the gaps of another.
func TestBatches(t *testing.T) {
	simring.Many(t, 15, func(t *testing.T, seed uint64) (got simring.Tally) {
		r := simring.NewSick(t, seed, 3+int(seed%3), 1+int(seed/3%3))
		defer r.Close()
		w := r.World
		random := w.Rand()
		w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.2, random.Float64()*0.05
		const each = 3
		acked := []bool{false} // by the number of a batch
		const length = 20 * time.Second
		for at := time.Duration(0); at < length; at += time.Duration(random.IntN(40)) * time.Millisecond {
			w.After(at, func() {
				n := r.Nodes[random.IntN(len(r.Nodes))]
				if !n.Host.Up() {
					return
				}
				v := len(acked)
				acked = append(acked, false)
				var ms []request.Mutation
				for i := range each {
					ms = append(ms, r.Put(v*each+i, v))
				}
				n.Coord.StartLogged(ms, cql.Quorum, func(err error) {
					w.Note("batch %d: %v", v, err)
					if err != nil {
						got.Failed++
						return
					}
					got.Writes++
					acked[v] = true
				})
				if random.IntN(50) == 0 {
					w.After(time.Duration(random.IntN(8000))*time.Microsecond, func() { r.Fault(0, n) })
				}
			})
		}
		r.Trouble(length)
		w.Run(length)
		r.Recover()
		for v := 1; v < len(acked); v++ {
			there, answers := 0, 0
			for i := range each {
				valueIn(r.Nodes[0], v*each+i, func(found int, err error) {
					if err != nil {
						t.Error(err)
					}
					answers++
					if found == v {
						there++
					}
				})
			}
			if !w.RunUntil(time.Minute, func() bool { return answers == each }) || there != each && (there > 0 || acked[v]) {
				t.Errorf("%d of %d partitions have batch %d, acknowledged: %t", there, each, v, acked[v])
			}
			got.Reads++
		}
		got.Trace = w.Trace()
		return got
	})
}

// valueIn reads the register of a key at ALL.
func valueIn(n *simring.Node, key int, done func(int, error)) {
	rd := &request.Read{Table: n.Ring.Table, Keys: [][]byte{simring.IntBytes(key)}, Now: n.Host.Now().Unix()}
	n.Coord.StartRead(n.Life, n.Ring.Placement, rd, cql.All, func(a *answer.Answer, err error) {
		v := 0
		if err == nil && len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 {
			v = int(binary.BigEndian.Uint32(a.Partitions[0].Items[0].Row.Cells[0].Value))
		}
		done(v, err)
	})
}
