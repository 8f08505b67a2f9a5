package transaction_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/serializable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// leaseIsGone reports whether a transaction that has read one list of the second kind has found its first lease expired.
func leaseIsGone(l *simring.ListLoad, x *serializable.Transaction) bool {
	l.T.Helper()
	if x.Outcome != serializable.Committed || len(x.Reads) < 2 {
		l.T.Fatalf("no lease was read: %+v", x)
	}
	return len(x.Reads[1].List) > 0
}

// TestExpiryNeverGoesBack lets a node whose clock is a minute ahead find a lease gone, by a read or by a write. Right clocks must
// then find it gone too, also after the states are purged and the power has failed.
func TestExpiryNeverGoesBack(t *testing.T) {
	for _, nodes := range []int{1, 3, 5} {
		for _, appends := range [][]int{nil, {3}} {
			l := newListLoad(t, 1, nodes, min(nodes, 3), 100*time.Millisecond)
			l.LeaseEvery, l.Next = 1, 3 // the next element gets a lease of five seconds
			fast, right := l.Nodes[0], l.Nodes[nodes-1]
			l.Do(right, nil, []int{1})
			if leaseIsGone(l, l.Do(right, []int{1}, nil)) {
				t.Error("a new lease is gone")
			}
			fast.Host.Skew(time.Minute)
			if !leaseIsGone(l, l.Do(fast, []int{1}, appends)) {
				t.Error("the lease outlives its TTL")
			}
			if nodes == 1 {
				fast.Host.Skew(0)
			}
			for range 2 {
				if !leaseIsGone(l, l.Do(right, []int{1}, nil)) {
					t.Errorf("%d nodes, appends to %v: the lease is back", nodes, appends)
				}
				l.Pass(1500 * time.Millisecond)
				for _, n := range l.Nodes {
					n.PurgeVotes()
					if err := n.Engine.Sync(); err != nil {
						t.Fatal(err)
					}
				}
				l.CutPower()
			}
			l.Close()
		}
	}
}

// TestExpiryOfMinority leaves a fast coordinator's time on one voter. A transaction that judges by it must take it to a majority.
func TestExpiryOfMinority(t *testing.T) {
	s := newStage(t, 1, 1)
	s.LeaseEvery, s.Next = 1, 3
	s.without(nil, nil, []int{s.a})
	s.p.Host.Skew(time.Minute)
	s.hold(s.p, simring.Prepares, s.as[1:]...)
	s.begin(s.p, nil, []int{s.a})
	s.p.Host.Skew(0)
	s.kill(s.p)
	s.Pass(simring.AfterLease)
	first := s.without(s.as[2:], []int{s.a}, nil)
	if second := s.without(s.as[:1], []int{s.a}, nil); !leaseIsGone(s.ListLoad, first) || !leaseIsGone(s.ListLoad, second) {
		t.Errorf("the leases were %v, and then %v", first.Reads[1], second.Reads[1])
	}
}

// TestExpiryCostsOneRoundTrip counts the prepares of reads: only the first one after an expiry needs more than a look.
func TestExpiryCostsOneRoundTrip(t *testing.T) {
	s := newStage(t, 1, 1)
	s.LeaseEvery, s.Keep = 1, time.Hour
	for _, n := range s.Nodes {
		s.kill(n)
	}
	s.without(nil, nil, []int{s.a})
	sent := 0
	s.Sent = func(to netip.AddrPort, m messaging.Message) {
		if to == s.as[0].Host.Addr() && (m.Verb == simring.Prepares || m.Verb == messaging.Read) {
			sent++
		}
	}
	for _, x := range []struct {
		after time.Duration
		trips int
	}{{time.Second, 1}, {2 * time.Second, 2}, {0, 1}, {5 * time.Second, 1}} {
		s.Pass(x.after)
		sent = 0
		if s.without(nil, []int{s.a}, nil); sent != x.trips {
			t.Errorf("%v later a read takes %d round trips, want %d", x.after, sent, x.trips)
		}
	}
}

// TestTimeOfClient reads with the time that a client has named. That time counts for its request alone.
func TestTimeOfClient(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		l := newListLoad(t, 1, nodes, nodes, time.Minute)
		l.LeaseEvery, l.Next = 1, 3
		n := l.Nodes[0]
		l.Do(n, nil, []int{1})
		x, record := l.Transaction([]int{1}, []int{3}, nil)
		x.Now, x.FixedNow = l.World.Now().Add(time.Hour).Unix(), true
		n.Runner.Start(n.Life, n.Coord, x, cql.Quorum, func(err error) { record.Outcome = l.OutcomeOf(err) })
		l.Pass(time.Second)
		if !leaseIsGone(l, record) || leaseIsGone(l, l.Do(n, []int{1}, nil)) {
			t.Errorf("%d nodes: the client's time does not count, or stays", nodes)
		}
		l.Close()
	}
}

// isAhead reports whether a replica has a timestamp in a table that is more than a minute ahead.
func isAhead(r *simring.Ring, t *schema.Table) bool {
	return slices.ContainsFunc(r.Nodes, func(n *simring.Node) bool {
		return n.Engine.MaxTimestamp(t.ID) > r.World.Now().Add(time.Minute).UnixMicro()
	})
}

// writeAhead appends to a list through a node whose clock is a day ahead for that time.
func writeAhead(l *simring.ListLoad, list int) {
	n := l.Nodes[0]
	n.Host.Skew(24 * time.Hour)
	l.Do(n, nil, []int{list})
	if n.Host.Skew(0); n.Engine.Sync() != nil {
		l.T.Fatal("the log is not synced")
	}
	l.Pass(simring.Moment)
	n.Crash()
	l.Fault(2, nil)
}

// TestFutureTimestampStays writes one list a day ahead. Transactions that read it must not give its timestamp to the lists that
// they write, in another table or in the same one.
func TestFutureTimestampStays(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		l := newListLoad(t, 1, nodes, nodes, time.Hour)
		l.LeaseEvery = 0
		writeAhead(l, 1)
		n := l.Nodes[nodes-1]
		for range 3 {
			l.Do(n, []int{1}, []int{0, 3})
			l.Do(n, nil, []int{1})
		}
		if !isAhead(l.Ring, l.Lists[1]) || isAhead(l.Ring, l.Lists[0]) {
			t.Errorf("%d nodes: the timestamp has not stayed in its table", nodes)
		}
		it, err := n.Replica.Read(n.Life, l.ReadOf(3))
		if err != nil || !it.NextPartition() || it.NextRow().Cells[0].Timestamp > l.World.Now().Add(time.Minute).UnixMicro() {
			t.Errorf("%d nodes: the timestamp has not stayed in its partition: %v", nodes, err)
		}
		it.Close()
		l.Pass(time.Second)
		if last := l.Judge(n, []int{0, 1, 3}); len(last[0].List) != 3 || len(last[1].List) != 4 {
			t.Errorf("%d nodes: the lists are %v", nodes, last)
		}
		l.Close()
	}
}

// TestConditionalWriteAfterMode turns the mode of a table off, in which a transaction has left a timestamp from the future.
// A conditional write that is answered as applied must count.
func TestConditionalWriteAfterMode(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		l := newListLoad(t, 1, nodes, nodes, time.Hour)
		writeAhead(l, 1)
		n, table := l.Nodes[0], l.Lists[0]
		l.Do(n, nil, []int{0, 1}) // both lists get one timestamp
		l.Pass(simring.Moment)
		if !isAhead(l.Ring, table) {
			t.Fatal("the table has no timestamp from the future")
		}
		table.Options.Transactions.Mode = schema.TransactionsOff
		var found []int64
		for value := range 3 {
			w := coordinator.Conditional{Placement: l.Placement, Read: l.ReadOf(0), Serial: cql.Serial, Commit: cql.Quorum}
			w.Decide = func(it row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
				elements, _ := simring.ElementsOf(it)
				found = simring.NumbersOf(elements)
				b := simring.BuilderOf(table, 0)
				b.Row([][]byte{simring.IntBytes(0)})
				b.Cell(row.Cell{Column: 3, Value: append(elements, simring.IntBytes(100+value)...), Timestamp: ballot, Local: row.NoLocal})
				return []request.Mutation{b.Mutation()}, true, nil
			}
			n.Coord.StartCAS(n.Life, w, func(applied bool, err error) {
				if !applied || err != nil {
					t.Errorf("applied is %v, with %v", applied, err)
				}
			})
			l.Pass(time.Second)
		}
		if len(found) != 3 {
			t.Errorf("%d nodes: the third write has found %v", nodes, found)
		}
		l.Close()
	}
}
