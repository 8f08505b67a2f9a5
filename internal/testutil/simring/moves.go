package simring

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// MovingRing is a simulated cluster whose ring changes.
type MovingRing struct {
	*Ring
	Members []*Member
	Dcs     []string
	tokens  int
	// Newest is the newest state that any node has applied.
	Newest      *metadata.State
	pipes       []*pipe
	streamDelay time.Duration
	// Rough says that faults happen. Mortal says that one node may still die for good; then every replication in the run
	// has at least leastCopies, which is 2.
	Rough, Mortal bool
	leastCopies   int
	// Joint says that nodes join and leave in groups. The variable SIMULATOR_JOINT sets it in the tests of feeds and transactions too.
	Joint bool
	seen  map[string]int
	// Returned is called when a node that was cut off is back, before it has heard what it has missed.
	Returned func(*Member)
	// Opened, unless nil, is called when a node has opened its data.
	Opened func(*Member)
}

// NewMovingRing starts the cluster that a seed draws.
func NewMovingRing(r *Ring, seed uint64, seen map[string]int) *MovingRing {
	copies := 1 + int(seed%3)
	c := &MovingRing{
		Ring: r, Dcs: []string{"dc1", "dc2"}[:1+seed/3%2], tokens: []int{1, 3, 16}[seed/6%3],
		seen: seen, leastCopies: 1, Joint: os.Getenv("SIMULATOR_JOINT") != "",
	}
	random := c.World.Rand()
	if c.Mortal = copies > 1 && random.IntN(2) == 0; c.Mortal {
		c.leastCopies = 2
	}
	c.streamDelay = []time.Duration{time.Millisecond, 50 * time.Millisecond, 1500 * time.Millisecond}[random.IntN(3)]
	if c.Hintless = random.IntN(3) == 0 || c.streamDelay > time.Second; c.Hintless {
		c.Deletions.Options.GCGraceSeconds = 2
	}
	c.found(copies)
	return c
}

// Change lets operators and faults work for the time competing, and reports whether the ring then comes to rest.
func (c *MovingRing) Change() bool {
	w, random := c.World, c.World.Rand()
	for at := 2 * time.Second; at < Competing*3/4; at += time.Duration(random.IntN(4000)) * time.Millisecond {
		w.After(at, c.operate)
	}
	c.Rough, w.Faults.Drop = true, random.Float64()*0.02
	w.After(0, c.disturb) // so that replicas differ when the first move begins
	c.Sicken(Competing)
	c.Run(Competing)
	c.Rough, w.Faults.Drop, c.streamDelay = false, 0, time.Millisecond
	c.Run(LongestFault)
	if !c.Until(5*time.Minute, c.AtRest) {
		c.T.Errorf("stuck: %+v", c.Newest.Motion)
		return false
	}
	return true
}

// Until runs the simulation until a condition holds, and reports whether that was within the limit.
func (c *MovingRing) Until(limit time.Duration, done func() bool) bool {
	return c.World.RunUntil(limit, func() bool {
		synctest.Wait()
		return done()
	})
}

// found starts the first nodes and creates the keyspace.
func (c *MovingRing) found(copies int) {
	for i := range max(3+c.World.Rand().IntN(3), 3*len(c.Dcs)) {
		c.add(c.Dcs[i%len(c.Dcs)], netip.AddrPort{})
	}
	for _, change := range []schema.Change{c.keyspace(copies, copies), c.someTable(), nil} {
		if c.Run(500 * time.Millisecond); !c.Until(time.Minute, c.AtRest) {
			c.T.Fatal("the cluster does not start")
		}
		if change != nil {
			c.Alter(c.Members[0], change)
		}
	}
}

func (c *MovingRing) add(dc string, replace netip.AddrPort) {
	a := netip.MustParseAddrPort(fmt.Sprintf("127.0.0.%d:7000", len(c.Nodes)+1))
	m := &Member{Node: &Node{Ring: c.Ring, Host: c.World.AddHost(a)}, cluster: c, options: metadata.Options{
		Path: "metadata.log", Base: schema.NewSnapshot(), Replace: replace, HasData: func(s *schema.Snapshot) bool { return s.Keyspaces.At("ks") != nil },
		Self: metadata.Register{
			Format: metadata.WideFormat, Cluster: "c", Partitioner: token.Murmur3{}.Class(), NumTokens: c.tokens, Copies: 3, Node: metadata.NodeRecord{Internode: a, Native: a, DC: dc, Rack: "r"},
		},
	}}
	for _, x := range c.Members {
		m.options.Seeds = append(m.options.Seeds, x.Host.Addr())
	}
	m.Node.Member, c.Nodes, c.Members = m, append(c.Nodes, m.Node), append(c.Members, m)
	m.Boot()
}

func (c *MovingRing) keyspace(copies ...int) schema.Change {
	replication := map[string]string{"class": "NetworkTopologyStrategy"}
	for i, dc := range c.Dcs {
		replication[dc] = fmt.Sprint(copies[i])
	}
	return &schema.PutKeyspace{Name: "ks", DurableWrites: true, Replication: replication}
}

// someTable returns a new table for the log. The engines keep the tables of Ring.
func (c *MovingRing) someTable() schema.Change {
	t := NewTable(1, types.TInt)
	t.Name, t.ID, t.NextColumn = fmt.Sprint("t", len(c.Nodes), "_", c.Newest.Epoch), schema.UUID{9, byte(len(c.Nodes)), byte(c.Newest.Epoch)}, 4
	t.Options, t.Regular = schema.DefaultOptions(), nil
	t.Finish()
	return &schema.PutTable{Table: t}
}

// Alter proposes a change of the schema, after which data move to any new replicas.
func (c *MovingRing) Alter(by *Member, change schema.Change) {
	by.Propose(&metadata.Command{Spread: true, Schema: &metadata.SchemaChange{
		Base: by.Machine.State().Schema.Epoch, Change: schema.AppendChange(nil, change),
	}}, func(o metadata.Outcome) {
		if o.Refused != "" && !o.Stale {
			c.T.Error(o.Refused)
		}
	})
}

// Serving returns the nodes that take clients.
func (c *MovingRing) Serving() []*Member {
	return slices.DeleteFunc(slices.Clone(c.Members), func(m *Member) bool { return !m.Host.Up() || m.Away })
}

// operate does what an operator might.
func (c *MovingRing) operate() {
	random, serving := c.World.Rand(), c.Serving()
	if len(serving) == 0 {
		return
	}
	m := serving[random.IntN(len(serving))]
	step := func(s metadata.MoveStep) { m.Propose(&metadata.Command{Move: &s}, func(metadata.Outcome) {}) }
	spare := len(slices.DeleteFunc(serving, func(x *Member) bool { return x.departs || x.Self.DC != m.Self.DC })) > 2
	switch kind := random.IntN(9); {
	case c.Joint && c.operateJointly(m):
	case kind < 2 && spare && c.Mortal && !slices.ContainsFunc(c.Members, func(x *Member) bool { return x.departs }):
		c.kill(m, kind == 0)
	case kind < 3 && spare && (c.Mortal || c.leastCopies == 1 || len(c.Newest.Topology.Nodes()) > 4):
		m.departs = true
		step(metadata.MoveStep{Action: metadata.Leave, Node: m.Self.ID})
	case kind < 5 && c.tokens == 1:
		step(metadata.MoveStep{Action: metadata.Relocate, Node: m.Self.ID, Token: token.Murmur3{}.Random(random)})
	case kind == 5 && len(c.Newest.Moves) > 0 && len(c.Newest.Lost) == 0 && (c.Mortal || c.leastCopies == 1):
		step(metadata.MoveStep{Action: metadata.Cancel, Node: c.Newest.Moves[0].Node})
	case kind == 6 || kind == 7:
		c.Alter(m, c.keyspace(c.leastCopies+random.IntN(4-c.leastCopies), c.leastCopies+random.IntN(4-c.leastCopies)))
	default:
		if c.Alter(m, c.someTable()); len(c.Members)-len(c.Serving()) < 2 {
			c.add(m.Self.DC, netip.AddrPort{})
		}
	}
}

// kill ends a node for good, and has it replaced or removed.
func (c *MovingRing) kill(m *Member, replace bool) {
	c.Mortal, m.departs, m.Gone = false, true, true
	m.Crash()
	if replace {
		c.add(m.Self.DC, m.Host.Addr())
		return
	}
	var remove func()
	remove = func() {
		if c.Newest.Node(m.Self.ID) == nil || c.Newest.IsLost(m.Self.ID) {
			return
		}
		for _, x := range c.Serving() {
			x.Propose(&metadata.Command{Move: &metadata.MoveStep{Action: metadata.Remove, Node: m.Self.ID}}, func(metadata.Outcome) {})
		}
		c.World.After(2*time.Second, remove)
	}
	remove()
}

// reached notes that a node has applied a state.
func (c *MovingRing) reached(s *metadata.State, by *Member) {
	old := c.Newest
	if old != nil && s.Epoch <= old.Epoch {
		return
	}
	if c.Newest = s; old == nil {
		return
	}
	c.World.Note("epoch %d: lost %v, unclean %v, placed %v", s.Epoch, s.Lost, s.Unclean, s.Placed)
	for _, m := range s.Moves {
		if m.Epoch == s.Epoch {
			c.World.Note("move %d, %s of %v%v: phase %d", m.ID, m.Kind, m.Node, m.Replication, m.Phase)
			c.point(fmt.Sprint("phase ", m.Phase), by)
			c.endanger(s, m)
		}
	}
	if len(s.Moves) > max(len(old.Moves), 1) {
		c.seen["moves begun beside another"]++
	}
	for _, m := range old.Moves {
		if s.Move(m.ID) == nil {
			c.seen[fmt.Sprintf("%s, completed: %t", m.Kind, m.Phase == metadata.Finishing)]++
			if c.Joint && len(m.Tokens) > 1 && !old.Replaces(m.Node) && m.Phase > metadata.Announced {
				c.seen[fmt.Sprintf("joint %s, completed: %t", m.Kind, m.Phase == metadata.Finishing)]++
			}
			c.point("end of a move", by)
		}
	}
	for _, m := range c.Members {
		if m.Self != nil && old.Node(m.Self.ID) != nil && s.Node(m.Self.ID) == nil {
			m.departs, m.Left = true, true
		}
	}
}

// LongestFault is how long a node is down, paused or cut off at most.
const LongestFault = 4 * time.Second

// point is a named moment at a node, after which a fault may follow.
func (c *MovingRing) point(name string, at *Member) {
	chance := 4
	if name[0] == 's' { // a stream has many
		chance = 60
	}
	if random := c.World.Rand(); c.Rough && random.IntN(chance) == 0 {
		c.seen["faults after "+name]++
		c.World.After(time.Duration(random.IntN(3000))*time.Microsecond, []func(){c.disturb, func() { c.Hit(at) }}[random.IntN(2)])
	}
}

func (c *MovingRing) disturb() { c.Hit(c.Members[c.World.Rand().IntN(len(c.Members))]) }

// Hit brings about a drawn fault of a running member, which ends within LongestFault.
func (c *MovingRing) Hit(m *Member) {
	w := c.World
	length := time.Duration(w.Rand().Int64N(int64(LongestFault - time.Second/10)))
	switch kind := w.Rand().IntN(3); {
	case !m.Host.Up():
	case kind == 0:
		m.Crash()
		w.After(length, func() {
			m.Host.Restart()
			m.Boot()
		})
	case kind == 1:
		m.Host.Pause(length)
	default:
		c.Isolate(m, length)
	}
}

// Isolate cuts a member off from all others for some time.
func (c *MovingRing) Isolate(m *Member, length time.Duration) {
	w := c.World
	w.Partition(m.Host)
	m.CutOff = true
	w.After(length, func() {
		w.Heal()
		for _, x := range c.Nodes {
			x.CutOff = false
		}
		c.Returned(m)
	})
}

// streamed uses the two worst moments of a stream: the receiver compacts just before old rows arrive, and the sender is
// cut off just before reads leave it. That matters most with one copy.
func (c *MovingRing) streamed(p *pipe, kind string) {
	switch {
	case kind == "FILE" && c.streamDelay > time.Second:
		c.Compact(p.from)
	case kind == "COMPLETE" && c.Rough && c.World.Rand().IntN(1+6*(len(p.from.KnownPlacement().Sets()[0])-1)) == 0:
		c.Isolate(c.Members[p.to.Addr().As4()[3]-1], LongestFault-time.Second/10)
	}
}

// AtRest reports whether all moves and cleanups are over, and all nodes know it.
func (c *MovingRing) AtRest() bool {
	s := c.Newest
	return s.AtRest() && len(s.Unclean) == 0 && !slices.ContainsFunc(c.Members, func(m *Member) bool {
		if m.Gone || m.Left {
			return m.Gone && ring.Has(s.Topology.Nodes(), m.Self.ID)
		}
		return m.Away || m.Machine.State().Epoch < s.Epoch
	})
}

// operateJointly does something to a group of nodes in the data center of the node "by". It returns false if it has done nothing.
func (c *MovingRing) operateJointly(by *Member) bool {
	random := c.World.Rand()
	staying := sliceutil.Filter(c.Serving(), func(m *Member) bool { return !m.departs && m.Self.DC == by.Self.DC })
	switch kind := random.IntN(6); {
	case slices.ContainsFunc(c.Newest.Topology.Nodes(), c.Newest.Enters):
		return kind > 0 // most groups get the time to finish
	case len(staying) > 4 && kind < 4:
		by.widen()
		for i, m := range staying[:2] {
			m.departs = true
			c.leaveTogether(m, time.Duration(i*random.IntN(900))*time.Millisecond)
		}
	case len(c.Members) < 8:
		c.seen["groups"]++
		for range 2 + random.IntN(2) {
			c.World.After(time.Duration(random.IntN(900))*time.Millisecond, func() { c.add(by.Self.DC, netip.AddrPort{}) })
		}
	default:
		return false
	}
	return true
}

// leaveTogether asks for a decommission after a delay, and asks again while it has to wait and faults still happen.
func (c *MovingRing) leaveTogether(m *Member, delay time.Duration) {
	c.World.After(delay, func() {
		if !m.Host.Up() || !c.Rough {
			return
		}
		m.Propose(&metadata.Command{Move: &metadata.MoveStep{Action: metadata.Leave, Node: m.Self.ID, Together: true}}, func(o metadata.Outcome) {
			if o.Stale {
				c.leaveTogether(m, 300*time.Millisecond)
			}
		})
	})
}

// endanger may kill a joiner or a source for good, soon after a joint join has begun a phase.
func (c *MovingRing) endanger(s *metadata.State, x *metadata.Move) {
	random := c.World.Rand()
	if !c.Joint || x.Kind != metadata.Joining || len(x.Tokens) < 2 || x.Phase != metadata.Moving && random.IntN(6) > 0 {
		return
	}
	kind := random.IntN(3)
	role, nodes := "sources", s.Shifts(x).Nodes((*ring.Shift).Losers)
	if kind == 0 {
		role, nodes = "joiners", s.Shifts(x).Nodes((*ring.Shift).Gainers)
	}
	c.World.After(time.Duration(random.Int64N(int64(200*time.Millisecond+4*c.streamDelay))), func() {
		m := sliceutil.Find(c.Members, func(m *Member) bool { return m.Host.Up() && ring.Has(nodes, m.Self.ID) })
		if m != nil && c.Mortal && c.Rough && !slices.ContainsFunc(c.Members, func(m *Member) bool { return m.departs }) {
			c.seen[role+" killed"]++
			c.kill(m, kind == 1)
		}
	})
}

// Compact lets a node purge what it may.
func (c *MovingRing) Compact(m *Member) {
	if !m.Host.Up() || m.Engine == nil || !c.Hintless {
		return
	}
	m.CompactedAt.Store(c.World.Now().Unix())
	if err := errors.Join(m.Engine.Flush(m.Life, c.Deletions.ID), m.Engine.Compactions().Major(m.Life, c.Deletions.ID, false)); err != nil {
		c.T.Error(err)
	}
}
