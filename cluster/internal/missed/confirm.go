package missed

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// Confirmation is the reply to messaging.Confirm, as JSON.
type Confirmation struct {
	// Uptime is the time since the coordinator's start. It knows nothing of earlier writes.
	Uptime time.Duration `json:"uptime"`
	// Round names the lone writes that were asked about, and Ended says whether they have all ended.
	Round uint64 `json:"round"`
	Ended bool   `json:"ended"`
	// Due holds the reports that may not have reached the replica yet.
	Due []Report `json:"due,omitempty"`
}

// BeginLone implements coordinator.Misses.
func (r *Reporter) BeginLone() (round uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running[r.round]++
	return r.round
}

// EndLone implements coordinator.Misses.
func (r *Reporter) EndLone(round uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running[round]--; r.running[round] == 0 {
		delete(r.running, round)
	}
}

// Confirm tells a replica whether the lone writes up to a round have ended. The round 0 stands for all writes that have begun so far.
func (r *Reporter) Confirm(replica schema.UUID, round uint64) Confirmation {
	r.mu.Lock()
	defer r.mu.Unlock()
	if round == 0 {
		round = r.round
		r.round++
	}
	c := Confirmation{Uptime: time.Since(r.started), Round: round}
	for running := range r.running {
		if running <= round {
			return c
		}
	}
	c.Ended = true
	for to, due := range r.due {
		if spans := slices.Concat(due, r.sending[to]); to.node == replica && len(spans) > 0 {
			c.Due = append(c.Due, Report{to.table, spans})
		}
	}
	return c
}
