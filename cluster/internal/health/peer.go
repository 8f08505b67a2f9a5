package health

import (
	"encoding/json"
	"errors"
	"math/bits"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
)

const (
	// slack is how much longer than two round trips an answer may take before it counts as late.
	slack = 200 * time.Millisecond
	// probeTime is how long a peer is probed after a call to it was late.
	probeTime = 2 * time.Second
	// holdTime is how long a peer stays suspected after its last sign of trouble, so that a fault that comes and goes causes no flapping.
	holdTime = 10 * time.Second
	// confirmTime is how long signs of trouble must go on before operators are told.
	confirmTime = 500 * time.Millisecond
	// A link counts as failing even between its failures if this many of the last 32 probes were late, and not all in a row.
	relapses = 5
	// announceEvery is how often a node with a fault sends its report to all peers.
	announceEvery = time.Second
	// reportTimeout is long, because reports must also cross a slow link.
	reportTimeout = 3 * time.Second
	// reportLife is how long a peer's report counts as evidence if no newer one gets through.
	reportLife = 30 * time.Second
)

// padding returns bytes that compression cannot shrink.
var padding = sync.OnceValue(func() []byte {
	b := make([]byte, 9<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b) // it cannot fail
	return b
})

// outcome is the result of a probe.
type outcome uint8

const (
	unknown outcome = iota
	punctual
	late
)

// peer is what a Monitor remembers of another node.
type peer struct {
	Peer
	lastUp time.Time

	// probing and reporting are true while a call with the verb Probe or Health is under way.
	probing, reporting bool
	probeUntil         time.Time
	// outcome is the result of the probe that has ended since the last tick.
	outcome outcome
	// lateProbes has a bit for each of the last 32 probes, which is set if the probe was late. The lowest bit is the newest.
	lateProbes uint32
	// linkFailed is the last time at which a probe has found the link failing.
	linkFailed time.Time

	report                           report
	reported, reportSent, reportLate time.Time
	reportWanted                     bool

	// cause describes the trouble whose signs came between firstSign and lastSign.
	cause               string
	firstSign, lastSign time.Time
}

// limit returns the time after which an answer of the peer is late.
func (p *peer) limit() time.Duration { return slack + 2*p.Progress.Distance }

// probe returns the body of a probe, which the peer sends back. It is larger than a packet, and within a data center larger than a jumbo frame.
func (p *peer) probe() []byte {
	if p.SameDC {
		return padding()
	}
	return padding()[:2<<10]
}

// takeProbe records the result of a probe. Any answer will do, even that of an older version which does not know the verb. A closed or
// refused connection says nothing here, because the failure detector deals with dead nodes.
func (p *peer) takeProbe(_ []byte, err error) {
	switch {
	case errors.Is(err, messaging.ErrLost), errors.Is(err, messaging.ErrUnreachable):
	case errors.Is(err, messaging.ErrTimeout):
		p.outcome = late
	default:
		p.outcome = punctual
	}
}

func (p *peer) takeReport(body []byte, now time.Time) {
	var r report
	if json.Unmarshal(body, &r) != nil {
		return
	}
	if p.report, p.reported = r, now; r.Fault != "" {
		p.noteTrouble(r.Fault, now)
	}
}

// judge takes in what has happened since the last tick. If the tick itself is late by ownDelay, this node is to blame for late answers.
func (p *peer) judge(now time.Time, ownDelay time.Duration) {
	result, work := p.outcome, p.Progress
	if p.outcome = unknown; p.Up {
		p.lastUp = now
	}
	if ownDelay > slack/2 {
		return
	}
	if work.Waiting > p.limit() {
		p.probeUntil = now.Add(probeTime)
	}
	if p.reporting && now.Sub(p.reportSent) > p.limit() {
		p.reportLate = now
	}
	// A probe queues behind requests. The link is only busy if those requests advance, and reports, which have their own lane, are punctual.
	busy := work.Answered > 0 && now.Sub(p.reportLate) > probeTime
	if result != unknown {
		p.lateProbes <<= 1
	}
	if result == late && !busy {
		if p.lateProbes |= 1; p.linkFails() {
			p.linkFailed = now
			p.noteTrouble("messages to it or from it are late or lost", now)
		}
	} else if p.Up && work.Expired > work.Answered && !p.linkFails() {
		p.noteTrouble("most requests to it time out", now)
	}
}

// linkFails reports whether two of the last three probes were late, or whether probes are late again and again.
func (p *peer) linkFails() bool {
	runs := bits.OnesCount32(p.lateProbes &^ (p.lateProbes >> 1))
	return bits.OnesCount32(p.lateProbes&0b111) >= 2 || runs > 1 && bits.OnesCount32(p.lateProbes) >= relapses
}

func (p *peer) noteTrouble(cause string, now time.Time) {
	if now.Sub(p.lastSign) > holdTime {
		p.firstSign = now
	}
	// The peer knows better than this node what is wrong with it.
	if p.report.Fault != "" && now.Sub(p.reported) < holdTime {
		cause = p.report.Fault
	}
	p.cause, p.lastSign = cause, now
}

// troubleLasts reports whether the peer's current trouble is more than a hiccup.
func (p *peer) troubleLasts(now time.Time) bool {
	return (now.Sub(p.lastSign) <= holdTime || !p.Up && p.linkFails()) && p.lastSign.Sub(p.firstSign) >= confirmTime
}

func (p *peer) suspicion(now time.Time) (s Suspicion, suspected bool) {
	return Suspicion{Cause: p.cause, Confirmed: p.Up && p.troubleLasts(now)}, now.Sub(p.lastSign) <= holdTime
}

// needsProbe reports whether the link is in doubt. A peer that has just gone down is still probed, to tell a cut link from an ended process.
func (p *peer) needsProbe(now time.Time) bool {
	return now.Sub(p.lastUp) < probeTime && (p.lateProbes != 0 || now.Before(p.probeUntil))
}

// reportedSince reports whether the peer's report came after the given time, and still counts.
func (p *peer) reportedSince(since, now time.Time) bool {
	return p.reported.After(since) && now.Sub(p.reported) < reportLife
}
