package transaction_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/serializable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
)

// stage is a ring for scripted histories. The lists a and b have no replica in common, and the coordinators p and q are no replicas.
type stage struct {
	*simring.ListLoad
	a, b   int
	as, bs []*simring.Node
	p, q   *simring.Node
	holds  []*hold
}

// hold keeps some requests of a coordinator on their way.
type hold struct {
	from *simring.Node
	verb messaging.Verb // 0 for all
	to   []*simring.Node
	kept []func()
}

// newStage returns a stage whose list a is one cell, or has a row for each element if odd is 1. List b is of the second kind.
func newStage(t *testing.T, seed uint64, odd int) *stage {
	r := simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithLists(time.Second).WithNodes(8, 1, 3)
	r.Placement, r.Hintless = r.Place(ring.New(sliceutil.Map(r.Nodes[:6], func(n *simring.Node) *ring.Node { return n.Self })), 3), true
	s := &stage{ListLoad: &simring.ListLoad{Ring: r}, a: odd, p: r.Nodes[6], q: r.Nodes[7]}
	t.Cleanup(s.Close)
	replicas := func(list int) []*simring.Node {
		at := token.Murmur3{}.Token(s.Partition(list).Key)
		return sliceutil.Map(r.Placement.Replicas(at), func(x *ring.Node) *simring.Node { return r.Nodes[x.ID[0]-1] })
	}
	for s.as, s.b = replicas(s.a), 1; slices.ContainsFunc(replicas(s.b), func(n *simring.Node) bool { return slices.Contains(s.as, n) }); {
		s.b += 2
	}
	s.bs = replicas(s.b)
	r.Stops = func(from *simring.Node, to netip.AddrPort, m messaging.Message, send func()) bool {
		h := sliceutil.Find(s.holds, func(h *hold) bool {
			return h.from == from && (h.verb == 0 || h.verb == m.Verb) && slices.ContainsFunc(h.to, func(n *simring.Node) bool { return n.Host.Addr() == to })
		})
		if h != nil {
			h.kept = append(h.kept, send)
		}
		return h != nil
	}
	return s
}

func (s *stage) hold(from *simring.Node, verb messaging.Verb, to ...*simring.Node) *hold {
	s.holds = append(s.holds, &hold{from: from, verb: verb, to: to})
	return s.holds[len(s.holds)-1]
}

// lose ends a hold, and its requests never arrive.
func (s *stage) lose(h *hold) {
	s.holds = slices.DeleteFunc(s.holds, func(x *hold) bool { return x == h })
}

func (s *stage) deliver(h *hold) {
	s.lose(h)
	for _, send := range h.kept {
		send()
	}
	s.Pass(simring.Moment)
}

func (s *stage) both() []int { return []int{s.a, s.b} }

// begin starts a transaction, lets it get as far as it can, and returns its place in the history.
func (s *stage) begin(n *simring.Node, reads, appends []int) int {
	s.Start(n, reads, appends, nil, nil)
	s.Pass(simring.Moment)
	return len(s.History) - 1
}

// kill ends a coordinator with all that it has held.
func (s *stage) kill(n *simring.Node) {
	n.Crash()
	s.holds = slices.DeleteFunc(s.holds, func(h *hold) bool { return h.from == n })
	n.Host.Restart()
	n.Start()
}

// without runs a transaction through q, which does not reach some nodes.
func (s *stage) without(nodes []*simring.Node, reads, appends []int) *serializable.Transaction {
	s.T.Helper()
	defer s.lose(s.hold(s.q, 0, nodes...))
	x := s.Do(s.q, reads, appends)
	if s.Pass(simring.Moment); x.Outcome != serializable.Committed {
		s.T.Fatalf("T%d has failed", len(s.History)-1)
	}
	return x
}

// ends lets the nodes settle what is left, judges the history, and compares the lengths of the two lists.
func (s *stage) ends(inA, inB int) {
	s.T.Helper()
	s.holds = nil
	s.World.Heal()
	s.Fault(2, nil)
	s.Pass(4 * time.Second)
	if last := s.Judge(s.q, s.both()); len(last) == 2 && (len(last[0].List) != inA || len(last[1].List) != inB) {
		s.T.Errorf("the lists are %v, want %d and %d elements", last, inA, inB)
	}
}

func (s *stage) told(at int, want serializable.Outcome) {
	s.T.Helper()
	if got := s.History[at].Outcome; got != want {
		s.T.Errorf("T%d was told %v, want %v", at, got, want)
	}
}

// minority leaves a transaction on one replica of each list.
func (s *stage) minority() {
	s.hold(s.p, simring.Accepts, s.as[1], s.as[2], s.bs[1], s.bs[2])
	s.begin(s.p, nil, s.both())
	s.kill(s.p)
	s.Pass(simring.AfterLease)
}

// votesOn reports whether a node stores Paxos state for a key.
func votesOn(n *simring.Node, key []byte) bool {
	it, err := n.Engine.Read(n.Life, &request.Read{Table: simring.PaxosTable, Keys: [][]byte{key}, Now: n.Host.Now().Unix()})
	n.Must(err)
	defer it.Close()
	return it.NextPartition() && it.NextRow() != nil
}

// histories are the orders of events for which the protocol has a rule.
var histories = map[string]func(*stage){
	"the coordinator dies when one partition has accepted": func(s *stage) {
		s.hold(s.p, simring.Accepts, s.bs...)
		s.begin(s.p, nil, s.both())
		s.kill(s.p)
		s.ends(0, 0)
	},
	"the coordinator dies when all have accepted": func(s *stage) {
		s.hold(s.p, simring.Commits, s.Nodes...)
		s.begin(s.p, nil, s.both())
		s.kill(s.p)
		s.ends(1, 1)
	},
	"the coordinator dies when one partition has applied": func(s *stage) {
		s.hold(s.p, simring.Commits, s.bs...)
		s.begin(s.p, nil, s.both())
		s.kill(s.p)
		s.Pass(simring.AfterLease)
		s.without(nil, []int{s.b}, []int{s.b})
		s.ends(1, 2)
	},
	"the coordinator pauses, loses a mark, and wakes": func(s *stage) {
		h := s.hold(s.p, simring.Accepts, s.bs...)
		paused := s.begin(s.p, nil, s.both())
		s.Pass(simring.AfterLease)
		s.without(nil, nil, []int{s.a})
		s.deliver(h)
		s.ends(2, 1)
		s.told(paused, serializable.Committed)
	},
	"another node commits it, and the coordinator wakes": func(s *stage) {
		h := s.hold(s.p, simring.Accepts, s.bs[1:]...)
		paused := s.begin(s.p, nil, s.both())
		s.Pass(simring.AfterLease)
		s.hold(s.q, simring.Prepares, s.bs[2])
		s.without(nil, nil, []int{s.a})
		s.deliver(h)
		s.ends(2, 1)
		s.told(paused, serializable.Committed)
	},
	"a minority has accepted, and is asked": func(s *stage) {
		s.minority()
		s.without([]*simring.Node{s.as[2], s.bs[2]}, s.both(), nil)
		s.ends(1, 1)
	},
	"a minority has accepted, and is passed over": func(s *stage) {
		s.minority()
		s.without([]*simring.Node{s.as[0], s.bs[0]}, []int{s.a}, nil)
		s.without([]*simring.Node{s.as[2], s.bs[2]}, s.both(), nil)
		s.ends(0, 0)
	},
	"a minority has accepted, and is away while the others purge": func(s *stage) {
		s.minority()
		s.as[0].Crash()
		s.bs[0].Crash()
		s.without(nil, nil, []int{s.a})
		s.Pass(10 * s.Keep)
		for _, n := range s.Nodes {
			n.PurgeVotes()
		}
		if votesOn(s.as[1], s.Partition(s.a).Key) {
			s.T.Error("a voter keeps its state for a node that is down")
		}
		s.Fault(2, nil)
		s.without([]*simring.Node{s.as[2], s.bs[2]}, s.both(), nil)
		s.ends(1, 0)
	},
	"a majority has accepted, and is away while the others purge": func(s *stage) {
		s.hold(s.p, simring.Accepts, s.as[2], s.bs[2])
		s.hold(s.p, simring.Commits, s.Nodes...)
		s.begin(s.p, nil, s.both())
		s.kill(s.p)
		for _, n := range slices.Concat(s.as[:2], s.bs[:2]) {
			n.Crash()
		}
		s.Pass(10 * s.Keep)
		s.ends(1, 1)
	},
	"a voter is away with the first ballot of a transaction that is half rescued": func(s *stage) {
		s.hold(s.p, simring.Accepts, s.as[2], s.bs[2])
		s.hold(s.p, simring.Commits, s.as...)
		s.begin(s.p, nil, s.both())
		s.kill(s.p)
		s.as[0].Crash()
		for _, n := range s.Nodes {
			s.hold(n, simring.Accepts, s.as[2])
		}
		s.Pass(10 * s.Keep)
		s.Fault(2, nil)
		s.as[1].Crash()
		s.holds = nil
		s.Pass(simring.AfterLease)
		s.without(nil, s.both(), nil)
		s.ends(1, 1)
	},
	"a late finish meets the next mark": func(s *stage) {
		late := s.hold(s.p, simring.Finishes, s.as...)
		s.begin(s.p, nil, s.both())
		s.Pass(simring.AfterLease)
		s.without(nil, s.both(), nil)
		s.hold(s.q, simring.Commits, s.as...)
		s.begin(s.q, nil, s.both())
		s.kill(s.q)
		s.deliver(late)
		s.ends(2, 2)
	},
	"a slow replica keeps the mark of a transaction that is over": func(s *stage) {
		s.hold(s.p, simring.Commits, s.as[0], s.bs[0])
		s.hold(s.p, simring.Finishes, s.as[0], s.bs[0])
		s.begin(s.p, nil, s.both())
		s.without([]*simring.Node{s.as[0], s.bs[0]}, nil, []int{s.a})
		s.ends(2, 1)
	},
	"each of two transactions reads what the other writes": func(s *stage) {
		h := s.hold(s.p, simring.Accepts, s.Nodes...)
		first := s.begin(s.p, []int{s.a}, []int{s.b})
		s.Pass(simring.AfterLease)
		s.without(nil, []int{s.b}, []int{s.a})
		s.deliver(h)
		s.ends(1, 1)
		s.told(first, serializable.Committed)
	},
	"what it has read changes before it reaches what it writes": func(s *stage) {
		h := s.hold(s.p, simring.Prepares, s.bs...)
		s.begin(s.p, []int{s.a}, []int{s.b})
		s.Pass(simring.AfterLease)
		s.without(nil, nil, []int{s.a})
		s.without(nil, []int{s.b}, nil)
		s.deliver(h)
		s.ends(1, 1)
	},
	"a transaction passes between the two halves of a read": func(s *stage) {
		h := s.hold(s.p, simring.Prepares, s.bs...)
		read := s.begin(s.p, s.both(), nil)
		s.without(nil, nil, s.both())
		s.deliver(h)
		s.ends(1, 1)
		s.told(read, serializable.Committed)
	},
	"a late answer to the first look has what the second one finds": func(s *stage) {
		late, half := s.hold(s.p, simring.Prepares, s.as[2]), s.hold(s.p, simring.Prepares, s.bs...)
		read := s.begin(s.p, s.both(), nil)
		s.without(nil, nil, s.both())
		second := s.hold(s.p, simring.Prepares, s.as[:2]...)
		s.deliver(half)
		s.deliver(late)
		s.deliver(second)
		s.ends(1, 1)
		s.told(read, serializable.Committed)
	},
	"a transaction passes between the two halves of a failed condition": func(s *stage) {
		for _, list := range [][]*simring.Node{s.as, s.bs} { // replicas that differ make it read after the promises
			s.hold(s.q, simring.Commits, list[0])
		}
		s.without(nil, nil, s.both())
		s.holds = nil
		s.hold(s.p, 0, s.as[2], s.bs[2])
		h := s.hold(s.p, messaging.Read, s.bs...)
		s.q.Host.Skew(-time.Minute) // an older request does not wait for its turn
		s.kill(s.q)
		s.Start(s.p, s.both(), []int{s.b}, func([]serializable.Read) bool { return false }, nil)
		s.Pass(simring.Moment)
		s.without(nil, nil, s.both())
		s.deliver(h)
		s.ends(2, 2)
	},
	"one voter answers before a commit, and the other has missed it": func(s *stage) {
		s.hold(s.p, simring.Prepares, s.as[0])
		s.hold(s.p, simring.Accepts, s.as[0])
		commit := s.hold(s.p, simring.Commits, s.as[0], s.as[2])
		s.hold(s.p, simring.Commits, s.as[1])
		s.begin(s.p, nil, []int{s.a})
		s.hold(s.q, 0, s.as[2])
		prepare := s.hold(s.q, simring.Prepares, s.as[1])
		s.begin(s.q, []int{s.a}, []int{s.a})
		s.deliver(commit)
		s.deliver(prepare)
		s.ends(2, 0)
	},
	"one voter refuses, and the one that could outvote it is silent": func(s *stage) {
		s.hold(s.q, 0, s.as[2])
		h := s.hold(s.q, simring.Accepts, s.as[0])
		refused := s.begin(s.q, nil, []int{s.a})
		s.Pass(simring.AfterLease)
		s.hold(s.p, simring.Prepares, s.as[1:]...)
		s.begin(s.p, nil, []int{s.a})
		s.kill(s.p)
		s.deliver(h)
		s.Pass(10 * simring.Moment)
		s.told(refused, serializable.Committed)
		s.ends(1, 0)
	},
	"the power fails after the promises": func(s *stage) {
		low := s.hold(s.p, simring.Accepts, s.Nodes...)
		s.begin(s.p, []int{s.a}, []int{s.a})
		s.Pass(simring.AfterLease)
		high := s.hold(s.q, simring.Accepts, s.Nodes...)
		s.begin(s.q, []int{s.a}, []int{s.a})
		for _, n := range s.as {
			s.kill(n)
		}
		s.deliver(low)
		s.deliver(high)
		s.ends(2, 0)
	},
	"the power fails after the votes": func(s *stage) {
		s.hold(s.p, simring.Commits, s.bs...)
		s.begin(s.p, nil, s.both())
		s.CutPower()
		s.ends(1, 1)
	},
	"the power fails after the answer": func(s *stage) {
		s.hold(s.p, simring.Commits, s.as[0])
		s.told(s.begin(s.p, nil, s.both()), serializable.Committed)
		if err := s.as[0].Engine.Sync(); err != nil {
			s.T.Fatal(err)
		}
		s.CutPower()
		s.without(s.as[2:], nil, []int{s.a})
		s.ends(2, 1)
	},
}

func TestHistories(t *testing.T) {
	harness.Tier2(t)
	for name, script := range histories {
		t.Run(name, func(t *testing.T) {
			for odd := range 2 {
				script(newStage(t, uint64(odd), odd))
			}
		})
	}
}

// TestTransactionsDieAtEachMessage kills a coordinator when a step has reached some voters, for each step and each set of voters.
// Other transactions follow, each with majorities of its own.
func TestTransactionsDieAtEachMessage(t *testing.T) {
	harness.Tier2(t)
	for seed := range harness.Seeds(t, 1) {
		s := newStage(t, seed, int(seed%2))
		random, voters := s.World.Rand(), slices.Concat(s.as, s.bs)
		for _, verb := range []messaging.Verb{simring.Prepares, simring.Accepts, simring.Commits, simring.Finishes} {
			for set := range 1 << len(voters) {
				s.hold(s.p, verb, sliceutil.Filter(voters, func(n *simring.Node) bool { return set>>slices.Index(voters, n)&1 == 1 })...)
				s.begin(s.p, s.both(), s.both())
				s.kill(s.p)
				s.Pass(simring.AfterLease)
				for _, reads := range [][]int{{s.both()[random.IntN(2)]}, s.both()} {
					s.without([]*simring.Node{s.as[random.IntN(3)], s.bs[random.IntN(3)]}, reads, reads[:random.IntN(2)])
					s.Pass(simring.AfterLease)
				}
			}
		}
		s.Pass(4 * time.Second)
		s.Judge(s.q, s.both())
	}
}
