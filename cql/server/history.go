package server

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/errorcount"
)

// maxSeen is the number of addresses that a History keeps for each protocol version.
const maxSeen = 100

// History records who has connected, and which errors they got. It can outlive a Server. The zero value is empty. Source:
// org.apache.cassandra.transport.ProtocolVersionTracker.
type History struct {
	logins, failedLogins atomic.Int64
	errors               errorcount.Counter

	mu   sync.Mutex // guards seen
	seen [cql.V6 + 1][]Seen
}

// Seen is the last connection from an address with a protocol version.
type Seen struct {
	Version cql.Version
	Address netip.Addr
	At      time.Time
}

func (h *History) connected(v cql.Version, a netip.Addr) {
	h.mu.Lock()
	defer h.mu.Unlock()
	others := slices.DeleteFunc(h.seen[v], func(s Seen) bool { return s.Address == a })
	h.seen[v] = append(others[max(len(others)-maxSeen+1, 0):], Seen{v, a, time.Now()})
}

// Seen returns the latest addresses, ordered by version.
func (h *History) Seen() []Seen {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Concat(h.seen[:]...)
}

// Clear forgets the addresses.
func (h *History) Clear() {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.seen[:])
}

// Logins returns the numbers of successful and failed logins.
func (h *History) Logins() (successful, failed int64) { return h.logins.Load(), h.failedLogins.Load() }

// Errors returns the numbers of errors that were sent to clients.
func (h *History) Errors() errorcount.Counts { return h.errors.Load() }
