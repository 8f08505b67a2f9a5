package metadata

import (
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// These constants control the roll call, by which the members of a cluster find each other.
const (
	// callEvery is how often a node sends a Discover request to a member that does not answer. A node with an empty folder listens for
	// such requests before it founds a new cluster.
	callEvery = 100 * time.Millisecond
	// maxCalls limits the Discover requests in one tick. The constant "witnesses" is the number of members to which a node periodically
	// reports that it is running.
	maxCalls, witnesses = 8, 3
	// enoughCallers is roughly how many members send a Discover request to a missing member in one tick. In a cluster with more members,
	// each of them sends less often, so that the total stays the same.
	enoughCallers = 16
	// openingTime limits how long a restarted node spends on finding the other members' addresses. The search may take several Discover
	// requests in a row, because each answer can name more addresses.
	openingTime = discoverTimeout * 3 / 2
	// maxStrangers limits how many unknown nodes are remembered. These are nodes that have answered a Discover request, but are not yet in
	// this node's metadata.
	maxStrangers = 64
)

// This type runs the roll call, which finds the members of a cluster at their current addresses without needing a majority of the voters.
// It sends Discover requests to the members' last addresses, to the seeds, to every node that calls this node, and to every address that
// an answer names. Only a node's own answer counts as proof of its address.
//
// The same requests also detect a node whose folder is an older copy, and two processes that run with the same host id.
type roll struct {
	m *Machine
	// This map holds the addresses at which each node last answered, and this node's own addresses. No two entries have the same internode
	// address.
	found map[schema.UUID]place
	// This map holds the addresses that each node gave for itself in its last answer. Nodes that run older versions give none.
	told map[schema.UUID]place
	// This map has an entry for each node that answered the last Discover request to its address. The value is the time at which that node
	// started.
	present map[schema.UUID]int64
	// This set holds the Raft ids of the nodes that have answered since this node started.
	met map[uint64]bool
	// This map holds the addresses to which a Discover request was sent a moment ago. The value is true if another request must be sent
	// afterwards.
	busy map[netip.AddrPort]bool
	// aliases holds the addresses, such as seeds, at which a member has answered although it advertises a different address. The set is
	// cleared periodically, every beatEvery.
	aliases map[netip.AddrPort]bool
	// checked holds the former addresses of this node that it has checked since its last beat.
	checked map[netip.AddrPort]bool
	// This callback runs when the first round of Discover requests after a restart ends. The field is nil afterwards.
	opened func(error)
	begun  bool
	// This field counts the Discover requests that are under way.
	calls   int
	ticking bool
	ticks   int
	// resting is true while no member is missing, so that the ticks are far apart. The field "timers" identifies the current timer.
	resting bool
	timers  int
	// beatDue is the time of the next beat, and beaten is the node's activity at the last beat that it saved.
	beatDue time.Time
	beaten  activity
	// repeats counts the beats that the node has left out since then.
	repeats int
	// These are round-robin counters. nextMissing chooses the next missing member to call. nextWitness chooses the next member to which
	// this node reports that it is running.
	nextMissing, nextWitness int
	beatFailed, vouching     bool
	// saving counts the beats that are on their way to the disk.
	saving int
}

func newRoll(m *Machine) *roll {
	return &roll{
		m: m, found: map[schema.UUID]place{m.disk.host: m.place()}, present: map[schema.UUID]int64{}, met: map[uint64]bool{},
		busy: map[netip.AddrPort]bool{}, aliases: map[netip.AddrPort]bool{}, told: map[schema.UUID]place{}, begun: m.state == nil,
		checked: map[netip.AddrPort]bool{},
	}
}

// This method reports whether a restarted node is still in its first round of Discover requests. In that round, the node learns what the
// other nodes know about it.
func (r *roll) opening() bool { return !r.begun }

// This method runs the first round of Discover requests after a restart. It sends one request to every other member and to every seed.
// It calls the callback "done" when all requests have been answered or have timed out.
func (r *roll) open(done func(error)) {
	r.opened = done
	if r.m.opts.NoPeers {
		r.finishOpening()
		return
	}
	for _, n := range r.m.state.Topology.Nodes() {
		if n.ID == r.m.disk.host {
			r.checkFormerAddress(n.Internode)
			continue
		}
		r.call(n.Internode)
		if p, ok := r.m.life.Moved[n.ID]; ok && !slices.ContainsFunc(slices.Collect(maps.Values(r.found)), func(x place) bool { return x.Internode == p.Internode }) {
			r.found[n.ID] = p
			r.m.moved(n.ID)
			r.call(p.Internode)
		}
	}
	for _, a := range r.m.opts.Seeds {
		r.call(a)
	}
	if r.calls == 0 {
		r.finishOpening()
		return
	}
	r.m.env.AfterFunc(openingTime, r.finishOpening)
}

// checkFormerAddress calls the address that this node has left only if a node of its own cluster runs there. That is either a member that
// has swapped addresses with this node, or the original from which this node's folder was copied.
func (r *roll) checkFormerAddress(at netip.AddrPort) {
	if at.Port() == 0 || at == r.m.place().Internode || r.checked[at] {
		return
	}
	r.checked[at] = true
	r.calls++
	r.m.discoverAsGuest(at, func(d *discovery) {
		if r.m.isOwn(d) {
			r.call(at)
		}
		r.endCall()
	})
}

func (r *roll) endCall() {
	if r.calls--; r.calls == 0 {
		r.finishOpening()
	}
}

func (r *roll) finishOpening() {
	done := r.opened
	if done == nil {
		return
	}
	r.opened, r.begun = nil, true
	if r.m.halted == nil {
		r.m.resume()
		r.start()
	}
	done(r.m.halted)
}

// This method starts two periodic tasks. One records and reports that this node is running, and the other searches for missing members.
// The method does nothing until the cluster has other nodes.
func (r *roll) start() {
	if r.ticking || r.opening() || r.m.opts.NoPeers || r.m.self() == nil || len(r.m.state.Topology.Nodes()) < 2 {
		return
	}
	r.ticking = true
	r.announce(len(r.m.state.Topology.Nodes()), inForeground, func() {})
	r.beatDue = r.m.env.Now().Add(beatEvery / 2)
	r.tickAfter(callEvery)
}

func (r *roll) tick() {
	// A node that has left stops sending Discover requests, so that it does not lead new nodes to its former cluster.
	if r.m.halted != nil || r.m.self() == nil {
		return
	}
	now := r.m.env.Now()
	if left := r.beatDue.Sub(now); (left <= 0 || left > 2*beatEvery) && len(r.others()) > 0 {
		r.beatDue = now.Add(pulse.Until(now, beatEvery) - callEvery/50)
		if r.saving == 0 {
			r.announce(r.witnessesDue(), r.m.background, func() {})
		}
		if r.repeats%idleRepeats == 0 {
			clear(r.aliases)
		}
		clear(r.checked)
		r.vouch()
	}
	missing := r.missing()
	if r.ticks++; r.ticks%(1+len(r.present)/enoughCallers) == 0 {
		for range min(len(missing), maxCalls) {
			r.nextMissing++
			r.call(missing[r.nextMissing%len(missing)])
		}
	}
	if r.resting = len(missing) == 0; r.resting {
		r.tickAfter(pulse.Until(now, pulse.Rest))
	} else {
		r.tickAfter(callEvery)
	}
}

// tickAfter replaces the timer of the next tick.
func (r *roll) tickAfter(wait time.Duration) {
	r.timers++
	timer := r.timers
	r.m.env.AfterFunc(wait, func() {
		if timer == r.timers {
			r.tick()
		}
	})
}

// rouse makes the roll call look for missing members at once, if it has found none so far.
func (r *roll) rouse() {
	if r.resting {
		r.resting = false
		r.tickAfter(0)
	}
}

// idleRepeats is how often an idle node repeats its last beat to the witnesses. After that, it sends only one beat in that many.
const idleRepeats = 5

// witnessesDue returns how many members must hear of the next beat.
func (r *roll) witnessesDue() int {
	if r.idle() && r.repeats > idleRepeats && r.repeats%idleRepeats != 0 {
		return 0
	}
	return witnesses
}

// idle reports whether the node has run without storing anything since its last beat.
func (r *roll) idle() bool {
	return r.m.opts.Writes != nil && r.m.activity() == r.beaten && !r.m.life.paused(r.m.opts.Wall().UnixMicro())
}

// inForeground does the work of Options.Background on the caller's goroutine.
func inForeground(work func() error, done func(error)) { done(work()) }

func (m *Machine) background(work func() error, done func(error)) {
	if m.opts.Background == nil {
		inForeground(work, done)
	} else {
		m.opts.Background(work, done)
	}
}

// beat saves what the node has heard of its peers, and a new beat unless the node has stored nothing since the last one. The function "run"
// carries out the write.
func (r *roll) beat(run func(func() error, func(error)), done func()) {
	life, now := r.m.life, r.m.opts.Wall()
	if r.idle() {
		r.repeats++
		life.awake = now.UnixMicro()
	} else {
		life.beat(now, r.m.env.Rand())
		r.beaten, r.repeats = r.m.activity(), 0
	}
	r.saving++
	beat := life.Beat
	run(life.prepareSave(), func(err error) {
		if r.saving--; err == nil && beat == life.Beat {
			life.durable = nil
		} else if err != nil && !r.beatFailed {
			e := event.Event{Kind: event.Sick, Subject: event.Folder, Cause: err.Error(), Text: "The data folder cannot be written"}
			r.m.opts.Log.WarnContext(e.Mark(), "Cannot note that this node runs: an older copy of its folder would not be recognized", slog.Any("reason", err))
		}
		if err == nil && r.beatFailed {
			event.Event{Kind: event.Well, Subject: event.Folder, Text: "The data folder can be written again"}.Note(r.m.opts.Log)
		}
		r.beatFailed = err != nil
		done()
	})
}

func (r *roll) others() []*ring.Node {
	return slices.DeleteFunc(slices.Clone(r.m.View().Topology.Nodes()), func(n *ring.Node) bool { return n.ID == r.m.disk.host })
}

// isMissing reports whether another member does not answer.
func (r *roll) isMissing(n *ring.Node) bool {
	_, ok := r.present[n.ID]
	return !ok || r.m.opts.Up != nil && !r.m.opts.Up(n)
}

// This method returns the addresses that need a Discover request. These are the addresses of the members that do not answer, and the seeds
// at which no member runs. A node that starts at one of these addresses with an empty folder thus hears of the cluster, and can ask
// whether it belongs there.
func (r *roll) missing() (at []netip.AddrPort) {
	others := r.others()
	for _, n := range others {
		if r.isMissing(n) {
			at = append(at, n.Internode)
			if logged := r.m.state.Node(n.ID).Internode; logged != n.Internode {
				at = append(at, logged)
			}
		}
	}
	for _, a := range r.m.opts.Seeds {
		if len(others) > 0 && !r.aliases[a] && a != r.m.place().Internode && !slices.ContainsFunc(others, func(n *ring.Node) bool { return n.Internode == a }) {
			at = append(at, a)
		}
	}
	return at
}

// This method saves the current time on disk as proof that this node runs, and reports that time to "count" members. It calls the callback
// "done" when those members have answered or timed out.
func (r *roll) announce(count int, run func(func() error, func(error)), done func()) {
	life := r.m.life
	maps.DeleteFunc(life.Seen, func(id schema.UUID, _ int64) bool { return r.m.state.Node(id) == nil })
	maps.DeleteFunc(life.Moved, func(id schema.UUID, p place) bool {
		n := r.m.state.Node(id)
		return n == nil || placeOf(n) == p || r.found[id] != p
	})
	life.reach(logPlace{r.m.state.Generation, r.m.applied})
	r.beat(run, func() { r.tell(count, done) })
}

// tell sends this node's history to the next "count" members.
func (r *roll) tell(count int, done func()) {
	others := slices.DeleteFunc(r.others(), func(n *ring.Node) bool { _, ok := r.present[n.ID]; return !ok })
	left := min(count, len(others))
	if left == 0 {
		done()
	}
	for range left {
		r.nextWitness++
		r.ask(others[r.nextWitness%len(others)].Internode, discoverTimeout, func(*discovery) {
			if left--; left == 0 {
				done()
			}
		})
	}
}

// call sends a Discover request to an address, unless one was sent there a moment ago.
func (r *roll) call(at netip.AddrPort) {
	if _, busy := r.busy[at]; busy || at.Port() == 0 || at == r.m.place().Internode {
		return
	}
	r.busy[at] = false
	r.calls++
	r.ask(at, discoverTimeout, func(*discovery) {
		r.m.env.AfterFunc(callEvery/2, func() {
			again := r.busy[at]
			if delete(r.busy, at); again {
				r.call(at)
			}
		})
		r.endCall()
	})
}

// This method sends a Discover request with this node's description to an address, and records the answer. The callback "done" gets the
// answer, or nil if no member of this cluster answered.
func (r *roll) ask(at netip.AddrPort, timeout time.Duration, done func(*discovery)) {
	r.m.discover(at, r.m.card(), timeout, func(d *discovery) {
		if !r.m.isOwn(d) {
			r.m.namesakes.watchSeed(at)
			d = nil
		}
		for id, p := range r.found {
			if p.Internode == at && (d == nil || d.Host != id) {
				delete(r.present, id)
				r.rouse()
			}
		}
		if d != nil && r.m.halted == nil {
			r.answered(at, d)
		}
		done(d)
	})
}

func (r *roll) answered(at netip.AddrPort, d *discovery) {
	m := r.m
	if d.Host == m.disk.host && d.Card.precedes(m.card()) {
		d.Twin = at
	}
	if d.Twin.IsValid() {
		m.halt(fmt.Errorf("this folder is a copy: its node, %v, is running at %v. Give a new node an empty folder. To move a node, stop it "+
			"before you copy its folder", m.disk.host, d.Twin))
		return
	}
	if d.Host == m.disk.host {
		// The answer comes from another process with this node's host id, which runs from a copy of this node's folder. Nothing needs to
		// be done, because that process stops by itself when it finds this one.
		return
	}
	if m.life.lacks(d.Seen) {
		m.older(d.Seen)
	} else if !m.life.Relearn {
		m.witnessed(true)
	}
	r.met[raftID(d.Host)] = true
	seek := func(id schema.UUID, at netip.AddrPort) {
		if id == m.disk.host {
			r.checkFormerAddress(at)
		} else if _, here := r.present[id]; !here && id != d.Host {
			r.call(at)
		}
	}
	r.locate(at, d)
	for i := range d.Nodes {
		seek(d.Nodes[i].ID, d.Nodes[i].Internode)
	}
	if len(d.Nodes) == 0 { // the other node knows the same members as this one
		for _, n := range m.View().Topology.Nodes() {
			seek(n.ID, n.Internode)
		}
	}
}

// locate records that a node has answered at an address.
func (r *roll) locate(at netip.AddrPort, d *discovery) {
	p, known := place{Internode: at}, r.m.View().Node(d.Host)
	switch {
	// The node answered at another address of its machine, so call the address that it gives as its own.
	case d.Card != nil && d.Card.Internode != at:
		r.aliases[at] = true
		r.call(d.Card.Internode)
		return
	case known == nil && len(r.found) > len(r.m.state.Topology.Nodes())+maxStrangers:
		return
	case d.Card != nil:
		p = d.Card.place
	case known != nil:
		p.Native = known.Native
	}
	old := r.found[d.Host]
	if began, here := r.present[d.Host]; here && old.Internode != at && began <= d.began() {
		// The new answer may come from a copy of the node. Accept the new address only if the node no longer answers at its old address.
		r.ask(old.Internode, discoverTimeout, func(*discovery) {
			if _, here := r.present[d.Host]; !here {
				r.locate(at, d)
			}
		})
		return
	}
	r.present[d.Host] = d.began()
	if d.Card != nil {
		r.told[d.Host] = p
		r.m.life.see(d.Host, &d.Card.history)
	}
	if old != p {
		maps.DeleteFunc(r.found, func(_ schema.UUID, x place) bool { return x.Internode == at })
		r.found[d.Host] = p
		r.remember(d.Host, p)
		r.m.moved(d.Host)
	}
}

// This method saves a member's address to disk if the metadata log does not have that address. After a restart, this node can then find
// the member without seeds.
func (r *roll) remember(host schema.UUID, p place) {
	life := r.m.life
	switch n := r.m.state.Node(host); {
	case n == nil || life.Moved[host] == p:
	case placeOf(n) == p:
		delete(life.Moved, host)
	default:
		life.Moved[host] = p
		// The error is ignored, because the file is saved again periodically, and that save reports a failure.
		_ = life.save()
	}
}

// This method handles a Discover request from the member that c describes. Another process with that member's host id may have started
// earlier and may still be answering. If so, the callback "done" gets the address of that earlier process. Otherwise it gets the zero
// address.
func (r *roll) greeted(c *card, done func(twin netip.AddrPort)) {
	known := r.m.View().Node(c.Host)
	if known != nil && known.Internode == c.Internode {
		r.m.life.see(c.Host, &c.history)
	}
	accept := func() {
		if began, here := r.present[c.Host]; !here || began != c.Began {
			// A Discover request was sent to that address a moment ago, but perhaps before the node there had started. So another request
			// must follow.
			if _, busy := r.busy[c.Internode]; busy {
				r.busy[c.Internode] = true
			}
			r.call(c.Internode)
		}
		done(netip.AddrPort{})
	}
	if known == nil || known.Internode == c.Internode || Displaced(known) {
		accept()
		return
	}
	r.m.discover(known.Internode, nil, discoverTimeout/2, func(d *discovery) {
		if d != nil && d.Host == c.Host && d.Card.precedes(c) {
			done(known.Internode)
			return
		}
		delete(r.present, c.Host)
		accept()
	})
}

// This method updates the known addresses after a change in the metadata log. If the change contradicts the address at which a node was
// last found, that address is forgotten, because the log's address may be newer. If the log is wrong, the next Discover request finds the
// node again. Log entries about this node or about its address are ignored, because this node knows its own address best.
func (r *roll) follow(old, next *State) {
	forget := func(is func(id schema.UUID, p place) bool) {
		for id, p := range r.found {
			if id != r.m.disk.host && is(id, p) {
				delete(r.found, id)
				delete(r.told, id)
				delete(r.present, id)
			}
		}
	}
	if old.Topology == next.Topology {
		return
	}
	r.rouse()
	forget(func(id schema.UUID, _ place) bool { return old.Node(id) != nil && next.Node(id) == nil })
	for _, n := range next.Topology.Nodes() {
		if n.ID == r.m.disk.host || n.Internode == r.m.place().Internode {
			continue
		}
		if was := old.Node(n.ID); !Displaced(n) && (was == nil || placeOf(was) != placeOf(n)) {
			forget(func(id schema.UUID, p place) bool {
				return id == n.ID && p != placeOf(n) || id != n.ID && p.Internode == n.Internode
			})
		}
	}
}

// addresses returns the addresses at which other nodes of the cluster may be, sorted.
func (r *roll) addresses() (at []netip.AddrPort) {
	at = sliceutil.Append(nil, r.others(), func(n *ring.Node) netip.AddrPort { return n.Internode })
	for _, p := range r.found {
		at = append(at, p.Internode)
	}
	slices.SortFunc(at, netip.AddrPort.Compare)
	return slices.DeleteFunc(slices.Compact(at), func(a netip.AddrPort) bool { return a.Port() == 0 || a == r.m.place().Internode })
}
