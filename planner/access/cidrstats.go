package access

import (
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/latency"
)

// cidrStats counts the checks of addresses.
type cidrStats struct {
	checks, reloads latency.Histogram // nanoseconds

	mu       sync.Mutex // guards the fields below
	accesses map[verdict]int64
	logged   map[visitor]bool
	// This field is the start time of the current one-minute window. The map "logged" holds the accesses that were logged in that window.
	since time.Time
}

type verdict struct {
	group    string
	accepted bool
}

type visitor struct {
	role string
	from netip.Addr
}

func (s *cidrStats) count(groups []string, accepted bool) {
	if len(groups) == 0 {
		groups = []string{"undefined"}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accesses == nil {
		s.accesses = map[verdict]int64{}
	}
	for _, g := range groups {
		s.accesses[verdict{g, accepted}]++
	}
}

// firstInMinute reports whether an access by the given role from the given address should be logged. Each pair of role and address is
// logged at most once a minute, and at most 100 pairs are logged in a minute.
func (s *cidrStats) firstInMinute(role string, from netip.Addr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.since) > time.Minute {
		s.logged, s.since = map[visitor]bool{}, time.Now()
	}
	v := visitor{role, from}
	if s.logged[v] || len(s.logged) >= 100 {
		return false
	}
	s.logged[v] = true
	return true
}

// CIDRStats returns the counts and latencies of the CIDR authorizer, by Cassandra's names.
func (m *Manager) CIDRStats() (map[string]int64, map[string]latency.Distribution) {
	s := &m.cidr
	s.mu.Lock()
	defer s.mu.Unlock()
	counts := map[string]int64{"CIDR groups cache reload count": s.reloads.Count()}
	for v, n := range s.accesses {
		word := "rejected"
		if v.accepted {
			word = "accepted"
		}
		counts["Number of CIDR accesses "+word+" from CIDR group - "+v.group] = n
	}
	return counts, map[string]latency.Distribution{
		"CIDR checks latency (ns)": s.checks.Distribution(), "CIDR groups cache reload latency (ns)": s.reloads.Distribution(),
	}
}
