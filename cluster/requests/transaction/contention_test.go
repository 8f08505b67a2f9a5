package transaction_test

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// hammer keeps some blind writes to one list under way through each of some nodes. It returns how many each node has committed,
// and the errors of the others.
func hammer(l *simring.ListLoad, through []*simring.Node, each int, length time.Duration) (committed []int, failed []error) {
	committed = make([]int, len(through))
	end, p := l.World.Now().Add(length), l.Partition(0)
	for i, n := range through {
		var again func()
		again = func() {
			t := &request.Transaction{Writes: []request.Partition{p}, Decide: func(_ []row.Iterator, timestamp int64) ([]request.Mutation, error) {
				b := simring.BuilderOf(p.Table, 0)
				b.Row([][]byte{simring.IntBytes(0)})
				b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(i), Timestamp: timestamp, Local: row.NoLocal})
				return []request.Mutation{b.Mutation()}, nil
			}}
			n.Runner.Start(n.Life, n.Coord, t, cql.Quorum, func(err error) {
				if err != nil {
					failed = append(failed, err)
				}
				if l.World.Now().Before(end) {
					if l.World.After(0, again); err == nil {
						committed[i]++
					}
				}
			})
		}
		for range each {
			again()
		}
	}
	l.World.Run(length + 5*time.Second)
	return committed, failed
}

// TestClocksGiveNoAdvantage lets the clients of three nodes compete for one row, while one node's clock is wrong. Each node must get
// about its share, whether or not the nodes are replicas of the row.
func TestClocksGiveNoAdvantage(t *testing.T) {
	harness.Tier2(t)
	for _, skew := range []time.Duration{-time.Hour, -500 * time.Millisecond, 500 * time.Millisecond, time.Hour} {
		for _, replicas := range []bool{true, false} {
			s := newStage(t, 1, 0)
			through := s.as
			if !replicas {
				through = []*simring.Node{s.p, s.q, s.bs[0]}
			}
			through[0].Host.Skew(skew)
			s.kill(through[0])
			committed, failed := hammer(s.ListLoad, through, 2, 2*time.Second)
			if len(failed) > 0 || slices.Min(committed) < slices.Max(committed)*3/4 {
				t.Errorf("with a clock %v ahead the nodes commit %v, and %d fail", skew, committed, len(failed))
			}
		}
	}
}

// TestHotRowUnderOverload keeps 3, 201 and 1,500 plain writes to one row under way. The rate of commits must not collapse, and each
// write that fails must say that it has no effect. Messages take no processor time in the simulator, so they are counted.
func TestHotRowUnderOverload(t *testing.T) {
	harness.Tier2(t)
	var calm, calmMessages int
	for _, each := range []int{1, 67, 500} {
		l := newListLoad(t, 1, 3, 3, time.Minute)
		messages := 0
		l.Sent = func(netip.AddrPort, messaging.Message) { messages++ }
		committed, failed := hammer(l, l.Nodes, each, 4*time.Second)
		if calmMessages = cmp.Or(calmMessages, messages); messages > 2*calmMessages {
			t.Errorf("with %d under way %d messages are sent, and with 3 only %d", 3*each, messages, calmMessages)
		}
		sum := sliceutil.Sum(committed, func(n int) int { return n })
		if calm = max(calm, sum); sum < calm*3/4 {
			t.Errorf("with %d under way %d are committed, and with fewer %d", 3*each, sum, calm)
		}
		if i := slices.IndexFunc(failed, func(err error) bool { return !hasCode(err, cql.CodeOverloaded) }); i >= 0 || each == 500 && failed == nil {
			t.Errorf("with %d under way %d fail, such as with %v", 3*each, len(failed), failed[max(i, 0):min(max(i, 0)+1, len(failed))])
		}
		t.Logf("%d under way: %d committed, %d failed, %d messages", 3*each, sum, len(failed), messages)
		l.Close()
	}
}

func hasCode(err error, code cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == code
}

// TestLevelsOfTransactions commits in two data centers, of which the coordinator's is the slower one. A majority of all replicas
// is then no quorum there, so the answer has to wait for the level.
func TestLevelsOfTransactions(t *testing.T) {
	r := simring.Empty(t, 1, simring.NewTable(1, types.TInt)).WithLists(time.Minute).WithNodes(6, 1, 3)
	defer r.Close()
	for _, n := range r.Nodes[3:] {
		n.Self.DC = "dc2"
	}
	strategy, err := ring.ParseStrategy(map[string]string{"class": "NetworkTopologyStrategy", "dc1": "3", "dc2": "3"})
	if err != nil {
		t.Fatal(err)
	}
	n, l := r.Nodes[0], &simring.ListLoad{Ring: r}
	r.Placement = ring.NewPlacement(ring.New(sliceutil.Map(r.Nodes, func(n *simring.Node) *ring.Node { return n.Self })), strategy, n.Self)
	r.World.Faults = simulator.Faults{MinDelay: time.Millisecond, MaxDelay: time.Millisecond}
	delays := map[netip.AddrPort]time.Duration{r.Nodes[1].Host.Addr(): 100 * time.Millisecond, r.Nodes[2].Host.Addr(): 200 * time.Millisecond}
	r.Stops = func(_ *simring.Node, to netip.AddrPort, m messaging.Message, send func()) bool {
		if m.Verb == simring.Commits {
			r.World.After(delays[to], send)
		}
		return m.Verb == simring.Commits
	}
	for level, awaited := range map[cql.Consistency]int{
		cql.Any: 0, cql.One: 0, cql.Three: 0, cql.LocalOne: 0, cql.Quorum: 0, cql.Serial: 0, cql.LocalQuorum: 1, cql.LocalSerial: 1, cql.EachQuorum: 1, cql.All: 2,
	} {
		x, _ := l.Transaction(nil, []int{1}, nil)
		begun, got := r.World.Now(), ""
		n.Runner.Start(n.Life, n.Coord, x, level, func(err error) { got = fmt.Sprint(int(r.World.Now().Sub(begun)/(100*time.Millisecond)), err) })
		if r.World.Run(time.Second); got != fmt.Sprint(awaited, nil) {
			t.Errorf("at %v the slow replicas that are awaited, and the error, are %s, want %d", level, got, awaited)
		}
	}
}
