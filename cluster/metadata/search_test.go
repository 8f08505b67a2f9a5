package metadata

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/vfs"
)

const listen = 500 * time.Millisecond

func ownSeed(o *Options) { o.Seeds, o.Listen = []netip.AddrPort{o.Self.Node.Internode}, listen }

// wipe starts node i with an empty disk.
func (r *testRing) wipe(i int, adjust ...func(*Options)) *node {
	n := r.nodes[i]
	if n.host.Up() {
		n.host.Crash()
	}
	r.world.Run(2 * beatEvery) // without gossip, a beat shows the others that it is missing
	n.host.Mount(vfs.NewMem())
	r.restart(i, adjust...)
	r.await("the start ends", 30*time.Second, func() bool { return n.joined || n.err != nil })
	return n
}

// TestEmptyFolder starts the only seed of a cluster with an empty folder.
func TestEmptyFolder(t *testing.T) {
	r := formed(t, 2, 3)
	cluster, dead := r.nodes[1].machine.State().Cluster.ID, r.nodes[0].machine.HostID()
	if n := r.wipe(0, ownSeed); n.err == nil || !strings.Contains(n.err.Error(), "--replace-address "+addr(0).String()) {
		t.Fatalf("without a flag: %v", n.err)
	}
	replace := func(o *Options) { o.Replace = addr(0) }
	for attempt := range 2 { // the first replacement dies before it has its data
		n := r.wipe(0, ownSeed, replace)
		if n.err != nil {
			t.Fatalf("attempt %d: %v", attempt, n.err)
		}
		s := n.machine.State()
		if l := s.lost(dead); s.Cluster.ID != cluster || l == nil || l.Successor != n.machine.HostID() || len(s.Topology.Nodes()) != 4 {
			t.Fatalf("attempt %d: cluster %v of %d nodes, lost %v", attempt, s.Cluster.ID, len(s.Topology.Nodes()), s.Lost)
		}
	}
}

// TestSeedThatIsNoMember starts a node with an empty folder that is the seed of all members. It joins only if something besides their
// calls says that it belongs to them. Otherwise it founds a cluster without delay.
func TestSeedThatIsNoMember(t *testing.T) {
	plain, byName := func(*Options) {}, func(o *Options) { o.SeedsByName = true }
	for name, c := range map[string]struct {
		adjust      func(*Options)
		named       []netip.AddrPort
		down, joins bool
	}{
		"its own seed":                      {adjust: plain},
		"its own seed, a member is down":    {adjust: plain, down: true},
		"a host name":                       {adjust: byName},
		"the seed's name, a member is down": {adjust: byName, named: []netip.AddrPort{addr(3)}, down: true, joins: true},
		"another name, a member is down":    {adjust: byName, named: []netip.AddrPort{}, down: true},
		"a name, an older member is down":   {adjust: byName, down: true, joins: true},
		"a second seed":                     {adjust: func(o *Options) { o.Seeds = append(o.Seeds, netip.AddrPort{}) }, joins: true},
		"a removed node that rejoins":       {adjust: func(o *Options) { o.Rejoins = true }, joins: true},
		"a replacement":                     {adjust: func(o *Options) { o.Replace = addr(2) }, down: true, joins: true},
		"the stable name of a member":       {adjust: func(o *Options) { o.StableName = "pod2" }, down: true, joins: true},
		"a stable name that no member has":  {adjust: func(o *Options) { o.StableName = "pod7" }, down: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range simulator.Seeds(t, 3) {
				r := newRing(t, seed, 3)
				for i := range r.nodes {
					r.restart(i, func(o *Options) { o.StableName = fmt.Sprint("pod", i) })
				}
				r.await("a cluster", 30*time.Second, r.whole)
				for _, n := range r.nodes {
					n.machine.opts.Seeds = []netip.AddrPort{addr(3)}
					n.machine.opts.NamedSeeds = func() []netip.AddrPort { return c.named }
				}
				if c.down {
					r.nodes[2].host.Crash()
				}
				r.world.Run(3 * beatEvery)
				n := r.outsider(addr(3), c.adjust)
				n.machine.Knock(addr(0), true)
				r.await("the start ends", map[bool]time.Duration{false: 2 * listen, true: 30 * time.Second}[c.joins], func() bool { return n.joined })
				n.machine.Knock(addr(0), true)
				r.world.Run(time.Second)
				if joins := r.nodes[0].machine.State().Node(n.machine.HostID()) != nil; joins != c.joins || n.machine.halted != nil {
					t.Errorf("the node has joined: %t; it ends with %v", joins, n.machine.halted)
				}
			}
		})
	}
}

// TestReplaceDisplaced replaces a dead node whose address another member has taken meanwhile.
func TestReplaceDisplaced(t *testing.T) {
	r := formed(t, 2, 4)
	dead := r.nodes[3].machine.HostID()
	r.nodes[2].host.Crash()
	r.nodes[3].host.Crash()
	r.nodes[3].host.Move(addr(9))
	r.nodes[2].host.Move(addr(3))
	r.restart(2)
	r.await("the log has the address", 20*time.Second, func() bool { return Displaced(r.nodes[0].machine.State().Node(dead)) })
	if n := r.wipe(3, func(o *Options) { o.Replace = addr(3) }); n.err != nil || !n.machine.State().IsLost(dead) {
		t.Fatal(n.err)
	}
}

// TestReplaceJustMoved replaces a node that died right after a move. The seed hears of its last address a moment after
// the new node has asked.
func TestReplaceJustMoved(t *testing.T) {
	r := formed(t, 2, 5)
	dead := r.nodes[3].machine.HostID()
	for _, n := range r.nodes[1:] {
		r.world.Cut(n.host, r.nodes[0].host)
	}
	r.nodes[3].host.Crash()
	r.nodes[3].host.Move(addr(9))
	r.restart(3)
	r.await("the log has the address", 20*time.Second, func() bool { return r.nodes[1].machine.State().Node(dead).Internode == addr(9) })
	r.nodes[3].host.Crash()
	fresh := &node{ring: r, host: r.world.AddHost(addr(8))}
	o := r.options(3)
	o.Self.Node.Internode, o.Self.Node.Native, o.Seeds, o.Replace = addr(8), addr(8), []netip.AddrPort{addr(0)}, addr(9)
	fresh.start(o)
	r.world.After(time.Second, r.world.Heal)
	r.await("the start ends", 30*time.Second, func() bool { return fresh.joined || fresh.err != nil })
	if fresh.err != nil || !fresh.machine.State().IsLost(dead) {
		t.Fatal(fresh.err)
	}
	if n := r.wipe(4, func(o *Options) { o.Replace = addr(7) }); n.err == nil {
		t.Error("an address that no node had was replaced")
	}
}

// TestStartOrders starts new nodes in any order and at any distance, with one list of seeds or each with itself first.
// With ordered starts each waits until the one before is ready, and names do not resolve before their node runs. There
// must be one cluster.
func TestStartOrders(t *testing.T) {
	for seed := range simulator.Seeds(t, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := newRing(t, seed, 2+int(seed%4))
			random, ordered := r.world.Rand(), seed%3 == 0
			seeds, ownFirst := 1+random.IntN(len(r.nodes)), random.IntN(2) == 0
			order := random.Perm(len(r.nodes))
			if ordered {
				slices.SortStableFunc(order, func(a, b int) int { return min(a/seeds, 1) - min(b/seeds, 1) }) // seeds first
			}
			for _, n := range r.nodes {
				n.host.Crash()
			}
			for _, i := range order {
				r.restart(i, func(o *Options) {
					o.Seeds, o.Listen = nil, listen
					for k := range seeds {
						if ordered && k != i && !r.nodes[k].host.Up() {
							o.Seeds = append(o.Seeds, netip.AddrPort{})
						} else {
							o.Seeds = append(o.Seeds, addr(k))
						}
					}
					if ownFirst && i < seeds {
						o.Seeds[0], o.Seeds[i] = o.Seeds[i], o.Seeds[0]
					}
				})
				if ordered {
					r.await("the node is ready", seedPatience+5*time.Second, func() bool { return r.nodes[i].joined })
				} else {
					r.world.Run(time.Duration(random.IntN(1+[]int{0, 50, 4000}[random.IntN(3)])) * time.Millisecond)
				}
			}
			r.await("one cluster", 30*time.Second, r.whole)
		})
	}
}

// TestAddressOfSilentMember starts a new node at the address of a member, which comes back at another address ten seconds later. The new
// node joins only if its seeds name the cluster.
func TestAddressOfSilentMember(t *testing.T) {
	for seed, joins := range map[netip.AddrPort]bool{addr(0): true, addr(2): false} {
		r := formed(t, 1, 3)
		r.nodes[2].host.Crash()
		r.nodes[2].host.Move(addr(9))
		r.world.Run(2 * beatEvery)
		n := r.outsider(addr(2), func(o *Options) { o.Seeds = []netip.AddrPort{seed} })
		r.world.Run(10 * time.Second)
		r.restart(2)
		if r.await("the start ends", time.Minute, func() bool { return n.joined || n.err != nil }); (n.err == nil) != joins {
			t.Errorf("with the seed %v, the start ends with: %v", seed, n.err)
		}
	}
}

// TestSlowFirstSeed starts the first seed shortly before the second one would found a cluster. The first seed then falls silent, as it does
// while it writes its first metadata to a slow disk. The second seed may found a cluster only if that silence lasts.
func TestSlowFirstSeed(t *testing.T) {
	for name, c := range map[string]struct{ onlyAsks, dies bool }{"it answers": {}, "it only asks": {onlyAsks: true}, "it dies": {dies: true}} {
		t.Run(name, func(t *testing.T) {
			for seed := range simulator.Seeds(t, 3) {
				r := newRing(t, seed, 3)
				first, second := r.nodes[0], r.nodes[1]
				first.host.Crash()
				r.restart(1)
				r.restart(2)
				r.world.Run(seedPatience - 8*time.Second)
				if c.onlyAsks {
					first.host.Restart()
					first.host.Call(addr(1), messaging.Message{Verb: messaging.Discover, Timeout: time.Second}, func([]byte, error) {})
				} else {
					r.restart(0, func(o *Options) { o.Listen, o.Seeds = time.Minute, o.Seeds[:1] }) // it asks nobody
				}
				r.world.Run(2 * time.Second)
				first.host.Crash()
				r.world.Run(12 * time.Second)
				if second.joined {
					t.Fatal("the second seed has founded a cluster")
				}
				if c.dies {
					r.await("the second seed founds a cluster", seedPatience, func() bool { return second.joined })
					continue
				}
				r.restart(0)
				r.await("one cluster", 30*time.Second, r.whole)
			}
		})
	}
}

func TestUnresolvedSeedIsNamed(t *testing.T) {
	var log strings.Builder
	r := newRing(t, 2, 2)
	r.nodes[0].host.Crash()
	r.restart(1, func(o *Options) {
		o.Seeds, o.Log = []netip.AddrPort{addr(0), {}}, slog.New(slog.NewTextHandler(&log, nil))
	})
	r.await("a complaint", 2*time.Minute, func() bool { return strings.Contains(log.String(), "Waiting for a cluster") })
	if want := addr(0).String() + ", a name that does not resolve"; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %q: %s", want, &log)
	}
}
