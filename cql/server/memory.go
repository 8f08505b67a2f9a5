package server

import (
	"net/netip"
	"sync"

	"github.com/helenusdb/helenus/internal/ram"
)

// A role, one of its client addresses, and a connection may each hold at most so many times the memory that they leave free.
const roleFactor, addressFactor, connFactor = 8, 4, 2

// memoryParts divides Limits.Memory between the roles and addresses that are connected.
type memoryParts struct {
	mu    sync.Mutex // guards roles
	roles map[string]*memoryPart
}

type memoryPart struct {
	pool      *ram.Pool
	conns     int
	addresses map[netip.Addr]*memoryPart // only in a role
}

// join returns the part of a pool for a new connection, which must call leave at its end.
func (m *memoryParts) join(all *ram.Pool, role string, from netip.Addr) *ram.Pool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.roles == nil {
		m.roles = map[string]*memoryPart{}
	}
	if m.roles[role] == nil {
		m.roles[role] = &memoryPart{pool: all.Part(roleFactor), addresses: map[netip.Addr]*memoryPart{}}
	}
	r := m.roles[role]
	if r.addresses[from] == nil {
		r.addresses[from] = &memoryPart{pool: r.pool.Part(addressFactor)}
	}
	r.addresses[from].conns++
	return r.addresses[from].pool.Part(connFactor)
}

func (m *memoryParts) leave(role string, from netip.Addr) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.roles[role]
	if r.addresses[from].conns--; r.addresses[from].conns == 0 {
		delete(r.addresses, from)
	}
	if len(r.addresses) == 0 {
		delete(m.roles, role)
	}
}
