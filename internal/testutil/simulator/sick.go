package simulator

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
)

// Sickness is what is wrong with a host that runs and reports no error. The zero value is a sound host.
type Sickness struct {
	Link LinkFault
	Disk DiskFault
}

// LinkFault acts on the messages between a host and other hosts.
type LinkFault struct {
	// Peer, unless nil, limits the fault to the link to that host.
	Peer *Host
	// Delay is added to each message, and Loss is the probability that a message is lost.
	Delay time.Duration
	Loss  float64
	// MaxBytes, if positive, is the size of the largest body that arrives.
	MaxBytes int
	// Deaf drops all messages to the host, and Mute drops all messages from the host.
	Deaf, Mute bool
	// NoInbound drops the requests to the host, and NoOutbound drops the host's own requests. Replies pass.
	NoInbound, NoOutbound bool
}

// DiskFault delays the requests that need a host's disk, also those that the host sends to itself. All delays end with the sickness. Direct
// calls of the file system are not delayed, because code on a host must not block.
type DiskFault struct {
	// Read and Write pass before a request is handled. Sync passes between the handling of a write and its reply.
	Read, Write, Sync time.Duration
}

// Hang is a delay of the disk that lasts as long as the sickness.
const Hang = 1000 * time.Hour

// These are the verbs that wait for a sick disk.
var (
	updatingVerbs = []messaging.Verb{
		messaging.CounterLead, messaging.PaxosRead, messaging.PaxosPrepare, messaging.PaxosPropose, messaging.PaxosCommit,
		messaging.TransactionPrepare, messaging.TransactionAccept, messaging.TransactionCommit, messaging.TransactionFinish,
	}
	readingVerbs = append([]messaging.Verb{messaging.Read, messaging.ReadRange, messaging.ReadParts, messaging.Compare, messaging.Survey}, updatingVerbs...)
	writingVerbs = append([]messaging.Verb{
		messaging.Write, messaging.Relay, messaging.ReadRepair, messaging.Hint, messaging.SiftedHint, messaging.BatchStore, messaging.BatchRemove,
		messaging.RaftMessage,
	}, updatingVerbs...)
)

// Sicken makes the host sick for the duration d. Neither a restart nor World.Heal cures it.
func (h *Host) Sicken(s Sickness, d time.Duration) {
	h.sickness, h.sickUntil = s, h.world.now.Add(d)
	peer := "all hosts"
	if s.Link.Peer != nil {
		peer, s.Link.Peer = s.Link.Peer.addr.String(), nil // a pointer in the trace would differ between runs
	}
	h.world.Note("%v is sick for %v, towards %s: %+v", h.addr, d, peer, s)
}

// Sickness returns what is wrong with the host now.
func (h *Host) Sickness() Sickness {
	if h.world.now.Before(h.sickUntil) {
		return h.sickness
	}
	return Sickness{}
}

// SickSeed reports whether a test should make hosts sick in the run of a seed. Three of seven seeds do. No test derives anything else from
// that divisor, so rings of all shapes get sick.
func SickSeed(seed uint64) bool { return seed%7%2 == 1 }

// SickenHosts makes one random host after the other sick. All hosts are well again after the given time.
func (w *World) SickenHosts(length time.Duration) {
	for at := time.Duration(0); at < length; {
		d := min(time.Duration(300+w.rand.IntN(6000))*time.Millisecond, length-at)
		w.After(at, func() {
			order := w.rand.Perm(len(w.hosts))
			w.hosts[order[0]].Sicken(drawSickness(w.rand, w.hosts[order[len(order)-1]]), d)
		})
		at += d + time.Duration(w.rand.IntN(1000))*time.Millisecond
	}
}

func drawSickness(r *rand.Rand, peer *Host) Sickness {
	slow := 25 * time.Millisecond << r.IntN(8)
	if r.IntN(2) == 0 {
		d := []time.Duration{slow, Hang}[r.IntN(2)]
		disks := []DiskFault{{Read: d}, {Write: d}, {Sync: d}, {d, d, d}}
		return Sickness{Disk: disks[r.IntN(len(disks))]}
	}
	links := []LinkFault{
		{Delay: slow / 4}, {Loss: 0.2}, {Loss: 1}, {MaxBytes: 30 + r.IntN(150)}, {Deaf: true}, {Mute: true}, {NoInbound: true}, {NoOutbound: true},
	}
	link := links[r.IntN(len(links))]
	if r.IntN(4) == 0 {
		link.Peer = peer
	}
	return Sickness{Link: link}
}

// linkTo returns the fault that the host's sickness causes on its link to another host.
func (h *Host) linkTo(other *Host) LinkFault {
	if f := h.Sickness().Link; h != other && (f.Peer == nil || f.Peer == other) {
		return f
	}
	return LinkFault{}
}

// crossLink returns what the sicknesses of two hosts do to a message. Between sound hosts it draws no random number.
func (w *World) crossLink(from, to *Host, kind messageKind, size int) (delay time.Duration, lost bool) {
	out, in := from.linkTo(to), to.linkTo(from)
	lost = out.Mute || in.Deaf || kind == requestMessage && (out.NoOutbound || in.NoInbound)
	for _, f := range []LinkFault{out, in} {
		lost = lost || f.MaxBytes > 0 && size > f.MaxBytes || f.Loss > 0 && w.rand.Float64() < f.Loss
	}
	return out.Delay + in.Delay, lost
}

// behindDisk returns a handler that suffers the present fault of the host's disk.
func (h *Host) behindDisk(v messaging.Verb, handle messaging.Handler) messaging.Handler {
	disk := h.Sickness().Disk
	if !slices.Contains(readingVerbs, v) {
		disk.Read = 0
	}
	if !slices.Contains(writingVerbs, v) {
		disk.Write, disk.Sync = 0, 0
	}
	if disk == (DiskFault{}) {
		return handle
	}
	after := func(d time.Duration, f func()) { h.AfterFunc(min(d, h.sickUntil.Sub(h.world.now)), f) }
	return func(q *messaging.Request, reply func([]byte, error)) {
		var replyLate func([]byte, error)
		if reply != nil {
			replyLate = func(body []byte, err error) { after(disk.Sync, func() { reply(body, err) }) }
		}
		after(disk.Read+disk.Write, func() { handle(q, replyLate) })
	}
}
