package fair

import (
	"context"
	"sync/atomic"
	"time"
)

// Meter paces one connection, whose many short requests can fill the processors as well as one long request can. It is safe for concurrent
// use.
type Meter struct {
	s      *Scheduler
	party  Party
	shares atomic.Uint32
	// deep is true while the time of the connection's last burst is recent.
	burst        stamp
	deep, rivals atomic.Bool
	// debt is the work since the last turn.
	debt atomic.Int64
}

// Open prepares an unused meter for a party.
func (m *Meter) Open(s *Scheduler, p Party) { m.s, m.party = s, p }

// Party returns the connection's party as it is now.
func (m *Meter) Party() Party {
	p := m.party
	p.Shares, p.Deep = uint16(m.shares.Load()), m.deep.Load()
	return p
}

// SetShares sets the weight of the connection's role. 0 means DefaultShares.
func (m *Meter) SetShares(shares int) {
	if m.shares.Load() != uint32(shares) {
		m.shares.Store(uint32(shares))
	}
}

// Arrive records that requests have arrived. The parameter "burst" is true if the connection has many under way.
func (m *Meter) Arrive(at time.Time, burst bool) {
	now := at.Sub(m.s.born)
	if burst {
		m.burst.set(now)
	}
	if deep := m.burst.recent(now); deep != m.deep.Load() {
		m.deep.Store(deep)
	}
	if rivals := m.s.meets(m.Party(), now); rivals != m.rivals.Load() {
		m.rivals.Store(rivals)
	}
}

// HasRivals reports whether the connection competed with others at the last Arrive. Only then need its work be measured.
func (m *Meter) HasRivals() bool { return m.rivals.Load() }

// Charge counts work that was done for the connection.
func (m *Meter) Charge(work time.Duration) {
	if m.HasRivals() {
		m.debt.Add(int64(min(work, mostCharge)))
	}
}

// Owes reports whether the connection must call Settle before it starts another request.
func (m *Meter) Owes() bool { return m.debt.Load() >= int64(quantum) }

// Settle takes a turn for each quantum of work that was charged, if the node is loaded. It returns early if ctx ends.
func (m *Meter) Settle(ctx context.Context) {
	debt := min(time.Duration(m.debt.Swap(0)), mostCharge)
	if debt < quantum || !m.s.count(debt, m.s.now()) {
		return
	}
	turns := debt / quantum
	for range turns {
		if m.s.cpu.Enter(ctx, m.Party(), debt/turns) != nil {
			return
		}
		m.s.passOn(m.Party(), debt/turns)
	}
}

// EnterRounds limits the conditional writes that a flood has under way while it has rivals on a loaded node. Turns alone do not pace them,
// because they gather behind a sync of the disk, and then all go on at once. The caller calls the result when the write has ended.
func (m *Meter) EnterRounds(ctx context.Context) (leave func()) {
	s := m.s
	if !m.HasRivals() || !m.deep.Load() || !s.loaded.recent(s.now()) || s.rounds.Enter(ctx, m.Party(), quantum) != nil {
		return func() {}
	}
	timer := time.AfterFunc(roundTime, s.rounds.Leave)
	return func() {
		if timer.Stop() {
			s.rounds.Leave()
		}
	}
}
