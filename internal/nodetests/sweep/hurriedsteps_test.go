package sweep

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
)

const (
	// attention is the longest time for which the hurried operator watches a command or a start.
	attention = 15 * time.Second
	// maxMembers bounds the ring, so that a seed stays cheap.
	maxMembers = 6
)

// hurriedStep is a kind of thing that the operator does, or that happens to a machine.
type hurriedStep struct {
	name   string
	weight int
	// take reports whether the step was seen to take effect. If the step is not possible now, it notes nothing in the journal.
	take func(*operator) bool
}

func (s hurriedStep) counter() string { return "steps: " + s.name }

var hurriedSteps = []hurriedStep{
	{"change the replication", 3, (*operator).changeReplication},
	{"lower the replication beside a down node", 5, (*operator).lowerReplication},
	{"undo a change of the replication", 8, (*operator).undoReplication},
	{"join", 2, func(o *operator) bool { return o.join(true) }},
	{"join without data", 3, func(o *operator) bool { return o.join(false) }},
	{"several join together", 3, (*operator).joinTogether},
	{"several leave together", 3, (*operator).leaveTogether},
	{"cancel a join", 1, (*operator).cancelJoin},
	{"cancel a decommission", 1, (*operator).cancelDecommission},
	{"decommission", 2, func(o *operator) bool { return o.decommission() }},
	{"decommission --force", 1, func(o *operator) bool { return o.decommission("--force") }},
	{"removenode", 2, func(o *operator) bool { return o.remove(o.downNode()) }},
	{"assassinate", 1, (*operator).assassinate},
	{"replace", 2, func(o *operator) bool { return o.replace(o.downNode()) }},
	{"a removed node returns", 3, func(o *operator) bool { return o.bringBack(o.anyOf(canReturn)) }},
	{"load an old folder", 3, func(o *operator) bool { return o.load(o.anyOf(canLoad)) }},
	{"a node goes down", 2, func(o *operator) bool { return o.loseNode() != nil }},
	{"a node takes writes while it is cut off", 1, (*operator).cutOff},
	{"a disk is destroyed", 3, (*operator).destroyDisk},
	{"a down node starts", 6, func(o *operator) bool { return o.revive(o.anyOf(canRestart)) }},
	{"restart", 2, (*operator).restart},
	{"start without the volume", 2, (*operator).missVolume},
	{"an unrelated node gets an address", 2, (*operator).passAddress},
	{"cleanup", 3, func(o *operator) bool { return o.onEach("cleanup") }},
	{"flush", 1, func(o *operator) bool { return o.command(o.anyOf(serves), nil, attention, "flush") }},
	{"compact after gc_grace_seconds", 3, (*operator).purge},
}

// takeStep draws steps until one is possible, and takes it.
func (o *operator) takeStep() {
	if len(o.all(isDown)) == 0 {
		o.doChores()
	}
	if strings.Contains(o.status, "are down: start them") && !o.chance(4) { // the metadata have no majority, so most steps would fail
		o.revive(o.anyOf(canRestart))
	}
	var urn []hurriedStep
	for _, s := range hurriedSteps {
		urn = append(urn, slices.Repeat([]hurriedStep{s}, s.weight)...)
	}
	for before := o.journal.String(); o.journal.String() == before; {
		if s := oneOf(o.rand, urn...); s.take(o) {
			o.counts[s.counter()]++
		}
	}
}

// doChores runs the commands that warnings have asked for.
func (o *operator) doChores() {
	for _, chore := range o.chores {
		o.onEach(chore...)
	}
	o.chores = nil
}

// onEach runs a command on each node that serves, and reports whether it has succeeded on any.
func (o *operator) onEach(args ...string) (succeeded bool) {
	for _, m := range o.all(serves) {
		succeeded = o.command(m, nil, attention/3, args...) || succeeded
	}
	return succeeded
}

// glance draws how long the operator watches a move. The short time lets the next steps overlap with the move.
func (o *operator) glance() time.Duration {
	return oneOf(o.rand, attention, attention, attention, 1500*time.Millisecond)
}

func (o *operator) changeReplication() bool {
	return o.alter(oneOf(o.rand, o.keyspaces...), func(factors) factors { return o.drawFactors() })
}

func (o *operator) lowerReplication() bool {
	lower := func(f factors) factors {
		for range 1 + o.rand.IntN(3) {
			i := o.rand.IntN(len(f))
			if f[i] == 0 {
				i = 1 - i
			}
			if f.total() > 1 {
				f[i]--
			}
		}
		return f
	}
	first := o.rand.IntN(2)
	return o.downNode() != nil && (o.alter(o.keyspaces[first], lower) || o.alter(o.keyspaces[1-first], lower))
}

func (o *operator) undoReplication() bool {
	k := oneOf(o.rand, slices.DeleteFunc(slices.Clone(o.keyspaces), func(k *keyspace) bool { return k.former == nil })...)
	if k == nil || !o.alter(k, func(factors) factors { return *k.former }) {
		return false
	}
	k.former = nil
	return true
}

// beginJoin starts a new node, or returns nil if the ring cannot take one.
func (o *operator) beginJoin(withData bool) *machine {
	if o.sizes().total() >= maxMembers || o.anyOf(serves) == nil {
		return nil
	}
	m := o.newMember(datacenters[oneOf(o.rand, 0, 0, 1)])
	m.cfg.AutoBootstrap = withData
	o.note("%s is new, with auto_bootstrap: %t", m.name, withData)
	o.boot(m)
	return m
}

func (o *operator) join(withData bool) bool {
	m := o.beginJoin(withData)
	return m != nil && o.awaitStart(m, o.glance())
}

// joinTogether starts two nodes in one data center. One of them, or a source, may die while they copy.
func (o *operator) joinTogether() bool {
	first := o.beginJoin(true)
	if first == nil {
		return false
	}
	second := o.newMember(first.cfg.DC)
	o.boot(second)
	if !o.waitFor(attention/3, func() bool { return strings.Contains(o.status, "Bootstrap of 2 nodes") }) {
		return false
	}
	o.runClients(o.anyOf(serves))
	time.Sleep(time.Duration(o.rand.IntN(2000)) * time.Millisecond)
	switch o.rand.IntN(3) {
	case 0:
		o.takeDown(oneOf(o.rand, first, second))
	case 1:
		o.loseNode()
	}
	o.awaitStart(first, o.glance())
	return true
}

// leaveTogether decommissions two nodes of one data center.
func (o *operator) leaveTogether() bool {
	first := o.anyOf(serves)
	second := o.anyOf(func(m *machine) bool { return serves(m) && m != first && m.cfg.DC == first.cfg.DC })
	if second == nil || len(o.all(serves)) < 5 {
		return false
	}
	o.command(first, first, time.Millisecond, "decommission")
	o.command(second, second, time.Millisecond, "decommission")
	return o.waitFor(attention/3, func() bool { return strings.Contains(o.status, "Unbootstrap of 2 nodes") })
}

func (o *operator) cancelJoin() bool {
	m := o.beginJoin(true)
	return m != nil && o.cancel(m, "UJ")
}

func (o *operator) cancelDecommission() bool {
	if len(o.all(serves)) < 2 {
		return false
	}
	m := o.anyOf(serves)
	o.command(m, m, time.Millisecond, "decommission", "--force")
	return o.cancel(m, "UL")
}

// cancel cancels the move of a node soon after nodetool status shows it. A slow link keeps the move from ending at once.
func (o *operator) cancel(m *machine, state string) bool {
	if !o.waitFor(attention/3, func() bool { return m.state == state }) {
		return false
	}
	run := m.run
	if m.starting != nil {
		run = m.starting.run
	}
	if run != nil {
		run.Peers.Slow(50 * time.Millisecond)
		defer run.Peers.Slow(0)
	}
	time.Sleep(time.Duration(o.rand.IntN(2000)) * time.Millisecond)
	o.runClients(o.anyOf(serves))
	return o.command(o.anyOf(serves), nil, attention, "cancelmove", m.id)
}

// decommission lets a node leave. If the command succeeds without a word about its folder, the operator gives the machine away.
func (o *operator) decommission(flags ...string) bool {
	if len(o.all(serves)) < 2 {
		return false
	}
	m := o.anyOf(serves)
	if !o.command(m, m, o.glance(), append([]string{"decommission"}, flags...)...) {
		return false
	}
	o.takeDown(m)
	if !m.wasTold(loadWords) {
		o.discard(m)
	}
	return true
}

// discard deletes a folder of which Helenus has said that it is not needed. That excuses no row and no deletion.
func (o *operator) discard(m *machine) {
	o.note("delete the folder of %s", m)
	m.left, m.gone = true, true
}

// loseNode takes a node down and returns it, unless it is the last one that serves.
func (o *operator) loseNode() *machine {
	if len(o.all(serves)) < 2 {
		return nil
	}
	m := o.anyOf(func(m *machine) bool { return isMember(m) && runs(m) })
	o.takeDown(m)
	return m
}

// downNode returns a member that nodetool status shows as down. If all are up, it takes one down. It returns nil if it cannot.
func (o *operator) downNode() *machine {
	m := o.anyOf(isDown)
	if m == nil {
		m = o.loseNode()
	}
	if m == nil || !o.waitFor(attention, func() bool { return !strings.HasPrefix(m.state, "U") }) || m.left {
		return nil
	}
	o.runClients(o.anyOf(serves))
	return m
}

func (o *operator) remove(m *machine) bool {
	if m == nil {
		return false
	}
	o.note("remove %s", m)
	return o.command(o.anyOf(serves), m, o.glance(), "removenode", "--force", m.id)
}

func (o *operator) assassinate() bool {
	m := o.downNode()
	return m != nil && o.command(o.anyOf(serves), m, attention, "assassinate", m.cfg.ListenAddress)
}

// replace starts an empty node in the place of a dead one, at the same address or at a new one.
func (o *operator) replace(dead *machine) bool {
	if dead == nil {
		return false
	}
	m := o.newMachine(dead.cfg.DC, oneOf(o.rand, dead.cfg.ListenAddress, o.newAddress()))
	m.cfg.ReplaceAddress, dead.dismissed = dead.cfg.ListenAddress, true
	o.note("%s replaces %s", m.name, dead)
	o.boot(m)
	started := o.awaitStart(m, o.glance())
	for line := range strings.Lines(m.log.String()) {
		if strings.Contains(line, loadWords) {
			o.note("- %s logs: %s", m.name, line)
			fmt.Fprint(&dead.told, line)
		}
	}
	return started
}

// bringBack starts a node that has left the ring, and does with its folder what the error says.
func (o *operator) bringBack(m *machine) bool {
	if m == nil || o.anyOf(serves) == nil {
		return false
	}
	o.boot(m)
	m.returned = o.waitFor(attention, func() bool { return !runs(m) })
	m.halt()
	o.emptyIfTold(m)
	return m.returned
}

// emptyIfTold follows the advice to start with an empty folder, unless a message has said to keep the old one.
func (o *operator) emptyIfTold(m *machine) {
	if !m.gone && m.wasTold("empty folder") && !m.wasTold(loadWords) && !m.wasTold("aside") {
		o.discard(m)
	}
}

func canLoad(m *machine) bool {
	return m.left && !m.gone && !m.loaded && !runs(m) && m.wasTold(loadWords)
}

// load runs helenus sstable load on the folder of a machine.
func (o *operator) load(m *machine) bool {
	target := o.anyOf(serves)
	if m == nil || target == nil {
		return false
	}
	o.ledger.excuseLoaded(m)
	out, err := loadFolder(m.node, target.node)
	o.note("load the folder of %s through %s: %s (error: %v)", m, target.name, out, err)
	m.loaded = err == nil
	return m.loaded
}

// cutOff leaves a node down with writes that no other node has.
func (o *operator) cutOff() bool {
	if len(o.all(serves)) < 2 || len(o.all(isDown)) > 0 {
		return false
	}
	m := o.anyOf(serves)
	o.note("cut off %s", m)
	m.pull()
	time.Sleep(attention)
	acknowledged := o.runClients(m)
	o.note("kill %s", m)
	m.halt()
	return acknowledged > 0
}

// destroyDisk destroys the disk of a member. It spares a disk without which the metadata would have no majority.
func (o *operator) destroyDisk() bool {
	m, witness := o.downNode(), o.anyOf(serves)
	if m == nil || m.gone || witness == nil || !o.hasMajority(witness) {
		return false
	}
	o.note("the disk of %s is destroyed", m)
	m.gone = true
	o.ledger.excuseRows(m, o.all(func(m *machine) bool { return !m.gone }))
	o.ledger.excuseDeletions(m, o.all(func(m *machine) bool { return !m.left && !m.gone }))
	return true
}

func (o *operator) revive(m *machine) bool {
	if m == nil {
		return false
	}
	o.boot(m)
	return o.awaitStart(m, attention)
}

func (o *operator) restart() bool {
	m := o.anyOf(serves)
	if m != nil {
		o.takeDown(m)
	}
	return o.revive(m)
}

// missVolume starts a member with an empty folder. The operator then mounts the right one, or follows the advice to replace the node.
func (o *operator) missVolume() bool {
	m := o.downNode()
	if m == nil || o.anyOf(serves) == nil {
		return false
	}
	empty := o.newMachine(m.cfg.DC, m.cfg.ListenAddress)
	empty.cfg.StableName = m.cfg.StableName
	o.note("%s is %s without its volume", empty.name, m.name)
	o.boot(empty)
	hasLastCopy := m.state == "DN" && !m.dismissed && slices.ContainsFunc(o.keyspaces, func(k *keyspace) bool { return k.soleReplicaIn == m.cfg.DC })
	started := o.awaitStart(empty, attention)
	if started && m.left && hasLastCopy {
		o.t.Fatalf("%s had a last copy, and was replaced unasked", m)
	}
	o.runClients(o.anyOf(serves))
	switch said := empty.told.String() + empty.log.String(); {
	case !m.gone && !o.chance(3):
		o.takeDown(empty)
		o.revive(m)
	case started:
	case isStarting(empty) && strings.Contains(said, "removenode") && o.chance(2):
		o.remove(m)
	case strings.Contains(said, "--replace-address"):
		o.takeDown(empty)
		o.replace(m)
	}
	return true
}

// passAddress gives the address of a member to a throwaway node with the same cluster name. The member starts at a new address, before
// or after that node. The throwaway node may be refused, because it looks like a member without its volume. It must not enter the ring.
func (o *operator) passAddress() bool {
	m := o.anyOf(serves)
	if m == nil || m.state != "UN" || len(o.all(isStarting)) > 0 { // a node that is starting has the address among its seeds
		return false
	}
	o.takeDown(m)
	stranger := o.newMachine(m.cfg.DC, m.cfg.ListenAddress)
	defer stranger.halt()
	stranger.left, stranger.gone, stranger.cfg.StableName, m.cfg.ListenAddress = true, true, "", o.newAddress()
	if o.chance(2) {
		o.revive(m)
	}
	o.note("start the unrelated %s", stranger)
	stranger.begin(stranger.cfg.ListenAddress)
	started := o.awaitStart(stranger, attention)
	if started {
		if _, err := o.keyspaces[0].factorsOn(stranger); err == nil {
			o.t.Fatalf("the unrelated %s was drawn into the ring", stranger)
		}
		for _, text := range []string{
			"CREATE KEYSPACE own WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
			"CREATE TABLE own.u (k int PRIMARY KEY)", "INSERT INTO own.u (k) VALUES (1)",
		} {
			_, err := stranger.query(cql.One, text)
			started = started && err == nil
		}
	}
	if !runs(m) {
		o.revive(m)
	}
	o.wait(attention / 3)
	if _, err := stranger.query(cql.One, "SELECT k FROM own.u"); started && err != nil {
		o.t.Fatalf("the unrelated %s has rows, and was stopped: %v", stranger, err)
	}
	o.note("kill %s", stranger)
	return started
}

// purge gives each node the chance to purge the tombstones of the keyspace with the short gc_grace_seconds.
func (o *operator) purge() bool {
	name := o.keyspaces[1].name
	o.note("wait for gc_grace_seconds")
	o.wait(shortGrace + time.Second)
	if o.chance(2) { // a tombstone with several replicas is kept until a repair
		o.onEach("repair", name)
	}
	return o.onEach("flush", name) && o.onEach("compact", name)
}
