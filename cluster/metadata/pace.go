package metadata

import (
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
)

// calmTicks is how long nothing must have changed before a node takes several of Raft's ticks at once.
const calmTicks = 5 * electionTicks

// activity is a value that changes whenever the node stores something.
type activity struct{ writes, last, applied, term, vote uint64 }

func (m *Machine) activity() activity {
	a := activity{last: m.disk.last(), applied: m.applied, term: m.disk.hard.GetTerm(), vote: m.disk.hard.GetVote()}
	if m.opts.Writes != nil {
		a.writes = m.opts.Writes()
	}
	return a
}

// pace lets an idle node wake only once in pulse.Rest for Raft's clock. An idle leader then sends its heartbeats at that rate. A follower
// counts the leader's silence from the last message, and so begins an election as early as a busy follower does.
type pace struct {
	seen activity
	// calm counts the ticks for which the activity has stayed the same.
	calm int
	// owed is the number of ticks that the current wait stands for.
	owed int
	// due is when the current wait should end.
	due time.Time
	// contact is when this node last heard its leader, or as the leader a follower.
	contact time.Time
	// muted is set during the ticks whose heartbeats a later tick of the same batch repeats.
	muted bool
}

// nextTick returns how long to wait for the next call of Machine.tick.
func (m *Machine) nextTick() time.Duration {
	p, now := &m.pace, m.env.Now()
	if p.calm += p.owed; p.seen != m.activity() {
		p.seen, p.calm = m.activity(), 0
	}
	wait := pulse.Until(now, pulse.Rest)
	p.owed = max(int((wait+tick/2)/tick), 1)
	led := m.leader != 0 && now.Sub(p.contact) < pulse.Rest+tick
	rests := p.calm >= calmTicks && led
	if m.leader == m.id { // the pauses of many learners would add up with this one (see needless)
		rests = rests && len(m.members.GetLearners())/4 < electionTicks
	} else {
		rests = rests && m.quiet+p.owed <= m.patience
	}
	if !rests {
		p.owed, wait = 1, pulse.Near(now.Add(m.phase(led)), tick, tick)
	}
	p.due = now.Add(wait)
	return wait
}

// phase returns by how much this node's ticks precede those of its other periodic work. While the log has a leader, all of that work shares
// its wake-ups. Otherwise the nodes tick apart, because two that began an election at the same instant would split the votes.
func (m *Machine) phase(led bool) time.Duration {
	if led {
		return 0
	}
	const stride = 37 // spreads consecutive ids
	return time.Duration(m.id%100*stride%100) * tick / 100
}

// overdue reports whether the next tick has waited behind other work for half of an election timeout.
func (m *Machine) overdue() bool {
	return m.ticking && m.env.Now().Sub(m.pace.due) > electionTicks*tick/2
}

// tick advances Raft's clock by the ticks that have passed.
func (m *Machine) tick() {
	p := &m.pace
	ticks := p.owed
	if m.leader != m.id && m.inContact {
		ticks = max(min(ticks, int(m.env.Now().Sub(p.contact)/tick)), 1)
	}
	m.noteLeadership()
	for left := ticks; left > 0 && !m.silent() && m.Stalled() == nil; left-- {
		p.muted = left > heartbeatTicks
		m.tickOnce()
	}
	p.muted, m.ticking = false, false
	m.startTicking()
}
