package health

import (
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// maxWitnesses is the number of peers with which a node compares itself.
	maxWitnesses = 4
	// settleTime is how long a finding must last before the node acts on it. The peers need that time to notice a fault that all share.
	settleTime = time.Second
	// refuseAfter is how long all links must fail before the node refuses clients. By then their writes would begin to time out.
	refuseAfter = 1500 * time.Millisecond
	// applyTime is how long a node without another fault may take to apply one change of the metadata.
	applyTime = 10 * time.Second
	// cutOffTime is how long a node that hears no peer stays unready. After that it must assume that it is the last one.
	cutOffTime = 2 * time.Minute
)

// condition remembers since when something has been true without a break.
type condition struct{ since time.Time }

// lasts records whether the condition holds now, and reports whether it has held for at least the given time.
func (c *condition) lasts(holds bool, least time.Duration, now time.Time) bool {
	if !holds {
		c.since = time.Time{}
	} else if c.since.IsZero() {
		c.since = now
	}
	return holds && now.Sub(c.since) >= least
}

// self is what a Monitor remembers of its own node.
type self struct {
	report report
	// refusing is true if the last tick has refused clients because of failing links.
	refusing bool
	// paused is the last time at which the process woke from a long pause.
	paused time.Time

	// The conditions whose names end in Alone hold while the witnesses do not share this node's trouble.
	leaderless, leaderlessAlone          condition
	faulty, faultyAlone                  condition
	isolated, lagging, cutOff, outranked condition
}

// judge decides whether this node is sick, and whether it should leave its work to others.
func (s *self) judge(o *Observation, peers []*peer, now time.Time, ownDelay time.Duration) *Verdict {
	witnesses := sliceutil.Filter(peers, func(p *peer) bool { return p.SameDC && (p.Up || p.linkFails()) })
	witnesses = witnesses[:min(len(witnesses), maxWitnesses)]
	// A node that refuses its clients takes them back only after eight punctual probes, because a lossy link is quick now and then.
	fails := func(p *peer) bool { return p.linkFails() || s.refusing && p.lateProbes&0xff != 0 }
	isolated := len(witnesses) > 1 && sliceutil.All(witnesses, fails)
	behind, leaderless := s.isBehind(o, peers, now), s.isLeaderlessAlone(o, witnesses, now)

	v := &Verdict{Fault: o.Disk.Fault}
	switch {
	case isolated && !o.Disk.LogStalled:
		v.Fault = "its messages to or from all nodes near it are late or lost"
	case v.Fault != "":
	case leaderless:
		v.Fault = "it does not hear the leader of the metadata log, although other nodes do"
	case behind:
		v.Fault = "it does not apply the changes of the schema or the ring that other nodes have"
	}
	alone := (s.faulty.lasts(v.Fault != "", settleTime, now) || leaderless) && mostAreWell(witnesses, s.faulty.since, now)
	// When a cut link comes back, reports may arrive before a probe has succeeded. So the node takes one more look.
	v.Unready = s.faultyAlone.lasts(alone, 2*Interval, now)
	// Peers that cannot reach a node do not wait for it to apply a schema change, and cannot send it large answers.
	unreachable := leaderless && o.Disk.Fault == ""
	v.Refusing = (s.isolated.lasts(isolated, refuseAfter, now) || behind || unreachable) && v.Unready
	s.refusing = v.Refusing && isolated
	// A stalled log holds back heartbeats, so that all peers may seem to be down although no link is cut.
	cutOff := isolated && !o.Disk.LogStalled && !slices.ContainsFunc(peers, func(p *peer) bool { return p.Up })
	v.Unready = !s.cutOff.lasts(cutOff, cutOffTime, now) && cutOff || v.Unready
	v.RefusingSchema = leaderless || v.Unready && (isolated || !o.HearsLeader || o.Disk.LogStalled)

	s.prepareReport(v.Fault, o, peers, witnesses, now, ownDelay)
	v.Successors = s.successors(o, peers, now)
	return v
}

// prepareReport updates what this node tells its peers, and decides which witnesses it asks and probes.
func (s *self) prepareReport(fault string, o *Observation, peers, witnesses []*peer, now time.Time, ownDelay time.Duration) {
	slowLink := func(p *peer) bool { return now.Sub(p.linkFailed) <= holdTime }
	s.report = report{Fault: fault, Epoch: o.Epoch, HearsLeader: o.HearsLeader}
	s.report.Unreached = sliceutil.Count(peers, func(p *peer) bool { return !p.Up || slowLink(p) })
	if ownDelay > settleTime {
		s.paused = now
	}
	// A process that was paused may be paused again, so it must not seem fit to lead.
	if now.Sub(s.paused) <= holdTime {
		s.report.Unreached = len(peers)
	}
	// If one link is slow, the node checks its other links, because the fault may be its own.
	checkLinks := slices.ContainsFunc(peers, slowLink)
	for _, p := range witnesses {
		if p.reportWanted = fault != "" || !o.HearsLeader || !s.lagging.since.IsZero(); checkLinks {
			p.probeUntil = now.Add(probeTime)
		}
	}
}

// mostAreWell reports whether most of the witnesses that have reported since the given time have no fault, and see the trouble of this
// node. If all nodes fall sick one after the other, the last one finds no witness that is well, and stays in service.
func mostAreWell(witnesses []*peer, since, now time.Time) bool {
	heard := sliceutil.Filter(witnesses, func(p *peer) bool { return p.reportedSince(since, now) })
	well := sliceutil.Count(heard, func(p *peer) bool { return p.report.Fault == "" && p.report.SuspectsReceiver })
	return well > sliceutil.Count(heard, func(p *peer) bool { return p.report.Fault != "" })
}

// isBehind reports whether a peer has newer metadata, which this node cannot be expected to apply soon.
func (s *self) isBehind(o *Observation, peers []*peer, now time.Time) bool {
	lags := slices.ContainsFunc(peers, func(p *peer) bool { return p.reportedSince(time.Time{}, now) && p.report.Epoch > o.Epoch })
	return s.lagging.lasts(lags && o.Epoch == s.report.Epoch, applyTime, now) || lags && (!o.HearsLeader || o.Disk.Fault != "")
}

// isLeaderlessAlone reports whether the metadata log has a leader that this node does not hear, or whether no leader could reach it.
func (s *self) isLeaderlessAlone(o *Observation, witnesses []*peer, now time.Time) bool {
	hearsLeader := func(p *peer) bool {
		return p.Up && p.reportedSince(s.leaderless.since, now) && (p.report.HearsLeader || p.report.LinkFails)
	}
	return s.leaderlessAlone.lasts(s.leaderless.lasts(!o.HearsLeader, 0, now) && slices.ContainsFunc(witnesses, hearsLeader), settleTime, now)
}

// successors returns the voters that would lead the metadata log better than this node, because they have no fault or reach more nodes. It
// names them all, because this node's fault may keep some of them from catching up with the log.
func (s *self) successors(o *Observation, peers []*peer, now time.Time) []netip.AddrPort {
	var fit []*peer
	for _, p := range peers {
		if s.report.Fault == "" && s.report.Unreached == 0 || !p.Up || !slices.Contains(o.Successors, p.Address) {
			continue
		}
		// A node may stay down for days, so the leader asks seldom until it has found a candidate.
		p.reportWanted = p.reportWanted || !s.outranked.since.IsZero() || now.Sub(p.reportSent) >= announceEvery
		better := p.report.Fault == "" && (s.report.Fault != "" || p.report.Unreached < s.report.Unreached)
		if better && now.Sub(p.reported) < reportTimeout {
			fit = append(fit, p)
		}
	}
	if !s.outranked.lasts(len(fit) > 0, settleTime, now) {
		return nil
	}
	slices.SortStableFunc(fit, func(a, b *peer) int { return a.report.Unreached - b.report.Unreached })
	return sliceutil.Map(fit, func(p *peer) netip.AddrPort { return p.Address })
}
