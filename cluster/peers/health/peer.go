package health

import (
	"encoding/json"
	"errors"
	"math/bits"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
)

const (
	// slack is how much longer than two round trips an answer may take before it counts as late.
	slack = 200 * time.Millisecond
	// probeTime is how long a peer is still probed after it has gone down, and the longest delay that a busy link explains.
	probeTime = 2 * time.Second
	// deadAfter is how long all probes must stay unanswered for a link to count as dead.
	deadAfter = 5 * time.Second
	// soundAfter is the number of punctual probes in a row after which a link's late probes are forgotten.
	soundAfter = 6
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

// peer is what a Monitor remembers of another node.
type peer struct {
	Peer
	lastUp time.Time

	// probing and reporting are true while the newest call with the verb Probe or Health is under way.
	probing, reporting bool
	// probeSent is the time of the newest probe, and unanswered is the time since which probes have waited in vain, or zero.
	probeSent, unanswered time.Time
	// probeWanted asks for a probe although no call to the peer is late.
	probeWanted bool
	// trips holds the round trips of the last answered probes, the newest first. answered is true if one was added since the last tick.
	trips    [8]time.Duration
	answered bool
	// lateProbes has a bit for each of the last 32 ticks at which a probe was answered or overdue. The bit is set if the probe was late.
	// The lowest bit is the newest.
	lateProbes uint32
	// linkFailed is the last time at which a probe has found the link failing.
	linkFailed time.Time

	report                           report
	reported, reportSent, reportLate time.Time
	reportWanted                     bool
	// called is the last time at which the peer has sent a report unasked.
	called time.Time

	// cause describes the trouble whose signs came between firstSign and lastSign.
	cause               string
	firstSign, lastSign time.Time
}

// limit returns the time after which an answer of the peer is late.
func (p *peer) limit() time.Duration { return slack + 2*p.Progress.Distance }

// waits reports whether a call to the peer is late.
func (p *peer) waits() bool { return p.Progress.Waiting > p.limit() }

// probe returns the body of a probe, which the peer sends back. It is larger than a packet, and within a data center larger than a jumbo
// frame. But a connection whose requests pass gets an empty probe, because a packet that it cannot carry would hold up all later requests.
func (p *peer) probe() []byte {
	switch {
	case p.Progress.DataWaiting <= p.limit() && p.lateProbes == 0:
		return nil
	case p.SameDC:
		return padding()
	}
	return padding()[:2<<10]
}

// takeProbe records the result of a probe. Any answer will do, even that of an older version which does not know the verb. A closed or
// refused connection does not make a link late, because the failure detector deals with dead nodes.
func (p *peer) takeProbe(sent, now time.Time, err error) {
	p.probing = p.probing && sent.Before(p.probeSent)
	switch {
	case errors.Is(err, messaging.ErrLost), errors.Is(err, messaging.ErrUnreachable), errors.Is(err, messaging.ErrOverload):
		if p.lateProbes&1 == 0 {
			p.unanswered = time.Time{}
		}
	case errors.Is(err, messaging.ErrTimeout): // this must come second, because ErrLost wraps ErrTimeout
	default:
		copy(p.trips[1:], p.trips[:])
		if p.trips[0], p.answered, p.unanswered = now.Sub(sent), true, (time.Time{}); p.probing {
			p.unanswered = p.probeSent
		}
	}
}

// silence returns how long probes have waited in vain.
func (p *peer) silence(now time.Time) time.Duration {
	if p.unanswered.IsZero() {
		return 0
	}
	return now.Sub(p.unanswered)
}

// roundTrip returns how long a request to the peer must expect to wait. A lossy link is quick now and then, so the slowest recent probe counts.
func (p *peer) roundTrip(now time.Time) time.Duration {
	if !p.Up || p.silence(now) >= deadAfter {
		return Never
	}
	return max(p.silence(now), slices.Max(p.trips[:]))
}

// skipped reports whether this node's schema changes do not wait for the peer, because it has no prospect of applying them.
func (p *peer) skipped(now time.Time) bool {
	return p.roundTrip(now) == Never || p.report.RefusesSchema && now.Sub(p.reported) < reportTimeout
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
// A stalled log delays probes as it delays requests.
func (p *peer) judge(now time.Time, ownDelay time.Duration, logStalled bool) {
	answered, work := p.answered, p.Progress
	if p.answered = false; p.Up {
		p.lastUp = now
	} else if now.Sub(p.lastUp) >= probeTime {
		p.unanswered = time.Time{}
	}
	if ownDelay > slack/2 {
		if !p.unanswered.IsZero() {
			p.unanswered = p.unanswered.Add(min(ownDelay, p.silence(now)))
		}
		return
	}
	if p.reporting && now.Sub(p.reportSent) > p.limit() {
		p.reportLate = now
	}
	// A probe queues behind requests. The link is only busy if those requests advance, and reports, which have their own lane, are punctual.
	// A link that loses large packets lets a few requests through on each new connection, but never a probe.
	busy := work.Answered > 0 && now.Sub(p.reportLate) > probeTime && p.silence(now) < probeTime && !logStalled
	late := p.silence(now) > p.limit() || answered && p.trips[0] > p.limit()
	if answered || late {
		p.lateProbes <<= 1
	}
	if late && !busy {
		if p.lateProbes |= 1; p.linkFails() {
			p.linkFailed = now
			p.noteTrouble("messages to it or from it are late or lost", now)
		}
	} else if p.Up && work.Expired > work.Answered && !p.linkFails() {
		p.noteTrouble("most requests to it time out", now)
	}
	if p.lateProbes&0b11 == 0 {
		clear(p.trips[:])
	}
	if bits.TrailingZeros32(p.lateProbes) >= soundAfter {
		p.lateProbes = 0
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
	return now.Sub(p.lastUp) < probeTime && (p.lateProbes != 0 || p.waits() || p.probeWanted || !p.unanswered.IsZero())
}

// probeDue reports whether the next probe should be sent. The pause grows with each punctual probe. On a failing link it is "crowd" ticks.
// An unanswered probe is followed by another one, because the connection may have been replaced.
func (p *peer) probeDue(now time.Time, crowd int) bool {
	ticks := 1
	if punctual := bits.TrailingZeros32(p.lateProbes); punctual > 0 {
		ticks = min(punctual, soundAfter)
	} else if p.linkFails() {
		ticks = crowd
	}
	if p.probing {
		ticks = max(ticks, int(time.Second/Interval))
	}
	return p.needsProbe(now) && now.Sub(p.probeSent).Round(Interval) >= time.Duration(ticks)*Interval
}

// reportedSince reports whether the peer's report came after the given time, and still counts.
func (p *peer) reportedSince(since, now time.Time) bool {
	return p.reported.After(since) && now.Sub(p.reported) < reportLife
}
