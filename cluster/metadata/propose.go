package metadata

import (
	"encoding/json"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
)

const (
	// proposeAgain is the delay before a pending command is proposed again.
	proposeAgain = 500 * time.Millisecond
	// smallCommand is the size in bytes up to which a command counts as small.
	smallCommand = 64 << 10
	// slowLine is the extra time allowed per byte sent, so that large messages get longer timeouts.
	slowLine = time.Microsecond
)

// RecoverAdvice is the last sentence of every message about a missing majority of the voters.
const RecoverAdvice = "If most of them are lost for good, stop one node and run helenus metadata recover on it"

func timeFor(size int, least time.Duration) time.Duration {
	return least + time.Duration(size)*slowLine
}

// Propose adds a command to the log, and retries until this node has applied the command. It then passes the outcome to the callback
// "done". Call Forget to give up.
func (m *Machine) Propose(c *Command, done func(Outcome)) { m.propose(c, true, done) }

// This method adds a command to the log. The parameter "own" is false if another node has forwarded the command.
func (m *Machine) propose(c *Command, own bool, done func(Outcome)) {
	if m.state != nil {
		if o, ok := m.state.outcome(c.ID); ok {
			done(o)
			return
		}
	}
	b, err := json.Marshal(c)
	if err != nil {
		done(Outcome{Command: c.ID, Refused: err.Error()})
		return
	}
	if m.tooLarge(len(b)) {
		done(Outcome{Command: c.ID, Refused: "the cluster's metadata would be too large"})
		return
	}
	waits := m.waiting[c.ID] != nil
	if m.waiting[c.ID] = done; !waits {
		m.push(c, b, own)
	}
}

// tooLarge reports whether a command of size bytes exceeds the limits. The size of the state is estimated as the last snapshot plus the
// log's growth since then. Small commands are accepted even when the state is at its limit, so that tables can still be dropped.
func (m *Machine) tooLarge(size int) bool {
	return size > m.opts.Limits.Command || size > smallCommand && m.disk.size+m.disk.grown+size > m.opts.Limits.State
}

// Forget stops waiting for a command. It may still be applied.
func (m *Machine) Forget(id schema.UUID) { delete(m.waiting, id) }

// This method proposes a command again and again, until the command has an outcome or Forget is called for it.
func (m *Machine) push(c *Command, b []byte, own bool) {
	if m.waiting[c.ID] != nil {
		m.offer(c, b)
	}
	if m.waiting[c.ID] == nil {
		return
	}
	out := messaging.Message{Verb: messaging.LogPropose, Body: b, Timeout: timeFor(len(b), proposeAgain)}
	if addr, ok := m.address(m.leader); ok && m.leader != m.id {
		m.env.Call(addr, out, nil)
	} else if others := m.others(); own && m.leader == 0 && len(others) > 0 {
		// No leader is known, perhaps because the leader cannot reach this node at its new address, so ask any other node. The outcome
		// arrives through the log.
		m.env.Call(others[m.env.Rand().IntN(len(others))], out, func([]byte, error) {})
	}
	m.env.AfterFunc(out.Timeout, func() { m.push(c, b, own) })
}

// others returns the addresses of the other nodes.
func (m *Machine) others() []netip.AddrPort {
	if m.state == nil {
		return nil
	}
	return m.roll.addresses()
}

// decides reports whether this node is the only voter.
func (m *Machine) decides() bool {
	return len(m.members.GetVoters()) == 1 && m.members.Voters[0] == m.id && len(m.members.VotersOutgoing) == 0
}

// This method hands a command to Raft, if this node is the leader and has not proposed the command yet.
func (m *Machine) offer(c *Command, b []byte) {
	if m.absent() != nil || m.state == nil || m.silent() {
		return
	}
	if m.leader != m.id && m.decides() {
		// This node is the only voter, so no other node can become the leader.
		m.step(m.node.Campaign())
	}
	if _, ok := m.state.outcome(c.ID); ok || m.leader != m.id || m.proposed[c.ID] || m.tooEarly(c) {
		return
	}
	// Each proposal waits for the disk. A leader with a slow disk must get to its ticks and to the votes, or it would neither decide nor
	// give way, while its entries keep the followers from an election. The proposer tries again.
	if m.overdue() && !m.decides() {
		return
	}
	err := m.node.Propose(b)
	if err == nil {
		m.proposed[c.ID] = true
	}
	m.step(err)
}
